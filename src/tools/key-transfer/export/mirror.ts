// Makes the target equal to Basalt, in rounds, for as long as the connections to both last:
//
//   1. read the feed        2. copy the keys that it names        3. copy the next keys of the scan        4. write the marker
//
// An entry only says that a key has changed. The key is then copied as it is now, or deleted if it is gone. That is idempotent, and
// needs no order: each change that a copy has missed has an entry of its own, which is still to come. The scan shares the rounds,
// so the feed does not overflow during a long first copy.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import { FIRST_CURSOR } from "../key-scan";
import { ChangedKeys } from "./changed-keys";
import { ENTRIES_A_READ, timeOfEntry } from "./export-feed";
import type { ExportFeed, FeedEntry } from "./export-feed";
import type { ExportReport } from "./export-report";
import { DATABASES } from "./export-source";
import type { ExportSource } from "./export-source";
import type { ExportTarget } from "./export-target";
import type { ExportCheckpoint } from "./marker";
import type { Omissions } from "./omissions";

/** The longest wait for the feed, and so for Ctrl-C to be noticed. */
const FEED_WAIT_MS = 200;
const MAX_READS_A_ROUND = 100;
const MIN_SCANNED_KEYS = 2000;
/** Function libraries, limits and evictions cause no entries, so they are polled. */
const POLL_MS = 1000;

export interface MirrorParts {
  readonly source: ExportSource;
  readonly target: ExportTarget;
  /** Undefined for a single copy. */
  readonly feed: ExportFeed | undefined;
  readonly omissions: Omissions;
  readonly report: ExportReport;
}

export class Mirror {
  private changed = new ChangedKeys();
  /** The last entry that was read. The marker's position is earlier while a large key rests. */
  private readId: string;
  private uncopied: readonly number[];
  private cursor: string;
  /** Databases that the target has to empty before their scan. */
  private readonly emptied = new Set<number>();
  /** The text of a mark that has not been read yet. */
  private awaitedMark: string | undefined;
  /** The awaited mark is the last entry to read, and no key rests. */
  private isEnding = false;
  private libraries: string | undefined;
  private evictions: number | undefined;
  private hasDataLimit = false;
  private trimmedId: string | undefined;
  private polledMs = -Infinity;

  /** The target's marker must be that of `start`. */
  constructor(
    private readonly parts: MirrorParts,
    private readonly start: ExportCheckpoint,
  ) {
    [this.readId, this.uncopied, this.cursor] = [start.position, start.uncopied, start.cursor];
  }

  get isCopying(): boolean {
    return this.uncopied.length > 0;
  }

  /** The target has all changes up to the last mark, except those of large keys that rest. */
  get isCurrent(): boolean {
    return !this.isCopying && this.awaitedMark === undefined;
  }

  /** `isCurrent` is false until the changes that Basalt has acknowledged by now are copied. */
  async catchUp(): Promise<void> {
    const { feed } = this.parts;
    if (feed === undefined) return;
    this.awaitedMark = await feed.mark();
    if (this.awaitedMark === undefined) throw feedGone(feed.name);
  }

  /** Copies everything that Basalt has acknowledged by now. */
  async finish(): Promise<void> {
    this.isEnding = true;
    await this.catchUp();
    do await this.round();
    while (!this.isCurrent);
    await this.poll();
  }

  async round(): Promise<void> {
    const { target, report } = this.parts;
    if (performance.now() - this.polledMs >= POLL_MS) await this.poll();
    const behindMs = await this.readFeed();
    if (this.emptied.size > 0) await this.scanAgain();
    let keys = 0;
    for (const [database, names] of this.changed.takeDue(this.isEnding ? Infinity : performance.now())) {
      await this.copy(database, names);
      keys += names.length;
    }
    const scanned = await this.scan(Math.max(MIN_SCANNED_KEYS, keys));
    report.refused(await target.settle());
    await target.note(this.place());
    this.trimFeed();
    report.round({ changed: keys, scanned, isCopying: this.isCopying, behindMs });
  }

  /** Copied entries spare a full copy if the target restarts with older data. But under a limit, they would take the room of keys. */
  private trimFeed(): void {
    const { source, feed, report } = this.parts;
    const { position } = this.place();
    if (feed === undefined || !this.hasDataLimit || position === this.trimmedId) return;
    if (source.trim(feed.trimming(position), (error) => report.cannotTrim(error))) this.trimmedId = position;
  }

  private place(): ExportCheckpoint {
    const { uncopied, cursor } = this;
    return { ...this.start, position: this.changed.oldest ?? this.readId, uncopied, cursor };
  }

  /** Returns the age of the last entry that it has read, or 0 if no more are waiting. */
  private async readFeed(): Promise<number> {
    const { feed } = this.parts;
    if (feed === undefined) return 0;
    for (let reads = 0; reads < MAX_READS_A_ROUND && !this.changed.isFull; reads++) {
      if (this.isEnding && this.awaitedMark === undefined) return 0;
      const entries = await feed.read(this.readId, reads === 0 && !this.isCopying ? FEED_WAIT_MS : 0);
      for (const entry of entries) if (!(await this.take(entry, feed))) return 0;
      if (entries.length < ENTRIES_A_READ) return 0;
    }
    return Math.max(1, Date.now() - timeOfEntry(this.readId));
  }

  /** Returns false if the entries after this one are no longer needed. */
  private async take({ id, event }: FeedEntry, feed: ExportFeed): Promise<boolean> {
    const { report } = this.parts;
    switch (event.kind) {
      case "key":
        this.changed.add(event.database, event.name, this.readId);
        break;
      case "databases":
        for (const database of event.databases ?? DATABASES) this.emptied.add(database);
        break;
      case "mark":
        if (event.text === this.awaitedMark) this.awaitedMark = undefined;
        break;
      case "restored":
        throw new BasaltError("RESTORED", RESTORED);
      case "gap":
        report.copyAgain(event.sentence);
        for (const database of DATABASES) this.emptied.add(database);
        [this.changed, this.readId] = [new ChangedKeys(), await feed.newestId()];
        await this.catchUp();
        return false;
    }
    this.readId = id;
    return true;
  }

  /** After a flush, a swap or a gap. The keys that Basalt has by now may already differ from those after the entry, so they are scanned. */
  private async scanAgain(): Promise<void> {
    const emptied = [...this.emptied];
    this.emptied.clear();
    if (this.uncopied[0] === undefined || emptied.includes(this.uncopied[0])) this.cursor = FIRST_CURSOR;
    this.uncopied = [...new Set([...this.uncopied, ...emptied])];
    await this.parts.target.note(this.place(), emptied);
  }

  /** Copies about that many keys, and returns their number. */
  private async scan(wantedKeys: number): Promise<number> {
    const { source, omissions, feed } = this.parts;
    let keys = 0;
    while (this.isCopying && keys < wantedKeys) {
      const database = this.uncopied[0]!;
      const page = await source.scan(database, this.cursor);
      const names = page.names.filter((name) => !omissions.isLeftOut(database, name, feed?.name));
      await this.copy(database, names);
      keys += names.length;
      this.cursor = page.next;
      if (page.next === FIRST_CURSOR) this.uncopied = this.uncopied.slice(1);
    }
    return keys;
  }

  private async copy(database: number, names: readonly ByteString[]): Promise<void> {
    const { source, target } = this.parts;
    let at = 0;
    for await (const key of source.fetch(database, names)) {
      const name = names[at++]!;
      if (key === undefined) await target.remove(database, name);
      else if (key instanceof ReplyError)
        target.refuse({ database, name, error: `Basalt answers: ${key.message}` });
      else {
        await target.store(key);
        this.changed.noteCopy(database, name, key.payload.length, performance.now());
      }
    }
  }

  private async poll(): Promise<void> {
    const { source, target, feed, report } = this.parts;
    if (feed !== undefined && !(await feed.exists())) throw feedGone(feed.name);
    const limit = feed === undefined ? 0 : await source.dataLimit();
    this.hasDataLimit = limit > 0;
    if (this.hasDataLimit) report.sharesLimit(limit);
    const codes = await source.libraries();
    const libraries = JSON.stringify(codes.sort());
    if (libraries !== this.libraries) report.refused(await target.replaceLibraries(codes));
    const evictions = await target.evictions();
    if (evictions > (this.evictions ?? evictions)) report.evicts();
    [this.libraries, this.evictions, this.polledMs] = [libraries, evictions, performance.now()];
  }
}

const RESTORED =
  "Basalt was restored from a backup, or is a promoted standby, so the target may have newer data. They are kept. To replace them, start the export again with --replace-all yes.";

/** Basalt may have lost its data, so the target's are not replaced unasked. */
export function feedGone(name: string): BasaltError {
  return new BasaltError(
    "FEED_GONE",
    `Basalt no longer has the feed ${name}. The target keeps its data, but lacks later changes.`,
  );
}
