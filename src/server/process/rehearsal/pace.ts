// Makes a rehearsal give way to the clients of the real node, and limits its CPU time.
import { setTimeout as sleep } from "node:timers/promises";
import type { FullNode } from "../../protocol-wiring/index";

/** Of the whole process. V8 goes on compiling for a moment after the end. */
const CPU_MS = 8000;
/** The pacer asks for longer rests if clients leave less than a core idle. */
const REST_PER_WORK = 2;
/** The pacer ignores a few requests, but a full step would delay each by tens of milliseconds. So one request counts for this long. */
const CLIENT_MS = 500;

export class Pace {
  usedMs = 0;
  private lastCpuMs = 0;
  private requests = { total: 0, seenMs: -Infinity };

  constructor(
    private readonly node: FullNode,
    readonly stopping: AbortSignal,
  ) {}

  get isOver(): boolean {
    return this.usedMs >= CPU_MS;
  }

  /** The CPU time of this wait does not count. */
  async untilCalm(seconds: number): Promise<void> {
    for (let calm = 0; calm < seconds;) {
      await sleep(1000, undefined, { signal: this.stopping });
      calm = this.isCalm && this.node.whyNotReady() === undefined ? calm + 1 : 0;
    }
    this.lastCpuMs = cpuMs();
  }

  goesOn(): boolean {
    const nowMs = cpuMs();
    this.usedMs += nowMs - this.lastCpuMs;
    this.lastCpuMs = nowMs;
    return !this.stopping.aborted && !this.isOver && this.isCalm;
  }

  hasClients(): boolean {
    const { database, operations, options, redis } = this.node;
    const [total, nowMs] = [redis.requestsTotal + operations.requestsTotal, options.clock.monotonicMs()];
    if (total !== this.requests.total) this.requests = { total, seenMs: nowMs };
    return nowMs - this.requests.seenMs < CLIENT_MS || database.options.pacer!.yields;
  }

  async rest(workMs: number): Promise<void> {
    if (this.hasClients()) await sleep(REST_PER_WORK * workMs, undefined, { signal: this.stopping });
  }

  private get isCalm(): boolean {
    const { database, diskHealth, monitor } = this.node;
    return (
      database.options.pacer!.restPerWork <= REST_PER_WORK &&
      diskHealth?.isPrompt !== false &&
      monitor?.isShort !== true
    );
  }
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
