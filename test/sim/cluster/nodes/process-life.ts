// Decides when a process runs. After its death nothing happens in it any more. While it is suspended (SIGSTOP), all its
// work waits in order. Everything that a process does is posted here, including the work of its threads, so a
// suspension stops them, too.
import { Polls, TurnEndTasks } from "../../../../src/base/primitives/index";
import type { Scheduler, SeededRandom, TurnPhase } from "../../../../src/base/primitives/index";
import type { Agenda } from "../agenda";
import type { NodeClock } from "./node-clock";

/** Where the work of a process comes from: its own timers and threads, other nodes, or clients. */
export type Source = "own" | "peers" | "clients";

const SOURCES: readonly Source[] = ["own", "peers", "clients"];

export class ProcessLife implements Scheduler {
  readonly polls: Polls;
  isDead = false;
  isStopped = false;
  /** The last event in which the process has run. */
  lastStep = 0;
  private readonly waiting: { readonly source: Source; readonly run: () => void }[] = [];
  private readonly tasks = new TurnEndTasks();
  private turnEnds = false;
  private readonly mourners: (() => void)[] = [];

  constructor(
    private readonly agenda: Agenda,
    private readonly clock: NodeClock,
    private readonly random: SeededRandom,
    /** A turn gathers work for at most this long. */
    private readonly turnMs: number,
    /** Most timers are late by less than this. */
    private readonly timersLateMs: number,
    /** Called after everything that the process does. */
    private readonly ran: () => void,
  ) {
    // Few runs are quiet for five seconds.
    this.polls = new Polls(clock, (delayMs, run) => this.after(delayMs, run), 2000);
  }

  /** The process does something after a delay of true time. */
  post(delayMs: number, run: () => void, source: Source = "own"): void {
    this.agenda.after(delayMs, () => this.arrive(run, source));
  }

  /** Runs the request of a client in the process. Resolves with undefined if that dies first. */
  call<T>(work: () => Promise<T>): Promise<T | undefined> {
    return new Promise((resolve) => {
      this.whenDead(() => resolve(undefined));
      this.post(0, () => this.agenda.begin(async () => resolve(await work())), "clients");
    });
  }

  private arrive(run: () => void, source: Source): void {
    if (this.isDead) return;
    if (this.isStopped) return void this.waiting.push({ source, run });
    this.lastStep = this.agenda.step;
    run();
    if (!this.isDead) this.ran();
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Continues with the work that has waited. Work from one source keeps its order, but any source may come first. */
  continue(): void {
    this.isStopped = false;
    const waiting = this.waiting.splice(0);
    for (const source of this.random.shuffle([...SOURCES])) {
      for (const each of waiting) if (each.source === source) this.post(0, each.run, source);
    }
  }

  /** Ends the process. None of its work happens any more. */
  die(): void {
    this.isDead = true;
    this.waiting.length = 0;
    this.tasks.clear();
    for (const mourn of this.mourners.splice(0)) mourn();
  }

  whenDead(mourn: () => void): void {
    this.mourners.push(mourn);
  }

  // ── The scheduler that the process sees ────────────────────────────────────────────────────────────────────────────

  atTurnEnd(phase: TurnPhase, task: () => void): void {
    if (this.isDead) return;
    this.tasks.add(phase, task);
    if (this.turnEnds) return;
    this.turnEnds = true;
    this.post(this.random.fraction() * this.turnMs, () => this.endTurn());
  }

  /** Ends the turn. Runs at most `maxTasks` of its tasks, including those that they add. */
  endTurn(maxTasks?: number): void {
    this.tasks.run(maxTasks);
    this.turnEnds = false;
  }

  /** Timers are always late, usually by less than `timersLateMs`. */
  after(delayMs: number, task: () => void): () => void {
    let isCancelled = false;
    const lateMs = this.random.chance(0.02)
      ? this.random.between(1, 40)
      : this.random.fraction() * this.timersLateMs;
    const fire = (): void => (isCancelled ? undefined : task());
    this.agenda.after(this.clock.trueMs(delayMs) + lateMs, () => {
      if (!isCancelled) this.arrive(fire, "own");
    });
    return () => {
      isCancelled = true;
    };
  }
}
