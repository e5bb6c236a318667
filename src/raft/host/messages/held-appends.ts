// Holds back appends that no client waits for, and joins them with later ones. There are two kinds:
//
// A *notice* only tells a follower how much is committed. The next entries tell it, too.
//
//   leader    entry 8 ─────▶                 entry 9, committed: 8 ─────▶
//   follower          ◀───── synced 8
//                            └─ "committed: 8" is held back, and then not needed
//
// Entries for a *spare* follower (spare-followers.ts) leave at every third beat, together with those of all other groups. So that node syncs
// once for many batches. They leave sooner if their group has committed nothing for a beat, because a needed follower may have died.
// The first entries after a pause go to all followers at once.
import type { Pacer, Scheduler } from "../../../base/primitives/index";
import { MessageType } from "../../core/index";
import type { Message } from "../../core/index";

/** The first beat after a pause, and those that follow while there is work. */
const FIRST_BEAT_MS = 5;
const BEAT_MS = 10;
const BEATS_FOR_ENTRIES = 3;
/** A sync of this much is worth its cost. */
const MAX_HELD_BYTES = 256 * 1024;

interface Held {
  readonly group: number;
  readonly message: Message;
  readonly bytes: number;
  /** More entries will probably follow: this is a new notice, or the commit index has risen since the last beat. */
  skipsBeat: boolean;
}

export class HeldAppends {
  private held: Held[] = [];
  private beats = 0;
  private cancelBeat: (() => void) | undefined;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly outbox: { collect(group: number, message: Message): void; flush(): void },
    private readonly pacer: Pacer | undefined,
  ) {}

  /** Passes a message on to the outbox, now or later. `isSpare`: no commit needs the message. */
  add(group: number, message: Message, isSpare: boolean): void {
    if (message.type !== MessageType.app) return this.outbox.collect(group, message);
    const isNotice = message.entries.length === 0;
    let bytes = 0;
    for (const { data } of message.entries) bytes += data?.length ?? 0;
    const earlier = this.take(group, message);
    if (earlier !== undefined && continues(earlier.message, message)) {
      join(earlier.message, message);
      bytes += earlier.bytes;
    } else if (earlier !== undefined && earlier.message.entries.length > 0) {
      this.outbox.collect(group, earlier.message);
    }
    const isBeating = this.cancelBeat !== undefined;
    const skipsBeat =
      earlier === undefined
        ? isBeating && isNotice
        : earlier.skipsBeat || message.commit > earlier.message.commit;
    if (isNotice || (isSpare && isBeating && bytes < MAX_HELD_BYTES))
      this.held.push({ group, message, bytes, skipsBeat });
    else this.outbox.collect(group, message);
    if (isNotice || isSpare) this.cancelBeat ??= this.beatAfter(FIRST_BEAT_MS);
  }

  release(group: number): void {
    for (const each of this.held) if (each.group === group) this.outbox.collect(group, each.message);
    this.held = this.held.filter((each) => each.group !== group);
  }

  /** Drops the messages that are held back. */
  end(): void {
    this.cancelBeat?.();
    this.held = [];
  }

  private take(group: number, { to }: Message): Held | undefined {
    const at = this.held.findIndex((other) => other.group === group && other.message.to === to);
    return at < 0 ? undefined : this.held.splice(at, 1)[0];
  }

  private beatAfter(ms: number): () => void {
    return this.scheduler.after(this.pacer?.stretch(ms) ?? ms, this.beat);
  }

  private readonly beat = (): void => {
    const { held, outbox } = this;
    this.cancelBeat = held.length > 0 ? this.beatAfter(BEAT_MS) : undefined;
    const isDue = ++this.beats % BEATS_FOR_ENTRIES === 0;
    this.held = [];
    for (const each of held) {
      if (each.skipsBeat && !(isDue && each.message.entries.length > 0)) this.held.push(each);
      else outbox.collect(each.group, each.message);
      each.skipsBeat = false;
    }
    outbox.flush();
  };
}

function continues(earlier: Message, later: Message): boolean {
  const { from, term, index, entries } = earlier;
  return from === later.from && term === later.term && index + entries.length === later.index;
}

/** Puts the entries of `earlier` in front of those of `later`. */
function join(earlier: Message, later: Message): void {
  if (earlier.entries.length === 0) return;
  later.index = earlier.index;
  later.logTerm = earlier.logTerm;
  later.entries = [...earlier.entries, ...later.entries];
}
