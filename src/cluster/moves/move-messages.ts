// The requests of moves, their answers, and their encoding. Each request goes to the leader of a group, and may be repeated, late or lost.
import { BasaltError } from "../../base/index";
import type { ByteString } from "../../base/index";
import { parseWithKeySets } from "../../kv/index";
import type { Moment } from "../../kv/index";
import type { KeySet } from "../../routing/index";
import type { BackupCalls } from "../backups/backup-calls";

/** What the job wants of a move that has not been released. */
export type Wish = "run" | "pause" | "cancel";

export type MovePhase = "precopy" | "deltasync" | "validation" | "cutover";

export interface MovePlan {
  readonly move: number;
  readonly keys: KeySet;
  readonly target: number;
  /** The keys of both groups by the catalog, in case they have no ownership row yet. */
  readonly sourceKeys: KeySet;
  readonly targetKeys: KeySet;
  /** 0 stands for no limit. */
  readonly bytesPerSecond: number;
}

export type MoveStatus =
  | { readonly kind: "running"; readonly phase: MovePhase; readonly bytes: number }
  /** The target has confirmed that it owns the keys. */
  | { readonly kind: "moved"; readonly bytes: number }
  /** The target has confirmed that it will never own them. */
  | { readonly kind: "aborted"; readonly failure?: string | undefined };

interface OfAttempt {
  readonly move: number;
  readonly attempt: number;
}

/** The requests by their kind. Each may also be answered with null: "ask again". */
export interface MoveCalls extends BackupCalls {
  // From the leader of group 1 to a source.
  /** Begins the move, or tells how far it is. */
  readonly drive: { request: MovePlan & { readonly wish: Wish }; answer: MoveStatus };
  /** The catalog has the outcome. */
  readonly end: { request: { readonly move: number }; answer: true };
  readonly findEmpty: { request: { readonly keys: KeySet }; answer: KeySet };
  /** The ordered key that divides these in halves. Absent if there are fewer than two. */
  readonly findMiddle: {
    request: { readonly keys: KeySet };
    answer: { readonly key?: ByteString | undefined };
  };

  // From a source to its target.
  readonly begin: { request: OfAttempt & Pick<MovePlan, "keys" | "targetKeys">; answer: true };
  /** The operations follow as the body. The answer is the number of chunks that the target has committed. */
  readonly chunk: {
    request: OfAttempt & {
      readonly number: number;
      readonly count: number;
      readonly checksum: number;
      /** A validation will follow, so the rows are applied before anybody reads them. */
      readonly isBulk?: boolean | undefined;
    };
    answer: number;
  };
  /** The target pins its rows after this number of chunks, and hashes them. It answers "pending" until it has their digest. */
  readonly validate: {
    request: OfAttempt & { readonly chunks: number; readonly bytesPerSecond: number };
    answer: string;
  };
  readonly own: {
    request: { readonly move: number; readonly clock: Moment; readonly facts: ByteString };
    answer: true;
  };
  readonly discard: { request: Pick<MovePlan, "move" | "targetKeys">; answer: true };
}

export type CallName = keyof MoveCalls;
export type RequestOf<Name extends CallName> = MoveCalls[Name]["request"];
export type AnswerOf<Name extends CallName> = MoveCalls[Name]["answer"] | null;

/** Asks the leader of a group. The answer is also null if there is no leader, or if its answer does not come. */
export type Ask = <Name extends CallName>(
  group: number,
  name: Name,
  request: RequestOf<Name>,
  body?: Buffer,
) => Promise<AnswerOf<Name>>;

export type Envelope = {
  [Name in CallName]: { readonly group: number; readonly name: Name; readonly request: RequestOf<Name> };
}[CallName];

/** Tells all nodes of a new owner, ahead of the catalog. */
export interface MovedKeys {
  readonly move: number;
  readonly keys: KeySet;
  readonly group: number;
}

export const PENDING = "pending";
/** The first byte of requests and answers. */
export const CALL_FORMAT = 1;
/** The first byte of the broadcast. */
export const MOVED_FORMAT = 0x10;
const HEAD_BYTES = 5;
const NOTHING = Buffer.alloc(0);

/** format u8 ‖ length u32 ‖ JSON ‖ body */
export function encodeMessage(format: number, head: unknown, body: Buffer = NOTHING): Buffer {
  const json = JSON.stringify(head);
  const message = Buffer.allocUnsafe(HEAD_BYTES + json.length + body.length);
  message[0] = format;
  message.writeUInt32BE(json.length, 1);
  message.write(json, HEAD_BYTES, "latin1");
  body.copy(message, HEAD_BYTES + json.length);
  return message;
}

/** Throws BasaltError CORRUPT_PAYLOAD. */
export function decodeMessage(
  format: number,
  message: Buffer,
): { readonly head: unknown; readonly body: Buffer } {
  const end = message.length < HEAD_BYTES ? Number.POSITIVE_INFINITY : HEAD_BYTES + message.readUInt32BE(1);
  if (message[0] !== format || end > message.length)
    throw new BasaltError("CORRUPT_PAYLOAD", "A message about a move cannot be decoded.");
  return { head: parseWithKeySets(message.toString("latin1", HEAD_BYTES, end)), body: message.subarray(end) };
}
