// The operations behind `basalt standby`, and the primary's part of a planned switch.
import { NO_STANDBY, PREPARATION, PROMOTION, STATUS } from "../../archive/standby-control";
import { route } from "../manager/route";
import { Message, NOTHING, field } from "../message";
import { operation, service } from "../operation";
import { refused } from "../refusals";

const IS_PRIMARY = refused("FAILED_PRECONDITION", "This node is no standby.");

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
   * Without any input, the standby makes sure that its primary is silent, and applies all that the archive has. It answers with its last
   * status, in which a problem says what it could not do. Then it closes its connections, and starts again as a primary.
   */
  promoteStandby: operation({
    input: PROMOTION,
    output: STATUS,
    audit: () => ["standby.promote"],
    runsOnStandby: true,
    run: ({ standby }, request) => standby()?.promote(request) ?? IS_PRIMARY,
  }),
  /** On the primary's leader of group 1. After an error, writes may stay stopped. */
  stopWrites: operation({
    input: new Message("StopRequest", {
      cluster: field(1, "string", "Another cluster refuses the call."),
      willHandOver: field(
        2,
        "bool",
        "prepareSwitch and handOver follow. Otherwise only a forced cancel ends the stop.",
      ),
    }),
    output: new Message("Stopped", {
      momentMs: field(1, "uint64", "All writes have ended by this time, and the archive has reached it."),
      attempt: field(2, "uint64", "0 if the cluster cannot hand over. Then promoteStandby ends the switch."),
    }),
    audit: () => ["cluster.stop_writes"],
    run: ({ plannedSwitch }, request) => plannedSwitch.stopWrites(request),
  }),
  /** On the standby. It stays one until the primary has handed over. */
  prepareSwitch: operation({
    input: PREPARATION,
    output: new Message("Prepared", {
      ticket: field(1, "string", "Stands for this standby in this attempt."),
      momentMs: field(2, "uint64", "It has the data up to this time."),
    }),
    audit: () => ["standby.prepare_switch"],
    runsOnStandby: true,
    run: ({ standby }, request) => standby()?.prepareSwitch(request) ?? IS_PRIMARY,
  }),
  /** On the primary's leader of group 1. */
  handOver: operation({
    input: new Message("HandOverRequest", { attempt: field(1, "uint64"), ticket: field(2, "string") }),
    output: NOTHING,
    audit: () => ["cluster.hand_over"],
    run: ({ plannedSwitch }, request) => plannedSwitch.handOver(request),
  }),
  /** It fails if a standby may be the primary. */
  cancelSwitch: operation({
    input: new Message("CancelSwitchRequest", {
      attempt: field(1, "uint64", "0 for any."),
      isForced: field(2, "bool", "The cluster takes writes even if that may make two primaries."),
    }),
    output: new Message("SwitchCancelled", {
      wasStopped: field(1, "bool"),
      isBehind: field(
        2,
        "bool",
        "The archive does not have the end of the switch yet, so no standby knows of it.",
      ),
    }),
    audit: () => ["cluster.resume_writes"],
    run: ({ plannedSwitch }, request) => plannedSwitch.cancel(request),
  }),
  /** The same without any input, for callers of level 6. */
  resumeWrites: operation({
    input: NOTHING,
    output: NOTHING,
    audit: () => ["cluster.resume_writes"],
    run: ({ plannedSwitch }) => plannedSwitch.cancel({}),
  }),
});
