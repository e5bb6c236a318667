// Confirms leadership for reads without a lease (ReadIndex, Raft thesis §6.4).
//
// A caller of `ask` is answered once two things are true: a quorum has answered a heartbeat round that began after the
// call, and the group's listener knows everything that was committed by then. Only one round runs at a time, and
// requests that arrive meanwhile share the next one. No timeout is needed, because a leader that cannot reach a quorum
// steps down, which answers all requests.
import { putU64 } from "../../../base/primitives/index";
import type { ReadState } from "../../core/index";

type Asker = (confirmed: boolean) => void;

interface Round {
  readonly context: Uint8Array;
  readonly askers: readonly Asker[];
  /** The commit index that the listener must know of. Set when the quorum has answered. */
  index: number;
}

const UNANSWERED = -1;

export class Confirmation {
  private waiting: Asker[] = [];
  private round: Round | undefined;
  private rounds = 0;

  ask(done: Asker): void {
    this.waiting.push(done);
  }

  /** True if requests are waiting and no round is under way. */
  get wantsRound(): boolean {
    return this.round === undefined && this.waiting.length > 0;
  }

  /** No request waits, and no round is under way. */
  get isIdle(): boolean {
    return this.round === undefined && this.waiting.length === 0;
  }

  /** Begins a round. The returned context identifies it to the core. */
  begin(): Uint8Array {
    const context = Buffer.alloc(8);
    putU64(context, 0, ++this.rounds);
    this.round = { context, askers: this.waiting, index: UNANSWERED };
    this.waiting = [];
    return context;
  }

  answered(states: readonly ReadState[]): void {
    const { round } = this;
    if (round === undefined) return;
    for (const { context, index } of states) {
      if (context !== null && Buffer.compare(context, round.context) === 0) round.index = index;
    }
  }

  /** The listener has been told about all commits up to `index`. */
  committed(index: number): void {
    const { round } = this;
    if (round === undefined || round.index === UNANSWERED || round.index > index) return;
    this.round = undefined;
    for (const asker of round.askers) asker(true);
  }

  /** Answers all requests at once, because leadership is lost or this node has become the only voter. */
  end(confirmed: boolean): void {
    const askers = [...(this.round?.askers ?? []), ...this.waiting];
    this.round = undefined;
    this.waiting = [];
    for (const asker of askers) asker(confirmed);
  }
}
