// Replaces replies that will never be true, because the leadership of a group was lost. Only those that waited for that
// group change. In this example, groups A and B wait for batches:
//
//   before   A 7: +OK    B 3: :5 $1 x    A 8: :2        group A is lost from batch 7 on
//   after    -UNKNOWN    B 3: :5 $1 x    -UNKNOWN       the first error is sent, the second one keeps its place
//
// In a cluster, errors are the last resort (recovery/recovery.ts).
import type { ReleaseSource } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import type { Gate } from "./reply-gate";

/** The batches that were lost. `ReleaseWaiter` explains the numbers. */
export interface Loss {
  readonly source: ReleaseSource;
  readonly firstUnknown: number;
  readonly firstNotProposed: number;
}

/** A reply whose batch was committed before the loss is true, even if it still waits behind replies of other groups. */
export function isLost({ source, sequence }: Gate, loss: Loss): boolean {
  return source === loss.source && sequence >= loss.firstUnknown;
}

/** The number of replies from the first one whose batch was never proposed, up to the end. */
export function repliesFromFirstDenied(gates: readonly Gate[], loss: Loss): number {
  const first = gates.findIndex((gate) => isLost(gate, loss) && gate.sequence >= loss.firstNotProposed);
  return first < 0 ? 0 : gates.slice(first).reduce((sum, { commands }) => sum + commands.length, 0);
}

/** Writes errors in place of the replies of a gate, which are in `bytes`. Messages that wait for no lost batch keep their places. */
export function replaceByErrors(
  gate: Gate,
  { firstUnknown }: Loss,
  error: string,
  bytes: Buffer,
  writer: ReplyWriter,
  replaced: () => void,
): void {
  const { commands, silent } = gate;
  const messages = (gate.messages ?? []).filter((message) => message.sequence < firstUnknown);
  for (let i = 0; i <= commands.length; i++) {
    for (const { start, end, repliesBefore } of messages) {
      if (repliesBefore === i) writer.bytesFrom(bytes, start, end);
    }
    if (i === commands.length || silent?.has(i) === true) continue;
    writer.error(error);
    replaced();
  }
  // Errors have no latency.
  commands.length = 0;
}

/** Writes the bytes of a gate with new replies to its kept commands, and without the messages of lost batches. */
export function replaceKept(
  { kept = [], messages = [] }: Gate,
  { firstUnknown }: Loss,
  replies: readonly Buffer[],
  bytes: Buffer,
  writer: ReplyWriter,
): void {
  const changes = [
    // CLIENT REPLY may have suppressed a reply.
    ...kept
      .map(({ start, end }, at) => ({ start, end, reply: replies[at] }))
      .filter(({ start, end }) => end > start),
    ...messages
      .filter(({ sequence }) => sequence >= firstUnknown)
      .map(({ start, end }) => ({ start, end, reply: undefined })),
  ].sort((one, other) => one.start - other.start);
  let at = 0;
  for (const { start, end, reply } of changes) {
    writer.bytesFrom(bytes, at, start);
    if (reply !== undefined) writer.bytesFrom(reply, 0, reply.length);
    at = end;
  }
  writer.bytesFrom(bytes, at, bytes.length);
}
