// The short notation of configuration changes: v1 makes node 1 a voter, l1 makes it a learner, r1 removes it, u1
// updates it.
import { ConfChangeType } from "../../../../../../src/raft/core/index";
import type { ConfChangeSingle } from "../../../../../../src/raft/core/quorum/conf-change";

const TYPES: ReadonlyMap<string, ConfChangeType> = new Map([
  ["v", ConfChangeType.addNode],
  ["l", ConfChangeType.addLearnerNode],
  ["r", ConfChangeType.removeNode],
  ["u", ConfChangeType.updateNode],
]);

/** Returns the changes, or an error text. */
export function parseChanges(text: string): ConfChangeSingle[] | string {
  const changes: ConfChangeSingle[] = [];
  for (const token of text.trim().split(" ")) {
    if (text.trim() === "") break;
    if (token.length < 2) return `unknown token ${token}`;
    const type = TYPES.get(token[0]!);
    if (type === undefined) return `unknown input: ${token}`;
    const digits = token.slice(1);
    if (!/^\d+$/.test(digits)) return `strconv.ParseUint: parsing "${digits}": invalid syntax`;
    changes.push({ type, nodeId: Number(digits) });
  }
  return changes;
}
