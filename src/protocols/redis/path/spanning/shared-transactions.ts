// Lets the clients of one node share transactions, and with them their messages, records and syncs. Their commands are all under way at the same time, so any
// order of them is correct.
//
//   client A      ├── 1 ──┤   ├── 2 ──┤
//   client B         waits ···├── 2 ──┤
//   client C           waits ·├── 2 ──┤
//
// Clients whose commands can run together stand in one *line*. Its next transaction usually begins when the last one has ended, and its clients have had a moment to
// send again. It begins earlier if it is full or has waited too long, unless it would only wait for the other's keys. A client that is alone never waits.
import { BusyMap, countWithin } from "../../../../base/primitives/index";
import type { ByteString, Clock, Pacer, Scheduler } from "../../../../base/primitives/index";

/** The wait for clients that may send again is at most this part of the time that their last transaction took. */
const GATHERING_SHARE = 1 / 2;
/** An older transaction may have lost a leader. Nobody waits for it, and until it ends, only clients that need the same groups share one. */
const STALLED_MS = 400;
/** Between distant nodes, a transaction takes too long to wait for its end. */
const MAX_WAIT_MS = 20;

export interface Sharer {
  /** The part of a transaction that its commands fill, from 0 on. */
  readonly size: number;
  /** The keys that it locks, in any database. */
  readonly keys: readonly ByteString[];
  /** Equal for sharers that need the same groups. */
  readonly groups: string;
  /** Runs the transaction of these sharers, itself first, and answers them. It calls `ended` before that, on a later turn. */
  runAll(sharers: readonly this[], ended: () => void): void;
}

interface Running {
  readonly beganMs: number;
  readonly keys: ReadonlySet<ByteString>;
}

class Line {
  readonly waiting: Sharer[] = [];
  readonly running = new Set<Running>();
  /** The size of all that wait. */
  size = 0;
  /** While none runs, the next transaction begins as soon as this many wait. */
  expected = 1;
  gatheringMs = 1;
  isScheduled = false;
  cancelTimer: (() => void) | undefined;

  constructor(readonly name: string) {}
}

export class SharedTransactions {
  private readonly lines = new BusyMap<string, Line>();

  constructor(
    private readonly clock: Clock,
    private readonly scheduler: Scheduler,
    private readonly pacer: Pacer | undefined,
  ) {}

  /** Whether clients of this node are in transactions, or were a moment ago. */
  get areInUse(): boolean {
    return this.lines.size > 0;
  }

  add(name: string, sharer: Sharer): void {
    let line = this.lines.get(name);
    if (line === undefined) {
      line = new Line(name);
      this.lines.set(name, line);
    }
    line.waiting.push(sharer);
    line.size += sharer.size;
    this.schedule(line);
  }

  private get maxWaitMs(): number {
    return this.pacer?.stretch(MAX_WAIT_MS) ?? MAX_WAIT_MS;
  }

  private schedule(line: Line): void {
    const isIdle = line.running.size === 0;
    if (line.isScheduled) return;
    if (line.size >= 1 || (isIdle && line.waiting.length >= line.expected)) {
      line.isScheduled = true;
      this.scheduler.atTurnEnd("evaluate", () => this.advance(line));
    } else
      line.cancelTimer ??= this.scheduler.after(isIdle ? line.gatheringMs : this.maxWaitMs, () =>
        this.advance(line),
      );
  }

  private advance(line: Line): void {
    const { name, running, waiting } = line;
    line.isScheduled = false;
    this.stopTimer(line);
    while (this.beginNext(line) && line.size >= 1);
    if (waiting.length > 0) line.cancelTimer = this.scheduler.after(this.maxWaitMs, () => this.advance(line));
    else if (running.size === 0 && this.lines.get(name) === line) this.lines.delete(name);
  }

  /** Returns false if the first sharer has to wait, or there is none. */
  private beginNext(line: Line): boolean {
    const { running, waiting } = line;
    const nowMs = this.clock.monotonicMs();
    const recent = [...running].filter(({ beganMs }) => nowMs - beganMs < STALLED_MS);
    const isStalled = recent.length < running.size;
    const isLocked = (key: ByteString): boolean => recent.some(({ keys }) => keys.has(key));
    const next = waiting.slice(
      0,
      Math.max(
        1,
        countWithin(waiting, 1, ({ size }) => size),
      ),
    );
    if (next.length === 0 || next.some(({ keys }) => keys.some(isLocked))) return false;
    const byGroups = new Map<string, Sharer[]>();
    for (const sharer of waiting.splice(0, next.length)) {
      const groups = isStalled ? sharer.groups : "";
      if (byGroups.get(groups)?.push(sharer) === undefined) byGroups.set(groups, [sharer]);
      line.size -= sharer.size;
    }
    for (const sharers of byGroups.values()) this.begin(line, sharers, nowMs);
    return true;
  }

  private begin(line: Line, sharers: readonly Sharer[], beganMs: number): void {
    const running = { beganMs, keys: new Set(sharers.flatMap(({ keys }) => keys)) };
    line.running.add(running);
    sharers[0]!.runAll(sharers, () => {
      line.running.delete(running);
      line.expected = line.waiting.length + sharers.length;
      const tookMs = this.clock.monotonicMs() - beganMs;
      line.gatheringMs = Math.ceil(GATHERING_SHARE * Math.min(tookMs, this.maxWaitMs));
      if (line.running.size === 0) this.stopTimer(line);
      this.schedule(line);
    });
  }

  private stopTimer(line: Line): void {
    line.cancelTimer?.();
    line.cancelTimer = undefined;
  }
}
