// Watches the times of a node's groups, and resets a time that is far ahead. README.md in this folder has the rules.
import { ERA_MS, LAST_ERA, Layout, Level, Periodic, eraOf } from "../../base/index";
import type { ClusterLevel, Eras } from "../../base/index";
import type { Evaluator } from "../../kv/index";
import type { Logger } from "../../observability/index";
import type { Answer } from "../../peers/index";
import type { TimeEvent } from "../../raft/host/index";
import { MetaField, metaKey } from "../../storage/index";
import { refused } from "../administration/refusals";
import { GroupRow } from "../group-rows";
import type { Surroundings } from "../surroundings";

export interface GroupTimesOptions extends Surroundings {
  /** All groups of this node. Group 1 comes first. */
  readonly groups: () => readonly { readonly group: number; readonly evaluator: Evaluator }[];
  readonly level: ClusterLevel;
}

const BEGINNINGS = Layout.varint.list().as<readonly number[]>(
  (all) => all,
  (all) => (all.length > LAST_ERA ? undefined : all),
);
export const ERAS = new GroupRow(metaKey(MetaField.eras), BEGINNINGS.format(1), "The list of eras");
const POLL_MS = 1000;
export const RESET_ADVICE =
  "Make sure that the clocks of the machines are right, then run: basalt time reset";

export class GroupTimes extends Periodic implements Eras {
  private wasAhead = false;
  private lastBeginnings: readonly number[] = [];

  constructor(private readonly options: GroupTimesOptions) {
    super(options.scheduler, POLL_MS);
  }

  /** The groups that this node leads, and whose time is far ahead. */
  get groupsAhead(): readonly number[] {
    const ahead = this.options
      .groups()
      .filter(({ evaluator }) => evaluator.available && evaluator.hlc.isFarAhead);
    return ahead.map(({ group }) => group);
  }

  stampAt(ms: number): number {
    return this.beginnings.filter((beganMs) => beganMs <= ms).length * ERA_MS + ms;
  }

  /** Takes a group into the cluster's era. A new leader needs this before its first write. */
  catchUp({ hlc }: Evaluator, era = this.beginnings.length): void {
    hlc.observe(era * ERA_MS, 0);
  }

  /** Begins the next era. Only for the leader of group 1. */
  async reset(): Promise<Answer<undefined>> {
    const { level, logger } = this.options;
    const era = eraOf(this.first.hlc.ms) + 1;
    if (!level.use(Level.eras))
      return refused(
        "FAILED_PRECONDITION",
        "A reset of the time needs cluster level 5. Run: basalt upgrade finish",
      );
    if (era > LAST_ERA)
      return refused("FAILED_PRECONDITION", `The time was reset ${LAST_ERA} times, which is the limit.`);
    this.catchUp(this.first, era);
    if (!(await this.storeEra(era)))
      return refused("UNKNOWN", "The leader could not confirm the reset. Run the command again.");
    logger.info({ era }, "the cluster's time was reset");
    return { value: undefined };
  }

  private get first(): Evaluator {
    return this.options.groups()[0]!.evaluator;
  }

  /** When era 1 began, then era 2, and so on. */
  private get beginnings(): readonly number[] {
    // A request under way may still ask after the storage has failed.
    if (this.isStopped) return this.lastBeginnings;
    return (this.lastBeginnings = ERAS.read(this.options.storage) ?? []);
  }

  protected poll(): void {
    const { groups, level, logger } = this.options;
    const era = this.beginnings.length;
    for (const { evaluator } of era === 0 ? [] : groups()) this.catchUp(evaluator, era);
    // A restored backup brings its era along. If the write fails, the next poll repeats it.
    const firstEra = eraOf(this.first.hlc.ms);
    if (firstEra > era && this.first.available && level.use(Level.eras)) void this.storeEra(firstEra);
    const shards = this.groupsAhead;
    if (shards.length > 0 && !this.wasAhead)
      logger.error(
        { shards, advice: RESET_ADVICE },
        "the time of some shards is far ahead, so their keys do not expire",
      );
    this.wasAhead = shards.length > 0;
  }

  private storeEra(era: number): Promise<boolean> {
    const { beginnings } = this;
    const nowMs = this.options.clock.wallMs();
    // An earlier era may have begun while the clocks were ahead.
    const all = Array.from({ length: era }, (_, at) => Math.min(beginnings[at] ?? nowMs, nowMs));
    return ERAS.write(this.first, all);
  }
}

export const CLOCK_ADVICE = "Correct the machine's clock, and check its time service (NTP).";

/** Tells the operator when the machine's wall clock is wrong, and when the node's time takes a large step. */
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
