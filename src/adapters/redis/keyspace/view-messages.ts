// The messages with which a node reads a group of which it has no replica. They need cluster level 4, as such groups do.
// ../README.md describes their bytes.
import { BasaltError, bytesOf } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import type { ScanLimits, SlotRange } from "../../../kv/index";
import type { KeyBorders } from "../../../routing/index";
import { packStrings, unpackStrings } from "../../../storage/index";
import type { SlotSample } from "../../../storage/index";
import type { ReadPoint, TimeUse } from "./read-points";

/** The name under which these requests are forwarded. */
export const VIEW_SERVICE = "views";
/** A view that nobody has asked for in this time is released. Its reader sends `keep` several times as often. */
export const VIEW_EXPIRY_MS = 20_000;

/** The comments name the strings that follow. */
export type ViewRead =
  /** The lower and the upper bound. */
  | { readonly kind: "scan"; readonly limits: ScanLimits }
  /** The keys. */
  | { readonly kind: "rows" }
  | { readonly kind: "count"; readonly logical: number; readonly which: "live" | "lasting" }
  | { readonly kind: "sample"; readonly range: SlotRange }
  | { readonly kind: "keep" }
  | { readonly kind: "close" };

/** The sender chooses the number of a view, so it can close one whose opening it has not heard of. */
export type ViewRequest = { readonly view: number } & (
  { readonly kind: "open"; readonly group: number; readonly time: TimeUse } | ViewRead
);

/** The answer is null if the node does not lead the group that is to be opened, or has not got the view. */
export interface ViewAnswers {
  readonly open: {
    readonly point: ReadPoint;
    readonly databases: readonly number[];
    readonly owned?: KeyBorders | undefined;
  };
  /** The keys follow, and then their values. */
  readonly scan: { readonly done: boolean };
  /** The positions of the rows that are absent. A value follows for each key. */
  readonly rows: readonly number[];
  readonly count: number;
  readonly sample: readonly SlotSample[];
  readonly keep: true;
  readonly close: true;
}

export interface ViewMessage<Head> {
  readonly head: Head;
  readonly strings: readonly ByteString[];
}

const FORMAT = "\x01";

export function encodeViewMessage(head: unknown, strings: readonly ByteString[] = []): Buffer {
  const json = Buffer.from(JSON.stringify(head)).toString("latin1");
  return bytesOf(FORMAT + packStrings([json, ...strings]));
}

/** Throws BasaltError CORRUPT_MESSAGE. */
export function decodeViewMessage<Head>(bytes: Buffer): ViewMessage<Head> {
  const text = bytes.toString("latin1");
  const [json, ...strings] = text.startsWith(FORMAT) ? unpackStrings(text.slice(FORMAT.length)) : [];
  if (json === undefined)
    throw new BasaltError("CORRUPT_MESSAGE", "A message about a view has an unknown format.");
  return { head: JSON.parse(bytesOf(json).toString()) as Head, strings };
}
