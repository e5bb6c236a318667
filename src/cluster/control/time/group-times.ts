// Watches the times of a node's groups, and resets a time that is far ahead. README.md in this folder has the rules.
import {
  ERA_MS,
  IDLE_POLL_MS,
  LAST_ERA,
  Layout,
  Periodic,
  eraOf,
  timeInEra,
} from "../../../base/primitives/index";
import type { Eras } from "../../../base/primitives/index";
import type { Evaluator } from "../../../database/kv/index";
import type { Logger } from "../../../base/observability/index";
import type { Answer } from "../../peers/index";
import type { TimeEvent } from "../../../raft/host/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import { refused } from "../administration/refusals";
import { GroupRow } from "../group-rows";
import type { Surroundings } from "../surroundings";

export interface GroupTimesOptions extends Surroundings {
  /** All groups of this node. Group 1 comes first. */
  readonly groups: () => readonly { readonly group: number; readonly evaluator: Evaluator }[];
  /** Whether all nodes of the cluster run on this machine. Its clock is then the only one. */
  readonly isOneMachine: () => boolean;
  /** Whether another node has reported groups in `groupsAhead`. */
  readonly isAheadElsewhere: () => boolean;
}

const BEGINNINGS = Layout.varint.list().as<readonly number[]>(
  (all) => all,
  (all) => (all.length > LAST_ERA ? undefined : all),
);
export const ERAS = new GroupRow(metaKey(MetaField.eras), BEGINNINGS.format(1), "The list of eras");
const POLL_MS = 1000;
/** The later eras are left to the operator, in case a clock is wrong at every start. */
const LAST_AUTOMATIC_ERA = 55;
/** A clock before the year 2020 has certainly lost its time. */
const EARLIEST_CLOCK_MS = Date.UTC(2020, 0);
/** For this long after an era has begun, reports may be from before it. */
const REPORT_LAG_MS = 5000;
/** A shorter leap forward does not matter to data that is kept for hours. */
const MIN_LEAP_MS = 60_000;
export const RESET_ADVICE =
  "Make sure that the clocks of the machines are right, then run: basalt time reset";

const HEALED_ADVICE =
  "Check that the clock is right now. Keys that got a time to live under a wrong clock keep their date of expiry.";

export class GroupTimes extends Periodic implements Eras {
  private wasAhead = false;
  private lastBeginnings: readonly number[] = [];
  /** The node's time minus the monotonic clock, at the last look. */
  private anchorMs: number | undefined;
  private lastEra = { era: 0, sinceMs: -Infinity };
  /** The last era into which all groups of this process were taken together. */
  private sharedEra = 0;

  constructor(private readonly options: GroupTimesOptions) {
    super(options.scheduler, POLL_MS, IDLE_POLL_MS);
  }

  /** The groups that this node leads, and whose time is far ahead. A group that has healed itself counts until group 1 follows. */
  get groupsAhead(): readonly number[] {
    const era = this.options.isOneMachine()
      ? Math.max(this.beginnings.length, eraOf(this.first.hlc.ms))
      : LAST_ERA;
    const ahead = this.options
      .groups()
      .filter(({ evaluator: { available, hlc } }) => available && (hlc.isFarAhead || eraOf(hlc.ms) > era));
    return ahead.map(({ group }) => group);
  }

  stampAt(ms: number): number {
    return this.beginnings.filter((beganMs) => beganMs <= ms).length * ERA_MS + ms;
  }

  /** Takes a group into the cluster's era, or heals its time. A new leader needs this before its first write. */
  catchUp(evaluator: Evaluator, era = this.beginnings.length): void {
    const { groups, isOneMachine } = this.options;
    const { hlc } = evaluator;
    hlc.observe(era * ERA_MS, 0);
    this.heal(evaluator);
    if (eraOf(hlc.ms) <= Math.min(era, this.sharedEra) || !isOneMachine()) return;
    this.sharedEra = eraOf(hlc.ms);
    // The other groups follow at once. Otherwise their next writes would come before this group's earlier ones in the archive.
    for (const { evaluator: other } of groups().filter((each) => each.evaluator.hlc.eraMs < hlc.eraMs)) {
      this.heal(other);
      other.hlc.observe(hlc.eraMs, 0);
    }
  }

  private heal({ hlc, group, available }: Evaluator): void {
    const next = eraOf(hlc.ms) + 1;
    if (!available || !hlc.isFarAhead || !this.mayBegin(next)) return;
    const { clock, logger } = this.options;
    const aheadMs = hlc.nowMs() - clock.wallMs();
    hlc.observe(next * ERA_MS, 0);
    logger.warn(
      { shard: group, aheadMs, era: next, advice: HEALED_ADVICE },
      "a shard's time was far ahead of the machine's clock, and was set back to that clock",
    );
  }

  /** Whether an era may begin without the operator. */
  private mayBegin(era: number): boolean {
    const { clock, isOneMachine } = this.options;
    if (era > LAST_AUTOMATIC_ERA || clock.wallMs() < EARLIEST_CLOCK_MS) return false;
    return isOneMachine();
  }

  /** Takes group 1 into the era that groups on other cores have begun. All remaining groups follow its row. */
  private followHealed(): void {
    const { clock, isAheadElsewhere, isOneMachine } = this.options;
    const { first } = this;
    if (!first.available || !isOneMachine()) return;
    const [era, nowMs] = [eraOf(first.hlc.ms), clock.monotonicMs()];
    if (era !== this.lastEra.era) this.lastEra = { era, sinceMs: nowMs };
    if (nowMs - this.lastEra.sinceMs < REPORT_LAG_MS || !isAheadElsewhere() || !this.mayBegin(era + 1))
      return;
    first.hlc.observe((era + 1) * ERA_MS, 0);
    this.lastEra = { era: era + 1, sinceMs: nowMs };
  }

  /** Begins the next era. Only for the leader of group 1. */
  async reset(): Promise<Answer<undefined>> {
    const { logger } = this.options;
    const era = eraOf(this.first.hlc.ms) + 1;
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
    const { storage, clock, isOneMachine } = this.options;
    const stored = ERAS.read(storage) ?? [];
    const leapMs = this.takeLeap();
    // An era may have begun by a clock that was behind. Its correction must not make all earlier data look old.
    const moved = (ms: number, at: number): number =>
      Math.min(clock.wallMs(), Math.max(ms, this.lastBeginnings[at] ?? 0) + leapMs);
    this.lastBeginnings = stored.length > 0 && isOneMachine() ? stored.map(moved) : stored;
    return this.lastBeginnings;
  }

  /** How far the node's time has leapt forward since the last call, or since the last write before the start. */
  private takeLeap(): number {
    const { clock, groups, storage } = this.options;
    const lastWriteMs = (): number =>
      timeInEra(groups().reduce((ms, { group }) => Math.max(ms, storage.readApplied(group).hlcMs), 0));
    const beforeMs = this.anchorMs ?? lastWriteMs() - clock.monotonicMs();
    this.anchorMs = clock.wallMs() - clock.monotonicMs();
    return this.anchorMs - beforeMs > MIN_LEAP_MS ? Math.round(this.anchorMs - beforeMs) : 0;
  }

  protected poll(): void {
    const { groups, logger, storage } = this.options;
    const { beginnings } = this;
    const era = beginnings.length;
    for (const { evaluator } of groups()) this.catchUp(evaluator, era);
    this.followHealed();
    // A restored backup brings its era along. If the write fails, the next poll repeats it.
    const firstEra = eraOf(this.first.hlc.ms);
    const hasMoved = era > 0 && beginnings.at(-1)! > (ERAS.read(storage)?.at(-1) ?? Infinity);
    if ((firstEra > era || hasMoved) && this.first.available) void this.storeEra(firstEra);
    const shards = groups()
      .filter(({ evaluator }) => evaluator.available && evaluator.hlc.isFarAhead)
      .map(({ group }) => group);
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
