// Replaces replies that will never be true, because the leadership of a group was lost. Only those that waited for that
// group change. In this example, groups A and B wait for batches:
//
//   before   A 7: +OK    B 3: :5 $1 x    A 8: :2        group A is lost from batch 7 on
//   after    -UNKNOWN    B 3: :5 $1 x    -UNKNOWN       the first error is sent, the second one keeps its place
import type { ReleaseSource } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";
import { ERR_NOT_PROPOSED, ERR_UNKNOWN_OUTCOME } from "../../dispatch-errors";
import { newGate } from "./reply-gate";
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

/**
 * Writes the replies of `gates` again, with errors in place of the lost ones. `bytes` holds the stream from offset `origin` to
 * `end`, and the writer continues there. Returns the gates for the new bytes. `replaced` is called for each error.
 */
export function withoutLostReplies(
  gates: readonly Gate[],
  loss: Loss,
  { bytes, origin, end }: { readonly bytes: Buffer; readonly origin: number; readonly end: number },
  writer: ReplyWriter,
  replaced: (error: string) => void,
): Gate[] {
  return gates.flatMap((gate, at) => {
    const start = origin + writer.length;
    const from = gate.start - origin;
    if (isLost(gate, loss)) {
      writeErrors(gate, loss, writer, bytes.subarray(from), replaced);
      const isEmpty = origin + writer.length === start;
      return isEmpty ? [] : [newGate(start, gate.source, 0, gate.startedMs)];
    }
    writer.bytesFrom(bytes, from, (gates[at + 1]?.start ?? end) - origin);
    gate.start = start;
    return [gate];
  });
}

/** Messages that wait for no lost batch keep their places between the replies. */
function writeErrors(
  gate: Gate,
  { firstUnknown, firstNotProposed }: Loss,
  writer: ReplyWriter,
  bytes: Buffer,
  replaced: (error: string) => void,
): void {
  const { commands, silent, sequence } = gate;
  const error = sequence >= firstNotProposed ? ERR_NOT_PROPOSED : ERR_UNKNOWN_OUTCOME;
  const messages = (gate.messages ?? []).filter((message) => message.sequence < firstUnknown);
  for (let i = 0; i <= commands.length; i++) {
    for (const { start, end, repliesBefore } of messages) {
      if (repliesBefore === i) writer.bytesFrom(bytes, start, end);
    }
    if (i === commands.length || silent?.has(i) === true) continue;
    writer.error(error);
    replaced(error);
  }
}
