// Tells the operator when the machine's wall clock is wrong, and when the node's time takes a large step.
import type { Logger } from "../../observability/index";
import type { TimeEvent } from "../../raft/host/index";

export const CLOCK_ADVICE = "Correct the machine's clock, and check its time service (NTP).";

export function timeLog(logger: Logger): (event: TimeEvent) => void {
  return ({ kind, offsetMs }) => {
    if (kind === "clockIsRight") logger.info({}, "the machine's clock agrees with this node's time again");
    else if (kind === "stepped") logger.warn({ offsetMs }, "this node's time has taken a large step");
    else
      logger.warn(
        { offsetMs, advice: CLOCK_ADVICE },
        "the machine's clock has jumped; this node keeps its time",
      );
  };
}
