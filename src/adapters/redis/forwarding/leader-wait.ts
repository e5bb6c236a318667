// Lets commands wait while no node leads. So an election or a restart delays clients but causes no errors.
//
//   leader is lost ── commands wait ──▶ a leader is found: they run
//                  └─ 2 s have passed ─▶ they get TRYAGAIN, and so do later ones at once, until a leader is found
//
// A client has at most one command under way, so the number of clients limits the number of waiting commands.
import type { Clock, Scheduler } from "../../../base/index";
import type { Site } from "../../../kv/index";
import type { Forwarder } from "./forwarder";

/** An election takes about a second. */
const PATIENCE_MS = 2000;
const LOOK_EVERY_MS = 10;
/** If no command has missed a leader for this long, the next one that does may wait again. */
const FORGET_MS = 100;

export class LeaderWait {
  private waiting: (() => void)[] = [];
  /** When commands began to miss a leader, and when the last one did. */
  private sinceMs = Number.NEGATIVE_INFINITY;
  private lastMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly clock: Clock,
    private readonly scheduler: Scheduler,
    private readonly hasLeader: () => boolean,
  ) {}

  /** Returns false if the command should not wait, because others have waited in vain. */
  mayWait(): boolean {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.lastMs > FORGET_MS) this.sinceMs = nowMs;
    this.lastMs = nowMs;
    return nowMs - this.sinceMs < PATIENCE_MS;
  }

  /** Calls `again` on a later turn: when there is a leader, or when it is time to give up. */
  wait(again: () => void): void {
    if (this.waiting.push(again) === 1) this.lookLater();
  }

  private lookLater(): void {
    this.scheduler.after(LOOK_EVERY_MS, () => {
      if (this.mayWait() && !this.hasLeader()) return this.lookLater();
      for (const again of this.waiting.splice(0)) again();
    });
  }
}

/** The waits for the leaders of all groups. */
export class LeaderWaits {
  private readonly waits = new Map<Site, LeaderWait>();

  constructor(
    private readonly clock: Clock,
    private readonly scheduler: Scheduler,
    private readonly forwarder: Pick<Forwarder, "targetOf"> | undefined,
  ) {}

  of(site: Site): LeaderWait {
    let wait = this.waits.get(site);
    if (wait === undefined) {
      const hasLeader = (): boolean =>
        site.evaluator?.available === true || this.forwarder?.targetOf(site.leader) !== undefined;
      wait = new LeaderWait(this.clock, this.scheduler, hasLeader);
      this.waits.set(site, wait);
    }
    return wait;
  }
}
