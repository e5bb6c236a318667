// A standby, as administration sees it. standby/ implements it. Times are milliseconds since 1970.
import type { Answer } from "../../peers/index";
import { Message, emptyValue, field } from "../administration/message";
import type { ValueOf } from "../administration/message";

export const STANDBY_CAUSES = ["store", "archive", "disk", "rebuild", "switch", "left"] as const;
export type StandbyCause = (typeof STANDBY_CAUSES)[number];

export const STATUS = new Message("Status", {
  isStandby: field(1, "bool", "False on a primary. The other fields are then empty.").inJson({
    name: "standby",
  }),
  source: field(2, "string", "The place of the archive that it follows."),
  cluster: field(3, "string", "The id of the primary.").inJson({ isOmitted: true }),
  momentMs: field(4, "uint64").inJson({ name: "moment", as: "time", emptyIsNull: true }),
  lagMs: field(5, "uint64", "The age of the moment up to which it has the data. It includes the delay."),
  delayMs: field(6, "uint64"),
  isBehind: field(7, "bool", "The lag beyond the delay degrades health.").inJson({ name: "behind" }),
  cause: field(8, "string", "Of the problem: store, archive, disk, rebuild, switch or left.").inJson({
    isOmitted: true,
  }),
  problem: field(9, "string", "Why it cannot follow its archive. Empty if it can."),
  switchState: field(
    10,
    "string",
    "none; stopped, if the primary has stopped its writes; joined, if it has for this standby; promoting; or left.",
  ).inJson({ isOmitted: true }),
}).titled("Standby");

export const PROMOTION = new Message("PromoteRequest", {
  staysPut: field(1, "bool", "It applies nothing more."),
  untilMs: field(2, "uint64", "It applies the changes up to exactly this time, or else stays a standby."),
  atLeastMs: field(3, "uint64", "It stays a standby unless it reaches this time."),
  isForced: field(4, "bool", "It is promoted even if that may make two primaries."),
});

export const PREPARATION = new Message("PrepareRequest", {
  attempt: field(1, "uint64", "As stopWrites has returned it."),
  momentMs: field(2, "uint64", "The same."),
});

export type StandbyStatus = ValueOf<typeof STATUS.fields> & { readonly cause: StandbyCause | "" };
export type PromoteStandbyRequest = ValueOf<typeof PROMOTION.fields>;

export type PrepareRequest = ValueOf<typeof PREPARATION.fields>;

export interface StandbyControl {
  readonly status: StandbyStatus;
  readonly statistics: Readonly<Record<"stepsTotal" | "bytesTotal" | "failuresTotal", number>>;
  promote(request: PromoteStandbyRequest): Promise<Answer<StandbyStatus>>;
  /** Answers when the standby has all writes of a stopped primary. It promotes itself as soon as the window names the ticket. */
  prepareSwitch(request: PrepareRequest): Promise<Answer<{ ticket: string; momentMs: number }>>;
  /** During a step, no group answers. */
  whenBetweenSteps(): Promise<void>;
}

export const NO_STANDBY: StandbyStatus = { ...emptyValue(STATUS), cause: "" };
