// Holds a reply back until the other nodes know what its command has changed. Otherwise the client could go to another node, and
// arrive there before the news.
//
//   node 1   SUBSCRIBE news ──▶ "one subscriber of news", "confirm round 7" ──▶ nodes 2 and 3
//            reply ◀──────────────────────────────────────── "round 7" ◀──────
//
// Messages to a node arrive in order, so its answer covers everything that was sent before. All commands of a turn share a round. A node
// without a connection is not waited for. Neither is one that has stayed silent for a second, until it answers again. It is asked
// every second, because its question may have been lost. Each process counts from a random number, because it may get the answers to an earlier one.
import { TurnBatch } from "../../../base/primitives/index";
import type { Scheduler, SeededRandom } from "../../../base/primitives/index";
import { awaitVerdict, isReleased } from "../../kv/index";
import type { AwaitedBatch, ReleaseSource, ReleaseWaiter } from "../../kv/index";
import type { Broadcasts } from "./broadcasts";
import type { CatchUp } from "./catch-up";

const POLL_MS = 100;
const POLLS_UNTIL_SILENT = 10;

interface Round {
  readonly number: number;
  readonly nodes: readonly number[];
  readonly waiters: readonly (() => void)[];
  polls: number;
}

export class Confirmations {
  /** Waiters for the round that begins at the end of this turn. */
  private readonly next: TurnBatch<() => void>;
  private readonly open: Round[] = [];
  private lastRound: number;
  /** The last round that each node has confirmed. */
  private readonly confirmed = new Map<number, number>();
  private readonly silent = new Set<number>();
  private isPolling = false;
  private polls = 0;

  constructor(
    private readonly self: number,
    private readonly broadcasts: Broadcasts,
    private readonly scheduler: Scheduler,
    random: SeededRandom,
    readonly catchUp: CatchUp,
  ) {
    this.lastRound = random.next32() * 2 ** 16;
    // Other messages of the turn leave in the earlier phases.
    this.next = new TurnBatch(scheduler, "send", (waiters) => this.beginRound(waiters));
  }

  /**
   * A source for a gate before a reply, with the one sequence 1. It is released when `batch` is lost, or when it is committed and all nodes have
   * received the messages that were sent until then. Undefined if there is no node to wait for.
   */
  after(batch: AwaitedBatch, firstGroup: { readonly committedIndex: number }): ReleaseSource | undefined {
    if (this.broadcasts.peers.length === 0) return undefined;
    const confirmation = new Confirmation();
    const release = (): void => confirmation.release();
    const { doubt } = batch.source;
    if (isReleased(batch)) this.next.add(release);
    else {
      awaitVerdict(batch, (verdict) => {
        if (verdict !== "done") release();
        else if (batch.source.doubt === doubt) this.next.add(release);
        // This node has lost its leadership meanwhile, and has taken the change back.
        else this.askToCatchUp(firstGroup.committedIndex, release);
      });
    }
    return confirmation;
  }

  /** The same for a change of users or settings whose leader may not have announced it. `index` is an entry of group 1 that includes it. */
  afterEntry(index: number): ReleaseSource {
    const confirmation = new Confirmation();
    this.askToCatchUp(index, () => confirmation.release());
    return confirmation;
  }

  private askToCatchUp(index: number, done: () => void): void {
    const { broadcasts, catchUp, self } = this;
    for (const node of broadcasts.peers)
      broadcasts.tell(node, { kind: "catchUp", node: self, number: index });
    catchUp.to(index);
    this.next.add(() => catchUp.whenDone(done));
  }

  /** Another node wants a confirmation. */
  asked(node: number, round: number): void {
    this.catchUp.whenDone(() =>
      this.broadcasts.tell(node, { kind: "confirmed", node: this.self, number: round }),
    );
  }

  answered(node: number, round: number): void {
    if (round > this.lastRound) return;
    this.confirmed.set(node, Math.max(round, this.confirmed.get(node) ?? 0));
    this.silent.delete(node);
    this.endRounds();
  }

  private beginRound(waiters: readonly (() => void)[]): void {
    const number = ++this.lastRound;
    const question = { kind: "confirm", node: this.self, number } as const;
    const nodes = this.broadcasts.peers.filter((node) => this.broadcasts.tell(node, question));
    this.open.push({ number, nodes, waiters, polls: 0 });
    this.endRounds();
  }

  private missingIn({ number, nodes }: Round): readonly number[] {
    const { peers } = this.broadcasts;
    return nodes.filter((node) => {
      return (this.confirmed.get(node) ?? 0) < number && !this.silent.has(node) && peers.includes(node);
    });
  }

  private endRounds(): void {
    while (this.open[0] !== undefined && this.missingIn(this.open[0]).length === 0) {
      for (const done of this.open.shift()!.waiters) done();
    }
    if (this.open.length + this.silent.size === 0 || this.isPolling) return;
    this.isPolling = true;
    this.scheduler.after(POLL_MS, () => this.poll());
  }

  private poll(): void {
    this.isPolling = false;
    for (const round of this.open) {
      if (++round.polls < POLLS_UNTIL_SILENT) continue;
      for (const node of this.missingIn(round)) this.silent.add(node);
    }
    this.askSilent(++this.polls % POLLS_UNTIL_SILENT === 0);
    this.endRounds();
  }

  /** A node that connects again gets a new chance. */
  private askSilent(isDue: boolean): void {
    const { broadcasts, lastRound, self } = this;
    for (const node of this.silent) {
      if (!broadcasts.peers.includes(node)) this.silent.delete(node);
      else if (isDue) broadcasts.tell(node, { kind: "confirm", node: self, number: lastRound });
    }
  }
}

/** The confirmation of one command. */
export class Confirmation implements ReleaseSource {
  releasedSequence = 0;
  private readonly waiters: ReleaseWaiter[] = [];

  waitFor(_sequence: number, waiter: ReleaseWaiter): void {
    this.waiters.push(waiter);
  }

  release(): void {
    this.releasedSequence = 1;
    for (const waiter of this.waiters.splice(0)) waiter.released();
  }
}
