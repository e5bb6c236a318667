// Writes a group's entries and hard state to the log, and returns the core's responses once they are synced.
//
// A commit index alone is not worth a sync. It waits here for the next write and may be lost in a crash: a new leader
// finds it again.
import { RingQueue } from "../../../base/primitives/index";
import type { HardState, LogIndex, Message } from "../../core/index";
import type { LogBatches } from "./log-batches";
import type { LogStore } from "./log-store";

interface Awaited {
  readonly ticket: number;
  readonly responses: readonly Message[];
}

const EMPTY = new Uint8Array(0);

export class LogWork {
  private readonly awaited = new RingQueue<Awaited>();
  private term: number;
  private vote: number;
  private commit: number;
  /** True while the current commit index is in no log batch. */
  private commitWaits = false;

  constructor(
    private readonly group: number,
    private readonly log: LogStore,
    stored: HardState,
  ) {
    ({ term: this.term, vote: this.vote, commit: this.commit } = stored);
  }

  /**
   * Does the work of one `storageAppend` message. Its entries may be spread over several log batches. Responses to a
   * message without writes wait for the writes before them.
   */
  append(message: Message, writer: LogBatches): void {
    const { entries } = message;
    const { batch } = writer;
    const hasState = message.term !== 0 || message.vote !== 0 || message.commit !== 0;
    const changesState = hasState && (message.term !== this.term || message.vote !== this.vote);
    if (hasState) {
      ({ term: this.term, vote: this.vote, commit: this.commit } = message);
      this.commitWaits = true;
    }
    const first = entries[0];
    if (first !== undefined && first.index <= this.log.lastIndex()) batch.cutSuffix(this.group, first.index);
    // A crash may fall between two log batches. So a new term and vote precede their first entry, and a commit index
    // never precedes the entry it names.
    if (changesState && first !== undefined) {
      batch.hardState(this.group, this.term, this.vote, Math.min(this.commit, first.index - 1));
    }
    for (const entry of entries) {
      batch.append(this.group, entry.index, entry.term, entry.type, entry.data ?? EMPTY);
      writer.submitLarge();
    }
    this.log.append(entries);
    const writes = first === undefined ? changesState : !batch.isEmpty;
    if (writes && this.commitWaits) {
      batch.hardState(this.group, this.term, this.vote, this.commit);
      this.commitWaits = false;
    }
    if (message.responses.length === 0) return;
    const ticket = batch.isEmpty ? writer.lastTicket : writer.lastTicket + 1;
    this.awaited.push({ ticket, responses: message.responses });
  }

  /** Returns the hard state to store with a snapshot that ends at `index`. `message` has both. */
  stateAt({ term, vote, commit }: Message, index: LogIndex): HardState {
    if (term !== 0) ({ term: this.term, vote: this.vote, commit: this.commit } = { term, vote, commit });
    return { term: this.term, vote: this.vote, commit: index };
  }

  get awaitsSync(): boolean {
    return this.awaited.length > 0;
  }

  /**
   * The log is durable up to `ticket`. Delivers the responses that waited for it, in order. Returns true if there were
   * any.
   */
  synced(ticket: number, deliver: (response: Message) => void): boolean {
    let first = this.awaited.peek();
    if (first === undefined || first.ticket > ticket) return false;
    for (; first !== undefined && first.ticket <= ticket; first = this.awaited.peek()) {
      this.awaited.shift();
      for (const response of first.responses) deliver(response);
    }
    return true;
  }
}
