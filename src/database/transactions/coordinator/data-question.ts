// Asks the groups of awaited keys for data. The command of the attempt has found none.
import { slotOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { AwaitedKeys } from "../../kv/index";
import type { RowRoutes } from "../../routing/index";
import type { Attempt, TransactionKey, TransactionOutcome, TransactionRequest } from "../protocol";

export interface QuestionScope {
  readonly routes: RowRoutes;
  send(group: number, request: TransactionRequest, done: (outcome: TransactionOutcome) => void): void;
}

/** Each answer means that there may be data, and may name the key that has it. Returns the groups that were asked. */
export function askForData(
  scope: QuestionScope,
  attempt: Attempt,
  { database, keys: userKeys, type: valueType, consumerGroup }: AwaitedKeys,
  answered: (readyKey: ByteString | undefined) => void,
): ReadonlySet<number> {
  const byGroup = keysByGroup(scope.routes, database, userKeys);
  for (const [group, keys] of byGroup) {
    const request = {
      kind: "await",
      attempt,
      keys,
      valueType,
      consumerGroup: consumerGroup ?? null,
    } as const;
    scope.send(group, request, (outcome) =>
      answered(outcome.kind === "done" ? (outcome.readyKey ?? undefined) : undefined),
    );
  }
  return new Set(byGroup.keys());
}

/** The keys of each group keep their order. */
export function keysByGroup(
  routes: RowRoutes,
  database: number,
  userKeys: readonly ByteString[],
): ReadonlyMap<number, readonly TransactionKey[]> {
  const byGroup = new Map<number, TransactionKey[]>();
  for (const userKey of userKeys) {
    const { group } = routes.siteOf(slotOfString(userKey));
    const others = byGroup.get(group);
    if (others === undefined) byGroup.set(group, [{ database, userKey }]);
    else others.push({ database, userKey });
  }
  return byGroup;
}
