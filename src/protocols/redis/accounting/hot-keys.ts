// One session of HOTKEYS: finds the keys whose commands take the most time, or move the most bytes. A command counts on the node that
// runs it, and its keys share its cost equally.
import { slotOf } from "../../../base/primitives/index";
import type { ByteString, Clock, SeededRandom } from "../../../base/primitives/index";
import type { Arguments } from "../../../formats/resp/index";
import type { Command } from "../table/command";
import { keyPositions } from "../table/command-keys";

/** With these, a ranking takes about 1 MiB at most. */
const MAX_KEY_BYTES = 1024;
const KEPT_KEYS = 512;
/** Of one command. */
const MAX_KEYS = 1000;

/** Plain data, like the report, because both cross processes. */
export interface HotKeyOptions {
  readonly byTime: boolean;
  readonly byBytes: boolean;
  readonly count: number;
  /** 0 means until it is stopped. */
  readonly durationMs: number;
  readonly sampleRatio: number;
  /** In rising order. Empty for all slots. */
  readonly slots: readonly number[];
}

export interface Cost {
  us: number;
  bytes: number;
}

export type Ranked = readonly [key: ByteString, cost: number];

export interface HotKeyReport {
  readonly options: HotKeyOptions;
  readonly isActive: boolean;
  readonly startedMs: number;
  readonly elapsedMs: number;
  readonly cpuUs: NodeJS.CpuUsage;
  /** Of all commands, of those in the selected slots, and of the sampled ones among these. */
  readonly costs: Readonly<Record<"all" | "selected" | "sampled", Cost>>;
  readonly byTime: readonly Ranked[];
  readonly byBytes: readonly Ranked[];
}

/**
 * The Space-Saving algorithm, with evictions in bulk. A new key may have been evicted before, so it starts with the highest evicted
 * cost as its credit. So a key that becomes hot late still displaces others. Only costs that were seen are reported.
 */
class Ranking {
  private keys = new Map<ByteString, { seen: number; readonly credit: number }>();
  private evicted = 0;

  add(key: ByteString, cost: number): void {
    const known = this.keys.get(key);
    if (known !== undefined) known.seen += cost;
    else if (this.keys.set(key, { seen: cost, credit: this.evicted }).size === 2 * KEPT_KEYS) {
      const sorted = [...this.keys].sort(([, a], [, b]) => b.seen + b.credit - a.seen - a.credit);
      const [, { seen, credit }] = sorted[KEPT_KEYS]!;
      this.evicted = seen + credit;
      this.keys = new Map(sorted.slice(0, KEPT_KEYS));
    }
  }

  top(count: number): Ranked[] {
    return [...this.keys]
      .map(([key, { seen }]): Ranked => [key, seen])
      .sort((a, b) => b[1] - a[1])
      .slice(0, count);
  }
}

export class HotKeys {
  private readonly byTime = new Ranking();
  private readonly byBytes = new Ranking();
  private readonly costs = {
    all: { us: 0, bytes: 0 },
    selected: { us: 0, bytes: 0 },
    sampled: { us: 0, bytes: 0 },
  };
  private readonly slots: ReadonlySet<number>;
  private readonly start: {
    readonly wallMs: number;
    readonly monotonicMs: number;
    readonly cpuUs: NodeJS.CpuUsage;
  };
  private end: Pick<HotKeyReport, "elapsedMs" | "cpuUs"> | undefined;

  constructor(
    private readonly options: HotKeyOptions,
    private readonly clock: Clock,
    private readonly random: SeededRandom,
  ) {
    this.slots = new Set(options.slots);
    this.start = { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs(), cpuUs: process.cpuUsage() };
  }

  /** Also ends the session if its time is over. */
  get isActive(): boolean {
    const { durationMs } = this.options;
    if (durationMs > 0 && this.clock.monotonicMs() - this.start.monotonicMs >= durationMs) this.stop();
    return this.end === undefined;
  }

  stop(): void {
    this.end ??= this.soFar();
  }

  /** `isInner`: the command is part of an EXEC, which counts for the total. */
  ran(command: Command, args: Arguments, us: number, replyBytes: number, isInner: boolean): void {
    const { costs, options, slots } = this;
    const bytes = args.end(args.count - 1) - args.start(0) + framingBytes(args) + replyBytes;
    const count = (cost: Cost): void => {
      cost.us += us;
      cost.bytes += bytes;
    };
    if (!isInner) count(costs.all);
    const all = keyPositions(command.spec, args).filter((at) => at < args.count);
    const keys = all
      .slice(0, MAX_KEYS)
      .filter((at) => slots.size === 0 || slots.has(slotOf(args.buffer, args.start(at), args.end(at))));
    if (keys.length === 0) return;
    count(costs.selected);
    if (options.sampleRatio > 1 && !this.random.chance(1 / options.sampleRatio)) return;
    count(costs.sampled);
    for (const at of keys) {
      const key = args.buffer.toString(
        "latin1",
        args.start(at),
        Math.min(args.end(at), args.start(at) + MAX_KEY_BYTES),
      );
      if (options.byTime) this.byTime.add(key, us / all.length);
      if (options.byBytes) this.byBytes.add(key, bytes / all.length);
    }
  }

  report(): HotKeyReport {
    const { options, costs, isActive } = this;
    const [byTime, byBytes] = [this.byTime.top(options.count), this.byBytes.top(options.count)];
    return {
      options,
      isActive,
      startedMs: this.start.wallMs,
      ...(this.end ?? this.soFar()),
      costs,
      byTime,
      byBytes,
    };
  }

  private soFar(): Pick<HotKeyReport, "elapsedMs" | "cpuUs"> {
    const elapsedMs = Math.min(
      this.clock.monotonicMs() - this.start.monotonicMs,
      this.options.durationMs || Infinity,
    );
    return { elapsedMs, cpuUs: process.cpuUsage(this.start.cpuUs) };
  }
}

/** The bytes of a request before its first word and after its last. */
function framingBytes(args: Arguments): number {
  return `*${args.count}\r\n$${args.length(0)}\r\n\r\n`.length;
}
