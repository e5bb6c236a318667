// The CPU time of the nodes' threads, by their kind. It shows which work an event has added.
import { threadFile, threadsOf } from "../measure/index";

export interface ThreadUse {
  readonly totalMs: number;
  /** By the id of the thread. */
  readonly threads: ReadonlyMap<string, { readonly kind: string; readonly ms: number }>;
}

/** Threads that have ended are missing. */
export function readThreads(pids: readonly number[], onlyName?: string): ThreadUse {
  const threads = new Map<string, { kind: string; ms: number }>();
  for (const pid of pids) {
    for (const thread of threadsOf(pid)) {
      const name = threadFile(pid, thread, "comm")?.trim() ?? "";
      if (onlyName !== undefined && name !== onlyName) continue;
      const ms = Number.parseInt(threadFile(pid, thread, "schedstat") ?? "0", 10) / 1e6;
      threads.set(thread, { kind: thread === String(pid) ? "JavaScript" : kindOf(name), ms });
    }
  }
  return { threads, totalMs: [...threads.values()].reduce((sum, { ms }) => sum + ms, 0) };
}

function kindOf(name: string): string {
  if (name.startsWith("rocksdb")) return "RocksDB";
  return name.startsWith("basalt-") ? name.slice("basalt-".length) : "V8 and workers";
}

/** The percent of a core that each kind has used between two readings. */
export function percentsBetween(before: ThreadUse, after: ThreadUse, ms: number): Map<string, number> {
  const percents = new Map<string, number>();
  for (const [thread, { kind, ms: usedMs }] of after.threads) {
    const percent = (100 * (usedMs - (before.threads.get(thread)?.ms ?? 0))) / ms;
    percents.set(kind, (percents.get(kind) ?? 0) + percent);
  }
  return percents;
}
