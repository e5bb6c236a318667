// Submits a group's committed entries to the apply thread, and returns the core's responses once the entries are
// applied.
//
// Configuration changes take effect here, when their entry is handed out. The new configuration must be durable before
// the entry is applied. Otherwise a crash could leave data that include the change next to a stored configuration that
// does not.
import { RingQueue } from "../../../base/primitives/index";
import { BatchEnds } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { EntryType, decodeConfChange } from "../../core/index";
import type { ConfChange, ConfState, Entry, LogIndex, Message } from "../../core/index";
import { encodeConfiguration } from "../configuration-record";
import type { StoredConfiguration } from "../configuration-record";
import type { LogBatches } from "./log-batches";

interface Awaited {
  readonly index: number;
  readonly responses: readonly Message[];
}

/** Entries that must wait until a configuration record is synced. */
interface Held {
  ticket: number;
  lastIndex: number;
}

/** An index at which application pauses, so that the rows can be pinned as they are there. */
interface Pause {
  readonly index: number;
  reached: () => void;
  /** The end of the last complete batch up to `index`. undefined until the entry is handed out. */
  awaitedIndex: number | undefined;
  /** The last entry that waits behind the pause, or 0. */
  lastIndex: number;
}

export class ApplyWork {
  private readonly awaited = new RingQueue<Awaited>();
  /** Where the batches end among the entries submitted so far. */
  private batchEnds: BatchEnds;
  private held: Held | undefined;
  private pause: Pause | undefined;
  appliedIndex: number;
  /** The last entry handed out for application. */
  private handedIndex: number;

  constructor(
    private readonly group: number,
    private readonly storage: Storage,
    public configuration: StoredConfiguration,
    private readonly adopt: (change: ConfChange) => ConfState,
  ) {
    this.handedIndex = storage.readApplied(group).index;
    this.appliedIndex = this.handedIndex;
    this.batchEnds = new BatchEnds(this.appliedIndex);
  }

  /** Does the work of one `storageApply` message. */
  apply({ entries, responses }: Message, writer: LogBatches, deliver: (response: Message) => void): void {
    const { batchEnds } = this;
    for (const entry of entries) {
      if (entry.type !== EntryType.normal) this.change(entry, writer);
      // The apply thread reports a fragmented batch only when its last fragment is applied. The core must not wait for
      // that, because it limits the bytes under application. So a response waits only for the last complete batch.
      batchEnds.add(entry.index, entry.term, entry.type, entry.data);
      if (entry.index === this.pause?.index) this.pause.awaitedIndex = batchEnds.last;
    }
    this.awaited.push({ index: batchEnds.last, responses });
    this.handedIndex = entries[entries.length - 1]!.index;
    if (this.held !== undefined) this.held.lastIndex = this.handedIndex;
    else this.submit(this.handedIndex);
    if (batchEnds.last <= this.appliedIndex) this.answer(deliver);
  }

  private change(entry: Entry, writer: LogBatches): void {
    // After a restart, the stored configuration may be newer than the applied data.
    if (entry.index <= this.configuration.index) return;
    const state = this.adopt(decodeConfChange(entry));
    this.configuration = { state, index: entry.index };
    const before = entry.index - 1;
    if (this.held === undefined && before > this.handedIndex) this.submit(before);
    writer.batch.configuration(this.group, encodeConfiguration(this.configuration));
    this.held = { ticket: writer.lastTicket + 1, lastIndex: entry.index };
  }

  get awaitsSync(): boolean {
    return this.held !== undefined;
  }

  /** The log is durable up to `ticket`. Submits the entries that waited for a configuration record. */
  synced(ticket: number): void {
    if (this.held === undefined || this.held.ticket > ticket) return;
    const { lastIndex } = this.held;
    this.held = undefined;
    this.submit(lastIndex);
  }

  /**
   * Calls `reached` when the entries up to `index` are applied, and none behind it. Returns a function that cancels this,
   * or undefined if it is too late or another call waits.
   */
  pauseAt(index: number, reached: () => void): (() => void) | undefined {
    if (index <= this.handedIndex || this.pause !== undefined) return undefined;
    const pause: Pause = { index, reached, awaitedIndex: undefined, lastIndex: 0 };
    this.pause = pause;
    return () => {
      // Entries that already wait behind the pause are submitted when it is reached.
      pause.reached = () => undefined;
      if (pause.lastIndex === 0 && this.pause === pause) this.pause = undefined;
    };
  }

  private submit(lastIndex: number): void {
    const { pause } = this;
    if (pause === undefined || lastIndex < pause.index) {
      this.storage.submitApply(this.group, lastIndex);
      return;
    }
    if (pause.lastIndex === 0) this.storage.submitApply(this.group, pause.index);
    pause.lastIndex = lastIndex;
    this.endPause();
  }

  private endPause(): void {
    const { pause } = this;
    if (pause === undefined || pause.lastIndex === 0 || pause.awaitedIndex! > this.appliedIndex) return;
    this.pause = undefined;
    pause.reached();
    if (pause.lastIndex > pause.index) this.storage.submitApply(this.group, pause.lastIndex);
  }

  /** Entries up to `index` are applied. Returns true if this delivered a response. */
  applied(index: number, deliver: (response: Message) => void): boolean {
    // A report about entries from before a snapshot may come late.
    this.appliedIndex = Math.max(index, this.appliedIndex);
    this.endPause();
    return this.answer(deliver);
  }

  /** A snapshot has replaced the rows. The core hands out no entries before that, and none were waiting. */
  restored(index: LogIndex, configuration: StoredConfiguration): void {
    this.configuration = configuration;
    this.appliedIndex = index;
    this.handedIndex = index;
    this.batchEnds = new BatchEnds(index);
    // The index at which to pause may never be applied now.
    if (this.pause !== undefined && this.pause.index <= index) this.pause = undefined;
  }

  private answer(deliver: (response: Message) => void): boolean {
    let first = this.awaited.peek();
    if (first === undefined || first.index > this.appliedIndex) return false;
    for (; first !== undefined && first.index <= this.appliedIndex; first = this.awaited.peek()) {
      this.awaited.shift();
      for (const response of first.responses) deliver(response);
    }
    return true;
  }
}
