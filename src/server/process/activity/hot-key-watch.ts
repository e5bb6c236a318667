// Finds the keys that commands use most, by watching for two seconds. A command counts on the node that runs it.
//
// It looks at every command at first. After each 2,000 keys it looks half as often, and counts each double. So a node with a million
// commands a second looks at about 20,000 keys, and a key with 1 % of the load is still seen 200 times.
import { setTimeout as sleep } from "node:timers/promises";
import { keyPositions } from "../../../protocols/redis/index";
import type { Command } from "../../../protocols/redis/index";
import type { HotKey, NodeActivity } from "../../../cluster/control/index";
import type { FullNode } from "../../protocol-wiring/index";
import type { Arguments } from "../../../formats/resp/index";

type Measured = ReturnType<NodeActivity["hotKeys"]>;

export const MAX_KEY_BYTES = 1024;
const WATCH_MS = 2000;
const KEYS_A_STRIDE = 2000;
/** Of one command. */
const MAX_KEYS = 100;
const LISTED_KEYS = 50;

export class KeyCounter {
  total = 0;
  private readonly counts = new Map<string, { -readonly [Name in keyof HotKey]: HotKey[Name] }>();
  private stride = 1;
  private keysLeft = KEYS_A_STRIDE;
  private skipped = 0;

  /** `random` returns 0 to 1. A fixed stride would always meet the same command of a pipeline. */
  constructor(private readonly random: () => number) {}

  ran(command: Command, args: Arguments, database: number): void {
    if (this.skipped-- > 0) return;
    for (const at of keyPositions(command.spec, args).slice(0, MAX_KEYS)) {
      const start = args.start(at);
      const key = args.buffer.toString("latin1", start, Math.min(args.end(at), start + MAX_KEY_BYTES));
      const name = `${database} ${key}`;
      const counts = this.counts.get(name) ?? {
        database,
        key,
        isCut: key.length < args.length(at),
        reads: 0,
        writes: 0,
      };
      this.counts.set(name, counts);
      counts[command.isRead ? "reads" : "writes"] += this.stride;
      this.total += this.stride;
      this.keysLeft--;
    }
    if (this.keysLeft <= 0) [this.stride, this.keysLeft] = [2 * this.stride, KEYS_A_STRIDE];
    this.skipped = Math.floor(this.random() * (2 * this.stride - 1));
  }

  /** The most used first. */
  top(count: number): readonly HotKey[] {
    return [...this.counts.values()].sort((a, b) => b.reads + b.writes - a.reads - a.writes).slice(0, count);
  }
}

export class HotKeyWatch {
  private running: Measured | undefined;

  constructor(private readonly redis: Pick<FullNode["redis"], "accounting" | "clock">) {}

  /** Callers at the same time share one measurement. */
  measure(): Measured {
    this.running ??= this.watch().finally(() => {
      this.running = undefined;
    });
    return this.running;
  }

  private async watch(): Measured {
    const { accounting, clock } = this.redis;
    const startMs = clock.monotonicMs();
    const counter = new KeyCounter(Math.random);
    accounting.watcher = counter;
    await sleep(WATCH_MS, undefined, { ref: false });
    accounting.watcher = undefined;
    const seconds = (clock.monotonicMs() - startMs) / 1000;
    const keys = counter
      .top(LISTED_KEYS)
      .map((each) => ({ ...each, reads: each.reads / seconds, writes: each.writes / seconds }));
    return { perSecond: counter.total / seconds, keys };
  }
}
