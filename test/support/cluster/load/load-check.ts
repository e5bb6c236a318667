// Judges the history of a contended load: for each key there must be one order of all commands that explains every
// reply (`test/sim/checks/linearizability.ts`).
//
// The clients do not see where a server has evaluated a command. So the search gets one hint: it tries a command with an
// unknown outcome only where the known commands alone do not explain the next reply.
import { checkLinearizability } from "../../../sim/checks/linearizability";
import { historyLines } from "../../../sim/checks/history";
import type { Operation, Order } from "../../../sim/checks/history";
import { CONTENDED_KEYS, keyOf } from "./contended-keys";

const MAX_CONFIGURATIONS = 200_000;
const LINES_SHOWN = 30;
const ONLY_IF_NEEDED: Order = {
  group: 1,
  epoch: 1,
  sequence: 1,
  committed: false,
  count: 1,
  wrote: true,
  survived: true,
};

/** Returns a description of each key whose history is impossible. */
export function impossibleHistories(operations: readonly Operation[], keys = CONTENDED_KEYS): string[] {
  return keys.flatMap((key) => {
    const ofKey = checkedOperations(operations.filter((each) => !each.excluded && keyOf(each) === key));
    const { ok, reason, stuckAt } = checkLinearizability(ofKey, undefined, MAX_CONFIGURATIONS);
    return ok ? [] : [`${key}: ${reason}\n${surroundings(ofKey, stuckAt)}`];
  });
}

function checkedOperations(operations: readonly Operation[]): Operation[] {
  const seen = operations.map(({ reply }) => reply ?? "").join("\n");
  let lastAlone = 0;
  return operations
    .filter((each) => each.reply !== undefined || mayMatter(each, seen))
    .map((each) =>
      // The command may take effect after later commands of its client, so it becomes a process of its own.
      each.reply === undefined ? { ...each, process: --lastAlone, order: ONLY_IF_NEEDED } : each,
    );
}

/**
 * A read without a reply changes nothing. The same is true for a write whose unique value nobody has seen. Leaving these
 * out keeps the search short.
 */
function mayMatter({ words, transaction }: Operation, seen: string): boolean {
  const writes = (transaction?.queued ?? [words]).filter(([name]) => name !== "GET");
  return writes.some(([, , value]) => value === undefined || seen.includes(value));
}

function surroundings(operations: readonly Operation[], stuckAt: readonly Operation[]): string {
  const at = Math.min(...stuckAt.map(({ invoked }) => invoked));
  const lines = historyLines(operations, []);
  const middle = lines.findIndex(({ step }) => step >= at);
  return lines
    .slice(Math.max(0, middle - LINES_SHOWN), middle + LINES_SHOWN)
    .map(
      ({ step, text }) =>
        `  ${step} ${text.length > 200 ? `${text.slice(0, 80)} … ${text.slice(-110)}` : text}`,
    )
    .join("\n");
}
