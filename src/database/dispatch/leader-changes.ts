// Tells the parts of a node when a group has another leader or term, or keys have another owner. Whatever waits for that waits here.
//
//   a replica of this node hears of an election ──┐
//   another node reports the groups that it leads ─┼─▶ changed ──▶ at the end of the turn: all watchers
//   the catalog or a move changes the routes ──────┘
import { BusyMap } from "../../base/primitives/index";
import type { Scheduler } from "../../base/primitives/index";
import type { Site } from "../kv/index";

/** A leader that is known may still refuse: it is not ready yet, or its connection is down. This node gets no event when that ends. */
export const REFUSAL_PAUSE_MS = 10;
/** Callers check their deadlines, and whether they were cancelled, at least this often. */
export const LONGEST_PAUSE_MS = 1000;
/** A node that has only handed its group over still answers, and gets this long for it. */
const HANDOVER_MS = 100;

export class LeaderChanges {
  private readonly watchers = new BusyMap<() => void, true>();
  private isScheduled = false;

  constructor(readonly scheduler: Scheduler) {}

  readonly changed = (): void => {
    if (this.isScheduled || this.watchers.size === 0) return;
    this.isScheduled = true;
    this.scheduler.atTurnEnd("evaluate", () => {
      this.isScheduled = false;
      for (const watcher of [...this.watchers.keys()]) if (this.watchers.has(watcher)) watcher();
    });
  };

  /** Calls `watcher` after changes of any group, until the result is called. */
  watch(watcher: () => void): () => void {
    this.watchers.set(watcher, true);
    return () => void this.watchers.delete(watcher);
  }

  /** Calls `resume` once: after the next change, or after `limitMs`. The result cancels that. */
  next(resume: () => void, limitMs = LONGEST_PAUSE_MS): () => void {
    const end = (): void => {
      cancel();
      resume();
    };
    const cancelTimer = this.scheduler.after(limitMs, end);
    const unwatch = this.watch(end);
    const cancel = (): void => {
      cancelTimer();
      unwatch();
    };
    return cancel;
  }

  /** Calls `giveUp` a moment after another node than `node`, which owes an answer, has begun to lead. The result cancels that. */
  whenReplaced(site: Pick<Site, "leader">, node: number, giveUp: () => void): () => void {
    const check = (): void => {
      if (site.leader === 0 || site.leader === node) return;
      cancel();
      cancel = this.scheduler.after(HANDOVER_MS, giveUp);
    };
    let cancel = this.watch(check);
    check();
    return () => cancel();
  }

  /** Resolves with true when `isSo` holds, now or after a change, or with false after `timeoutMs`. */
  until(isSo: () => boolean, timeoutMs: number): Promise<boolean> {
    if (isSo()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const end = (): void => {
        cancelTimer();
        unwatch();
        resolve(isSo());
      };
      const cancelTimer = this.scheduler.after(timeoutMs, end);
      const unwatch = this.watch(() => (isSo() ? end() : undefined));
    });
  }

  /** Repeats a question to the leader of a group until it has an answer other than null. `check` may end that by throwing. */
  async untilAnswered<Answer>(
    siteOf: () => Site | undefined,
    ask: () => Promise<Answer | null>,
    check: () => void,
  ): Promise<Answer> {
    for (;;) {
      const answer = await ask();
      check();
      if (answer !== null) return answer;
      await new Promise<void>((resume) => this.beforeRetry(siteOf(), resume));
      check();
    }
  }

  /** Like `next`, for a request that `site` has not run. Without a site, or with group 0, the nodes disagree about the owner of its keys. */
  beforeRetry(site: Site | undefined, resume: () => void, limitMs?: number): () => void {
    const awaitsElection = site !== undefined && site.group !== 0 && site.leader === 0;
    return this.next(resume, awaitsElection ? limitMs : REFUSAL_PAUSE_MS);
  }
}
