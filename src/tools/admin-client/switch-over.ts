// The steps of `basalt standby promote --primary` and `cancel-switch`. Each step can be repeated, and an interruption leaves one primary at most.
import { BasaltError } from "../../base/primitives/index";
import { FORCE_ADVICE, OUTCOME_UNKNOWN } from "../../cluster/control/index";
import type { StandbyStatus } from "../../cluster/control/index";
import { STORE_TIMEOUT_MS } from "./cluster-calls";
import type { ClusterCalls } from "./cluster-calls";
import { reasonOf } from "./raft-group";

/** A standby that is far behind catches up first. */
export const PROMOTION_MS = 24 * 3_600_000;
const NOT_ARCHIVED =
  "The archive is behind, so the standbys may not know that yet, and refuse a promotion. See: basalt archive status";
const FORCED = "If a standby has been promoted, there are two primaries now: stop one of them.";

export interface Switched {
  readonly momentMs: number;
  readonly problem: string;
}

/** Resolves when the switch is decided. The standby may still be starting as a primary. */
export async function switchOver(
  primary: ClusterCalls,
  standby: ClusterCalls,
  before: StandbyStatus,
  say: (text: string) => void,
): Promise<Switched> {
  const { cluster, switchState } = before;
  // A standby of level 6 names no state, and knows no tickets.
  const willHandOver = switchState !== "";
  const isFirst = switchState === "none" || switchState === "";
  await primary.admin.entrance();
  const cancel = `basalt standby cancel-switch --address ${primary.address}`;
  say(`Stopping the primary's writes. If this is interrupted, run it again, or: ${cancel}\n`);
  const stopped = await primary
    .askLeader("stopWrites", { cluster, willHandOver }, STORE_TIMEOUT_MS)
    .catch(reasonOf);
  if (stopped instanceof BasaltError)
    throw stopped.code === "FAILED_PRECONDITION"
      ? stopped
      : await afterCancelling(primary, stopped, 0, isFirst);
  const { attempt, momentMs } = stopped;
  if (attempt === 0 && switchState === "stopped")
    throw new BasaltError("FAILED_PRECONDITION", `${OUTCOME_UNKNOWN} ${FORCE_ADVICE}`);
  say(`The primary takes no writes. Its archive has all of them.\n`);

  const step = async <T>(call: Promise<T>): Promise<T> => {
    const outcome = await call.catch(reasonOf);
    if (!(outcome instanceof BasaltError)) return outcome;
    if (outcome.code === "FAILED_PRECONDITION")
      throw await afterCancelling(primary, outcome, attempt, isFirst);
    const advice = `To finish the switch, run this again. To cancel it, run: ${cancel}`;
    throw new BasaltError(outcome.code, `${outcome.message}\nThe primary takes no writes. ${advice}`);
  };
  // This is the long wait. If it is interrupted, the standby stays one.
  const prepared = willHandOver ? await step(standby.ask("prepareSwitch", stopped, PROMOTION_MS)) : undefined;
  if (attempt === 0 || prepared === undefined)
    return step(standby.ask("promoteStandby", { atLeastMs: momentMs }, PROMOTION_MS));
  await step(primary.askLeader("handOver", { attempt, ticket: prepared.ticket }));
  return { momentMs: prepared.momentMs, problem: "" };
}

/** Resolves with the text for the operator. */
export async function cancelSwitch(primary: ClusterCalls, isForced: boolean, attempt = 0): Promise<string> {
  const answer = await primary
    .askLeader("cancelSwitch", { isForced, attempt }, STORE_TIMEOUT_MS)
    .catch(reasonOf);
  const lack = answer instanceof BasaltError || !answer.isBehind ? "" : `${NOT_ARCHIVED}\n`;
  if (answer instanceof BasaltError) {
    if (answer.code !== "UNIMPLEMENTED") throw answer;
    if (!isForced) throw new BasaltError("FAILED_PRECONDITION", `${OUTCOME_UNKNOWN} ${FORCE_ADVICE}`);
    await primary.askLeader("resumeWrites", {});
  } else if (!answer.wasStopped) return `No switch is under way. The cluster takes writes.\n${lack}`;
  return isForced
    ? `The cluster takes writes. ${FORCED}\n${lack}`
    : `The switch is cancelled, and the cluster takes writes.\n${lack}`;
}

/** A primary that does not learn the outcome is forced only by the command that has stopped it, whose standby is certainly not promoted. */
async function afterCancelling(
  primary: ClusterCalls,
  { code, message }: BasaltError,
  attempt: number,
  isFirst: boolean,
): Promise<BasaltError> {
  let outcome = await cancelSwitch(primary, false, attempt).catch(reasonOf);
  if (
    outcome instanceof BasaltError &&
    outcome.message.startsWith(OUTCOME_UNKNOWN) &&
    attempt === 0 &&
    isFirst
  )
    outcome = await cancelSwitch(primary, true).catch(reasonOf);
  if (!(outcome instanceof BasaltError))
    return new BasaltError(code, `${message}\nThe switch is cancelled, and the primary takes writes.`);
  if (outcome.message.startsWith(message)) return new BasaltError(code, message);
  const advice = `The primary may refuse writes. To allow them, run: basalt standby cancel-switch --address ${primary.address}`;
  return new BasaltError(
    code,
    `${message}\n${outcome.code === "FAILED_PRECONDITION" ? outcome.message : advice}`,
  );
}
