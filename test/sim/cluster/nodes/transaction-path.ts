// The way of the transactions' messages from one process to another: a stream, as in src/cluster/peers/lanes/transaction-lane.ts. Messages arrive in
// their order. A cut holds them up, and they arrive after it has healed, perhaps seconds later. If the cut lasts too long, the stream
// breaks: everything on it is lost, and nobody will answer the requests that it has carried.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { TransactionOutcome } from "../../../../src/database/transactions/index";
import type { Agenda } from "../agenda";
import type { Network } from "../network";
import type { ProcessLife } from "./process-life";

const RETRY_MS = 20;
const FLAKY_LOSSES = 0.04;
const LOOK_MS = 300;
/** How long a stream survives a cut. */
const BREAK_MS = [300, 1500, 4000] as const;

export interface PathEnd {
  readonly nodeId: number;
  readonly life: ProcessLife;
}

export interface TransactionPathSurroundings {
  readonly agenda: Agenda;
  readonly random: SeededRandom;
  readonly network: () => Network;
}

export class TransactionPath {
  private messages: (() => void)[] = [];
  private isMoving = false;
  private stuckSinceMs: number | undefined;
  private breakMs = 0;
  /** One for each request without an answer, in both directions. Called when the stream breaks. */
  private readonly unanswered = new Set<() => void>();

  constructor(
    private readonly from: PathEnd,
    private readonly to: PathEnd,
    private readonly surroundings: TransactionPathSurroundings,
  ) {}

  /** Runs `arrive` in the other process. */
  send(arrive: () => void): void {
    this.messages.push(arrive);
    if (!this.isMoving)
      this.moveLater(this.surroundings.network().streamDelayMs(this.from.nodeId, this.to.nodeId));
  }

  /** Sends a request. `serve` runs in the other process and answers once, over `back`. */
  request(
    back: TransactionPath,
    serve: (answer: (answer: TransactionOutcome) => void) => void,
    done: (outcome: TransactionOutcome) => void,
  ): void {
    const { from, to, unanswered } = this;
    const end = (outcome: TransactionOutcome): void => {
      if (!unanswered.delete(lose)) return;
      back.unanswered.delete(lose);
      done(outcome);
    };
    const lose = (): void => from.life.post(0, () => end({ kind: "unanswered" }), "peers");
    // The stream ends with the other process.
    const watch = (): void => {
      if (to.life.isDead) end({ kind: "unanswered" });
      else if (unanswered.has(lose)) from.life.post(LOOK_MS, watch);
    };
    unanswered.add(lose);
    back.unanswered.add(lose);
    from.life.post(LOOK_MS, watch);
    const send = (): void => this.send(() => serve((answer) => back.send(() => end(answer))));
    const { agenda, network, random } = this.surroundings;
    if (!network().isFlaky || !random.chance(FLAKY_LOSSES)) return send();
    // The sender has lost its connection. The request may still arrive on it, also after those on the next one.
    lose();
    if (random.chance(0.6)) agenda.after(random.pick([0, 30, 300]) * random.fraction(), send);
  }

  private moveLater(delayMs: number): void {
    this.isMoving = true;
    this.surroundings.agenda.after(delayMs, () => this.move());
  }

  private move(): void {
    const { from, to, surroundings } = this;
    const { agenda, random, network } = surroundings;
    this.isMoving = false;
    if (to.life.isDead) return this.break();
    if (!network().isCut(from.nodeId, to.nodeId)) {
      this.stuckSinceMs = undefined;
      for (const arrive of this.messages.splice(0)) to.life.post(0, arrive, "peers");
      return;
    }
    if (this.stuckSinceMs === undefined) {
      this.stuckSinceMs = agenda.nowMs;
      this.breakMs = random.pick(BREAK_MS);
    }
    if (agenda.nowMs - this.stuckSinceMs > this.breakMs) this.break();
    else this.moveLater(RETRY_MS);
  }

  private break(): void {
    this.messages = [];
    this.stuckSinceMs = undefined;
    for (const lose of this.unanswered) lose();
  }
}
