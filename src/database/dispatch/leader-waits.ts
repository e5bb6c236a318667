// Lets requests wait while no node leads their group. So an election or a restart delays clients but causes no errors.
//
//   leader is lost ── requests wait ──▶ a leader is found: they run
//                  └─ 10 s have passed ─▶ they are refused, and so are later ones at once, until a leader is found
//
// A connection has at most one wait, so the number of clients limits the number of waiting requests.
import type { Clock } from "../../base/primitives/index";
import type { Placement, Site } from "../kv/index";
import type { LeaderChanges } from "./leader-changes";

/** An election takes about a second, and several in a row are possible. */
const TIMEOUT_MS = 10_000;
/** If no request has missed a leader for this long, the next one that does may wait again. */
const FORGET_MS = 100;

/** Calls `resume` on a later turn: when there is a leader, or when it is time to give up. */
export type Wait = (resume: (hasLeader: boolean) => void) => void;

export interface LeaderWaitsOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly changes: LeaderChanges;
  /** A group that has left this placement never gets a leader, so nothing waits for it. */
  readonly placement?: Pick<Placement, "all" | "standby">;
}

export class LeaderWaits {
  private readonly waits = new WeakMap<Site, LeaderWait>();

  private readonly forOwner: LeaderWait;
  readonly changes: LeaderChanges;

  constructor(readonly options: LeaderWaitsOptions) {
    this.changes = options.changes;
    this.forOwner = new LeaderWait(undefined, options);
  }

  /** Undefined if a request should not wait for this group, because others have waited in vain. Without a site, or with group 0: no group owns the keys. */
  of(site: Site | undefined): Wait | undefined {
    let wait = site === undefined || site.group === 0 ? this.forOwner : this.waits.get(site);
    if (wait === undefined) {
      wait = new LeaderWait(site, this.options);
      this.waits.set(site!, wait);
    }
    return wait.mayWait() ? wait.wait : undefined;
  }
}

class LeaderWait {
  private readonly waiting: ((hasLeader: boolean) => void)[] = [];
  /** When requests began to miss a leader, and when the last one did. */
  private sinceMs = Number.NEGATIVE_INFINITY;
  private lastMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly site: Site | undefined,
    private readonly options: LeaderWaitsOptions,
  ) {}

  mayWait(): boolean {
    const nowMs = this.options.clock.monotonicMs();
    // A standby that catches up pauses again and again, but serves requests in between.
    const isNew =
      nowMs - this.lastMs > FORGET_MS ||
      (this.site !== undefined && this.options.placement?.standby !== undefined);
    if (this.waiting.length === 0 && isNew) this.sinceMs = nowMs;
    this.lastMs = nowMs;
    return this.remainingMs > 0;
  }

  readonly wait: Wait = (resume) => {
    if (this.waiting.push(resume) === 1) this.awaitChange();
  };

  private get remainingMs(): number {
    return this.sinceMs + TIMEOUT_MS - this.options.clock.monotonicMs();
  }

  private get hasLeader(): boolean {
    // Only the request knows its keys, so it has to look for their owner itself.
    if (this.site === undefined || this.options.placement?.all.includes(this.site) === false) return true;
    const { evaluator, leader } = this.site;
    return evaluator?.available === true || (leader !== 0 && leader !== this.options.nodeId);
  }

  private awaitChange(): void {
    const check = (): void => {
      const { hasLeader } = this;
      if (this.mayWait() && !hasLeader) return this.awaitChange();
      for (const resume of this.waiting.splice(0)) resume(hasLeader);
    };
    const limitMs = Math.max(1, Math.ceil(this.remainingMs));
    this.options.changes.beforeRetry(this.hasLeader ? undefined : this.site, check, limitMs);
  }
}
