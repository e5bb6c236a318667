// Latency spikes by event, as LATENCY reports them. For each event it keeps the last 160 seconds that had a spike, and
// the worst spike of each second. The events are:
//
// - `command`, `fast-command`: the time from a command's turn to its reply, without the wait for its commit.
// - `aof-fsync-always`: the time from sealing a batch until it is durable. Redis uses this name for its own log sync.
// - `checkpoint`: the time that a checkpoint took.

export type LatencyEvent = "command" | "fast-command" | "aof-fsync-always" | "checkpoint";

export interface LatencySample {
  readonly atSeconds: number;
  ms: number;
}

export interface EventHistory {
  readonly samples: LatencySample[];
  maxMs: number;
}

const SAMPLES = 160;

export class LatencyMonitor {
  private readonly history = new Map<string, EventHistory>();

  add(event: LatencyEvent, atSeconds: number, ms: number): void {
    let history = this.history.get(event);
    if (history === undefined) {
      history = { samples: [], maxMs: 0 };
      this.history.set(event, history);
    }
    history.maxMs = Math.max(history.maxMs, ms);
    const last = history.samples.at(-1);
    if (last?.atSeconds === atSeconds) {
      last.ms = Math.max(last.ms, ms);
      return;
    }
    history.samples.push({ atSeconds, ms });
    if (history.samples.length > SAMPLES) history.samples.shift();
  }

  get events(): ReadonlyMap<string, EventHistory> {
    return this.history;
  }

  of(event: string): EventHistory | undefined {
    return this.history.get(event);
  }

  /** Forgets one event, or all of them. Returns how many were forgotten. */
  reset(event?: string): number {
    if (event !== undefined) return this.history.delete(event) ? 1 : 0;
    const count = this.history.size;
    this.history.clear();
    return count;
  }
}
