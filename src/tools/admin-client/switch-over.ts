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
const FIRST_LEVEL_WITH_HANDOVER = 7;
const TOO_OLD =
  "The primary or the standby is too old for this command. Upgrade both, or use the `basalt` command of their release. Nothing was changed.";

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
  // A standby that knows no handover names no state. Such a switch would stop the writes, and then fail.
  if (switchState === "" || (await primary.ask("getLevel", {})).level < FIRST_LEVEL_WITH_HANDOVER)
    throw new BasaltError("FAILED_PRECONDITION", TOO_OLD);
  const cancel = `basalt standby cancel-switch --address ${primary.address}`;
  say(`Stopping the primary's writes. If this is interrupted, run it again, or: ${cancel}\n`);
  const stopped = await primary
    .askLeader("stopWrites", { cluster, willHandOver: true }, STORE_TIMEOUT_MS)
    .catch(reasonOf);
  if (stopped instanceof BasaltError)
    throw stopped.code === "FAILED_PRECONDITION" ? stopped : await afterCancelling(primary, stopped, 0);
  const { attempt } = stopped;
  // An older command has stopped the writes, and may have promoted another standby.
  if (attempt === 0) throw new BasaltError("FAILED_PRECONDITION", `${OUTCOME_UNKNOWN} ${FORCE_ADVICE}`);
  say(`The primary takes no writes. Its archive has all of them.\n`);

  const step = async <T>(call: Promise<T>): Promise<T> => {
    const outcome = await call.catch(reasonOf);
    if (!(outcome instanceof BasaltError)) return outcome;
    if (outcome.code === "FAILED_PRECONDITION") throw await afterCancelling(primary, outcome, attempt);
    const advice = `To finish the switch, run this again. To cancel it, run: ${cancel}`;
    throw new BasaltError(outcome.code, `${outcome.message}\nThe primary takes no writes. ${advice}`);
  };
  // This is the long wait. If it is interrupted, the standby stays one.
  const prepared = await step(standby.ask("prepareSwitch", stopped, PROMOTION_MS));
  await step(primary.askLeader("handOver", { attempt, ticket: prepared.ticket }));
  return { momentMs: prepared.momentMs, problem: "" };
}

/** Resolves with the text for the operator. */
export async function cancelSwitch(primary: ClusterCalls, isForced: boolean, attempt = 0): Promise<string> {
  const answer = await primary.askLeader("cancelSwitch", { isForced, attempt }, STORE_TIMEOUT_MS);
  const lack = answer.isBehind ? `${NOT_ARCHIVED}\n` : "";
  if (!answer.wasStopped) return `No switch is under way. The cluster takes writes.\n${lack}`;
  return isForced
    ? `The cluster takes writes. ${FORCED}\n${lack}`
    : `The switch is cancelled, and the cluster takes writes.\n${lack}`;
}

async function afterCancelling(
  primary: ClusterCalls,
  { code, message }: BasaltError,
  attempt: number,
): Promise<BasaltError> {
  const outcome = await cancelSwitch(primary, false, attempt).catch(reasonOf);
  if (!(outcome instanceof BasaltError))
    return new BasaltError(code, `${message}\nThe switch is cancelled, and the primary takes writes.`);
  if (outcome.message.startsWith(message)) return new BasaltError(code, message);
  const advice = `The primary may refuse writes. To allow them, run: basalt standby cancel-switch --address ${primary.address}`;
  return new BasaltError(
    code,
    `${message}\n${outcome.code === "FAILED_PRECONDITION" ? outcome.message : advice}`,
  );
}
