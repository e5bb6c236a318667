// The operations behind `basalt standby`, and the primary's part of a planned switch.
import { NO_STANDBY, PROMOTION, STATUS } from "../../archive/standby-control";
import { route } from "../manager/route";
import { Message, NOTHING, field } from "../message";
import { operation, service } from "../operation";
import { refused } from "../refusals";

export const STANDBY = service("standby.proto", "basalt.standby.v1.Standby", {
  standbyStatus: operation({
    input: NOTHING,
    output: STATUS,
    right: "view",
    runsOn: "anyNode",
    routes: [
      route("GET /standby", "Whether this node is a standby, and how far it is behind", {
        name: "getStandby",
      }),
    ],
    run: ({ standby }) => ({ value: standby()?.status ?? NO_STANDBY }),
  }),
  /**
   * Without any input, the standby first applies all that the archive has. It answers with its last status, in which a problem says why
   * the archive may have later changes. Then it closes its connections, and starts again as a primary.
   */
  promoteStandby: operation({
    input: PROMOTION,
    output: STATUS,
    audit: () => ["standby.promote"],
    runsOnStandby: true,
    run: ({ standby }, request) =>
      standby()?.promote(request) ?? refused("FAILED_PRECONDITION", "This node is no standby."),
  }),
  /** On the primary's leader of group 1, from cluster level 6. After an error, writes may stay stopped. */
  stopWrites: operation({
    input: new Message("StopRequest", { cluster: field(1, "string", "Another cluster refuses the call.") }),
    output: new Message("Stopped", {
      momentMs: field(1, "uint64", "All writes have ended by this time, and the archive has reached it."),
    }),
    audit: () => ["cluster.stop_writes"],
    run: ({ plannedSwitch }, request) => plannedSwitch.stopWrites(request),
  }),
  resumeWrites: operation({
    input: NOTHING,
    output: NOTHING,
    audit: () => ["cluster.resume_writes"],
    run: ({ plannedSwitch }) => plannedSwitch.resumeWrites(),
  }),
});
