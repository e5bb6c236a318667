// Creates, changes or deletes a user, on the leader of group 1.
import { changeUser, textOfUtf8 } from "../../../database/access/index";
import type { UserChange } from "../../../database/access/index";
import type { AccessControl } from "../../../database/facade/index";
import { notReady } from "../../../database/kv/index";
import type { Answer } from "../../peers/index";
import { refused } from "../administration/refusals";
import type { ClusterScope } from "../cluster-scope";
import { Tenure } from "../moves/tenure";
import { LEADER_CHANGED } from "./shard-changes";

export interface StoreUserOptions extends ClusterScope {
  /** The users of this node. */
  readonly access: () => Pick<AccessControl, "users" | "changed">;
}

export async function storeUser(options: StoreUserOptions, change: UserChange): Promise<Answer<undefined>> {
  if (options.readOnly.isAll) return refused("FAILED_PRECONDITION", "The cluster takes no writes.");
  const access = options.access();
  const tenure = new Tenure(options.evaluator, options.scheduler);
  const name = textOfUtf8(change.name);
  const storing = tenure.evaluate((session): Answer<undefined> | typeof notReady => {
    const steps = changeUser(session, access.users, change);
    let step = steps.next();
    while (step.done !== true && step.value === "pause") step = steps.next();
    if (step.done !== true) return notReady;
    const result = step.value;
    if (result === "exists") return refused("ALREADY_EXISTS", `The user ${name} exists already.`);
    if (result === "absent") return refused("NOT_FOUND", `There is no user ${name}.`);
    if ("reason" in result) return refused("INVALID_ARGUMENT", `A rule is wrong: ${result.reason}.`);
    session.announce((awaited) => access.changed(result, awaited));
    return { value: undefined };
  });
  return (await tenure.settle(storing)) ?? LEADER_CHANGED;
}
