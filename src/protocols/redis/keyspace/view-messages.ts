// The messages with which a node reads a group of which it has no replica.
// ../README.md describes their bytes.
import { streamService } from "../../../database/dispatch/index";
import type { ScanLimits, SlotRange } from "../../../database/kv/index";
import type { KeyBorders } from "../../../database/routing/index";
import type { SlotSample } from "../../../storage/engine/index";
import type { ReadPoint, TimeUse } from "./read-points";

export const VIEW_SERVICE = streamService<ViewRequest, ViewAnswer>("views");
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

export type ViewRequest = { readonly view: number } & (
  | { readonly kind: "open"; readonly group: number; readonly time: TimeUse }
  | ViewRead
);

export type ViewAnswer = ViewAnswers[keyof ViewAnswers];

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
