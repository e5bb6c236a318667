// The requests of moves, their answers, and their encoding. Each request goes to the leader of a group, and may be repeated, late or lost.
import { BasaltError, Layout } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { parseWithKeySets } from "../../../database/kv/index";
import type { Backlogs, HlcTime } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";
import type { BackupCalls, OfAttempt, WithChunk } from "../backups/backup-calls";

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

/** The requests by their kind. Each may also be answered with null: "ask again". */
export interface MoveCalls extends BackupCalls {
  // From the leader of group 1 to a source.
  /** Begins the move, or tells how far it is. */
  drive(request: MovePlan & { wish: Wish }): MoveStatus;
  /** The catalog has the outcome. */
  end(request: { move: number }): true;
  findEmpty(request: { keys: KeySet }): KeySet;
  /** The ordered key that divides these in halves. Absent if there are fewer than two. */
  findMiddle(request: { keys: KeySet }): { key?: ByteString | undefined };

  // From a source to its target.
  begin(request: OfAttempt & Pick<MovePlan, "keys" | "targetKeys">): true;
  /**
   * The answer is the number of chunks that the target has committed.
   * `isBulk`: a validation will follow, so the rows are applied before anybody reads them.
   */
  chunk(request: WithChunk & { number: number; isBulk?: boolean | undefined }): number;
  /** The target pins its rows after this number of chunks, and hashes them. It answers "pending" until it has their digest. */
  validate(request: OfAttempt & { chunks: number; bytesPerSecond: number }): string;
  own(request: { move: number; clock: HlcTime; facts: ByteString; feeds?: SourceBacklogs | undefined }): true;
  discard(request: Pick<MovePlan, "move" | "targetKeys">): true;
}

/** The changes that the source has yet to deliver to feeds. */
interface SourceBacklogs {
  readonly source: number;
  readonly backlogs: Backlogs;
}

export type CallName = keyof MoveCalls;
export type RequestOf<Name extends CallName> = Readonly<Parameters<MoveCalls[Name]>[0]>;
export type AnswerOf<Name extends CallName> = ReturnType<MoveCalls[Name]> | null;

/** Asks the leader of a group. The answer is also null if there is no leader, or if its answer does not come. */
export type Ask = <Name extends CallName>(
  group: number,
  name: Name,
  request: RequestOf<Name>,
  body?: Buffer,
) => Promise<AnswerOf<Name>>;

/** Repeats `ask`, a question to the leader of the group, until it is answered. It waits for elections. `check` may end that by throwing. */
export type UntilAnswered = <Answer>(
  group: number,
  ask: () => Promise<Answer | null>,
  check: () => void,
) => Promise<Answer>;

export type Envelope = {
  [Name in CallName]: { readonly group: number; readonly name: Name; readonly request: RequestOf<Name> };
}[CallName] & {
  /** Of the group that asks. */
  readonly clock?: HlcTime | undefined;
};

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
const JSON_HEAD = Layout.text(Layout.u32);
const HEAD_BYTES = 5;
const NOTHING = Buffer.alloc(0);

/** format u8 ‖ length u32 ‖ JSON ‖ body */
export function encodeMessage(format: number, head: unknown, body: Buffer = NOTHING): Buffer {
  return Buffer.concat([JSON_HEAD.format(format).toMessage(JSON.stringify(head)), body]);
}

/** Throws BasaltError CORRUPT_PAYLOAD. */
export function decodeMessage(format: number, message: Buffer): { head: unknown; body: Buffer } {
  const json = JSON_HEAD.format(format).ofMessage(message);
  if (json === undefined)
    throw new BasaltError("CORRUPT_PAYLOAD", "A message about a move cannot be decoded.");
  return { head: parseWithKeySets(json), body: message.subarray(HEAD_BYTES + json.length) };
}
