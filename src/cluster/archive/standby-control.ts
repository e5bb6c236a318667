// A standby, as administration sees it. standby/ implements it, and standby.proto explains the fields.
import type { Answer } from "../../peers/index";

export const STANDBY_CAUSES = ["store", "archive", "disk", "rebuild"] as const;
export type StandbyCause = (typeof STANDBY_CAUSES)[number];

export interface StandbyStatus {
  readonly isStandby: boolean;
  readonly source: string;
  readonly cluster: string;
  readonly momentMs: number;
  readonly lagMs: number;
  readonly delayMs: number;
  readonly isBehind: boolean;
  readonly cause: StandbyCause | "";
  readonly problem: string;
}

export interface PromoteStandbyRequest {
  readonly staysPut: boolean;
  readonly untilMs: number;
  readonly atLeastMs: number;
}

export interface StandbyControl {
  readonly status: StandbyStatus;
  readonly statistics: Readonly<Record<"stepsTotal" | "bytesTotal" | "failuresTotal", number>>;
  promote(request: PromoteStandbyRequest): Promise<Answer<StandbyStatus>>;
  /** During a step, no group answers. */
  whenBetweenSteps(): Promise<void>;
}

export const NO_STANDBY: StandbyStatus = {
  isStandby: false,
  source: "",
  cluster: "",
  momentMs: 0,
  lagMs: 0,
  delayMs: 0,
  isBehind: false,
  cause: "",
  problem: "",
};
