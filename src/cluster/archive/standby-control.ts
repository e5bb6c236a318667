// A standby, as administration sees it. standby/ implements it. Times are milliseconds since 1970.
import type { Answer } from "../../peers/index";
import { Message, emptyValue, field } from "../administration/message";
import type { ValueOf } from "../administration/message";

export const STANDBY_CAUSES = ["store", "archive", "disk", "rebuild"] as const;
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
  cause: field(8, "string", "Of the problem: store, archive, disk or rebuild.").inJson({ isOmitted: true }),
  problem: field(9, "string", "Why it cannot follow its archive. Empty if it can."),
}).titled("Standby");

export const PROMOTION = new Message("PromoteRequest", {
  staysPut: field(1, "bool", "It applies nothing more."),
  untilMs: field(2, "uint64", "It applies the changes up to exactly this time, or else stays a standby."),
  atLeastMs: field(3, "uint64", "It stays a standby unless it reaches this time."),
});

export type StandbyStatus = ValueOf<typeof STATUS.fields> & { readonly cause: StandbyCause | "" };
export type PromoteStandbyRequest = ValueOf<typeof PROMOTION.fields>;

export interface StandbyControl {
  readonly status: StandbyStatus;
  readonly statistics: Readonly<Record<"stepsTotal" | "bytesTotal" | "failuresTotal", number>>;
  promote(request: PromoteStandbyRequest): Promise<Answer<StandbyStatus>>;
  /** During a step, no group answers. */
  whenBetweenSteps(): Promise<void>;
}

export const NO_STANDBY: StandbyStatus = { ...emptyValue(STATUS), cause: "" };
