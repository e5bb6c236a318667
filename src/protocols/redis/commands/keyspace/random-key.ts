// RANDOMKEY. key-sampler.ts explains how a key is drawn.
import { SLOT_COUNT } from "../../../../base/primitives/index";
import type { ByteString, SeededRandom } from "../../../../base/primitives/index";
import { allReady, eachPage, loaded, notReady } from "../../../../database/kv/index";
import type { Page, Steps } from "../../../../database/kv/index";
import {
  Space,
  databaseRange,
  decodeValueHeader,
  expiryOfValue,
  userKeyOfHeader,
} from "../../../../storage/engine/index";
import type { RowFilter, SlotSample } from "../../../../storage/engine/index";
import type { GroupView } from "../../keyspace/group-view";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import { pagesOfParts, partsOf, scanParts } from "./database-parts";
import type { DatabasePart } from "./database-parts";
import { HEADER_PAGE } from "./header-page";
import { HASHES_A_SLOT, RANGE_MAX_KEYS } from "./key-density";
import type { PlaceRange } from "./key-density";
import type { KeySampler, KnownDatabase } from "./key-sampler";
import { mayScanSession } from "./keyspace";
import type { KeyspaceContext } from "./keyspace";
import { CURSOR_END, keyAtCursor } from "./scan-cursor";

/** After this many tries, the draw reads the whole database. */
const MAX_TRIES = 1000;
/** Among a million expired keys, that many tries would seldom find one of these. */
const FEW_LIVE_KEYS = 1000;
const SINGLE_TRIES = 8;
const MAX_TRIES_AT_ONCE = 128;
/** That read takes pages of this many rows, of which only the live ones become strings. */
const LONG_PAGE = { ...HEADER_PAGE, maxRows: 8192, maxBytes: 1024 * 1024 };
/**
 * After this many outgrown ranges, all slots are measured again. After twice as many, the draw reads the whole
 * database.
 */
const MAX_OUTGROWN = 16;
/** Keys that are read of each slot to estimate how many it has, within about a quarter. */
const MEASURED_KEYS = 16;
/** A page with all keys of a range, however long they are. */
const RANGE = { ...HEADER_PAGE, maxRows: RANGE_MAX_KEYS + 1, maxBytes: 8 * 1024 * 1024 };

/** A database of up to this many keys is read whole. */
const FEW_KEYS = RANGE_MAX_KEYS;
/** With 16 keys in a range, one short draw in ten thousand needs more tries. */
const SHORT_TRIES = 32;

/**
 * Draws through the committed view, if the rows are in memory and no slots have to be measured. Otherwise `Draw` repeats the same tries, with the
 * same random numbers, and goes on. New tries would prefer the keys that are in memory.
 */
export function randomkeyShort(context: KeyspaceContext): void | UseSteps {
  const { connection, reply, server, session } = context;
  if (!mayScanSession(context)) return useSteps;
  const { evaluator, random } = connection;
  const database = session.database(connection.database);
  const known = server.keySampler.of([{ database }], [{ term: evaluator.leadershipTerm }]);
  const pageOf = ({ from, to }: PlaceRange): Page | undefined => {
    const page = session.scan(keyAtCursor(database, from), keyAtCursor(database, to), RANGE);
    return page === notReady || page.next !== undefined || page.keys.length > RANGE_MAX_KEYS
      ? undefined
      : page;
  };
  if (known.isSmall(FEW_KEYS)) {
    const page = pageOf({ from: 0, to: CURSOR_END });
    if (page?.keys.length === 0) return reply.null();
    const live = page?.keys.filter((_, row) => isLiveAt(page.values[row]!, session.nowMs)) ?? [];
    return live.length === 0 ? useSteps : reply.bulk(userKeyOfHeader(random.pick(live)));
  }
  if (known.slotsDue(evaluator.statistics.operationsTotal) > 0) return useSteps;
  for (let tries = 0; tries < SHORT_TRIES; tries++) {
    const { range, number } = nextTry(known, random);
    const page = pageOf(range);
    if (page === undefined) break;
    if (number < page.keys.length && isLiveAt(page.values[number]!, session.nowMs))
      return reply.bulk(userKeyOfHeader(page.keys[number]!));
  }
  return useSteps;
}

function nextTry(known: KnownDatabase, random: SeededRandom): { range: PlaceRange; number: number } {
  return { range: known.range(random.below(known.rangeCount)), number: random.below(RANGE_MAX_KEYS) };
}

/** Does not fix the time: a reply with a live key does not depend on expired ones. */
function isLiveAt(header: ByteString, nowMs: number): boolean {
  const { expiryMs } = decodeValueHeader(header);
  return expiryMs === 0 || expiryMs > nowMs;
}

class Draw {
  private readonly known: KnownDatabase;
  /** Unknown if the view has the keys of several groups. Then measurements would not tell when they are outdated. */
  private readonly operationsTotal: number | undefined;
  private outgrown = 0;
  private liveCount: number | undefined;
  private readonly parts: readonly DatabasePart[];

  constructor(
    private readonly logical: number,
    views: readonly GroupView[],
    sampler: KeySampler,
    private readonly random: SeededRandom,
  ) {
    this.parts = partsOf(views, logical);
    this.known = sampler.of(this.parts, views);
    this.operationsTotal = views.reduce<number | undefined>(
      (sum, view) =>
        sum === undefined || view.operationsTotal === undefined ? undefined : sum + view.operationsTotal,
      0,
    );
  }

  /** The header key of a random live key; undefined if there is none. */
  *run(): Steps<ByteString | undefined> {
    const { known, operationsTotal, parts, random } = this;
    if (operationsTotal === undefined || known.isSmall(FEW_KEYS) || known.slotsDue(operationsTotal) > 0) {
      const pages = yield* scanParts(
        parts,
        0,
        CURSOR_END,
        operationsTotal === undefined ? HEADER_PAGE : RANGE,
      );
      if (pages.every(({ next }) => next === undefined)) return this.pickFrom(pages);
      const seemExpired = operationsTotal !== undefined && this.liveKeysOf(pages).length === 0;
      if (seemExpired && (yield* this.areFewLive())) return yield* this.readAll();
    }
    if (operationsTotal === undefined) return yield* this.readAll();
    yield* this.bringUpToDate(operationsTotal);
    for (let tries = 0; tries < MAX_TRIES && this.outgrown < 2 * MAX_OUTGROWN;) {
      if (tries >= SHORT_TRIES && (yield* this.areFewLive())) break;
      // Each read takes a turn, and turns are long while many keys expire. So after some failures, several tries share one.
      const length = Math.min(MAX_TRIES_AT_ONCE, Math.max(1, tries - SINGLE_TRIES));
      const drawn = Array.from({ length }, () => nextTry(known, random));
      const all = yield* loaded(() =>
        allReady(drawn.map(({ range }) => pagesOfParts(parts, range.from, range.to, RANGE))),
      );
      for (const [at, pages] of all.entries()) {
        tries++;
        const rows = pages.reduce((sum, { keys }) => sum + keys.length, 0);
        if (rows > RANGE_MAX_KEYS || pages.some(({ next }) => next !== undefined)) {
          if (++this.outgrown < 2 * MAX_OUTGROWN)
            yield* this.measureOutgrown(drawn[at]!.range, operationsTotal);
          break;
        }
        const key = this.liveKeyAt(pages, drawn[at]!.number);
        if (key !== undefined) return key;
      }
    }
    return yield* this.readAll();
  }

  /** The key with this number among the rows of all pages, if it is live. */
  private liveKeyAt(pages: readonly Page[], number: number): ByteString | undefined {
    for (const [part, page] of pages.entries()) {
      const { length } = page.keys;
      if (number < length) return this.isLive(part, page, number) ? page.keys[number] : undefined;
      number -= length;
    }
    return undefined;
  }

  /** Ask this only if most keys seem to have expired. Counting reads the expiry index, which is much faster than reading their headers. */
  private *areFewLive(): Steps<boolean> {
    if (this.liveCount === undefined) {
      let count = 0;
      for (const { reader } of this.parts) count += yield* reader.countKeys(this.logical, "live");
      this.liveCount = count;
    }
    return this.liveCount <= FEW_LIVE_KEYS;
  }

  private liveKeysOf(pages: readonly Page[]): ByteString[] {
    return pages.flatMap((page, part) => page.keys.filter((_, row) => this.isLive(part, page, row)));
  }

  private pickFrom(pages: readonly Page[]): ByteString | undefined {
    const live = this.liveKeysOf(pages);
    if (live.length > 0) return this.random.pick(live);
    // There are only expired keys, so this reply depends on the time.
    if (pages.some(({ keys }) => keys.length > 0)) this.fixTime();
    return undefined;
  }

  /** Measures the slots that are due. One draw measures at a time, and others wait for it. */
  private *bringUpToDate(operationsTotal: number): Steps {
    const { known } = this;
    while (known.waiting !== undefined) {
      const { waiting } = known;
      yield (resume) => void waiting.push(resume);
    }
    const due = known.slotsDue(operationsTotal);
    if (due === 0) return;
    const from = known.slot;
    const ranges = [
      [from, Math.min(from + due, SLOT_COUNT)],
      [0, Math.max(from + due - SLOT_COUNT, 0)],
    ] as const;
    yield* this.measure(ranges, () => {
      known.slot = (from + due) % SLOT_COUNT;
      known.operationsSeen = operationsTotal;
    });
  }

  private *measureOutgrown({ from, to }: PlaceRange, operationsTotal: number): Steps {
    const { known } = this;
    if (this.outgrown === MAX_OUTGROWN) known.operationsSeen = undefined;
    if (known.waiting === undefined && known.operationsSeen !== undefined) {
      yield* this.measure([[Math.floor(from / HASHES_A_SLOT), Math.ceil(to / HASHES_A_SLOT)]]);
    }
    yield* this.bringUpToDate(operationsTotal);
  }

  /** Estimates the number of keys in ranges of slots. */
  private *measure(ranges: readonly (readonly [from: number, to: number])[], measured?: () => void): Steps {
    const { known, parts } = this;
    const waiting: (() => void)[] = [];
    known.waiting = waiting;
    try {
      for (const [fromSlot, toSlot] of ranges) {
        if (fromSlot >= toSlot) continue;
        const samples: SlotSample[] = [];
        for (const { database, reader } of parts) {
          const range = { database, fromSlot, toSlot, maxRows: MEASURED_KEYS };
          samples.push(...(yield* reader.sampleSlots(range)));
        }
        known.clearSlots(fromSlot, toSlot);
        for (const { slot, rows, lastHash } of samples) {
          const part = (lastHash + 1) / HASHES_A_SLOT;
          known.setSlot(slot, rows < MEASURED_KEYS ? rows : Math.max(rows, rows / part));
        }
      }
      measured?.();
    } finally {
      // This also runs if the client leaves during the measurement.
      known.divide();
      known.waiting = undefined;
      for (const resume of waiting) resume();
    }
  }

  /** Reads the keys in order. If the live ones are counted, it stops at a random one. Otherwise the n-th replaces the choice with probability 1/n. */
  private *readAll(): Steps<ByteString | undefined> {
    const { liveCount, random } = this;
    const last = liveCount === undefined ? Infinity : liveCount === 0 ? 0 : random.below(liveCount) + 1;
    let live = 0;
    const drawn: { key?: ByteString } = {};
    for (const [part, { database, reader }] of this.parts.entries()) {
      if (live === last) break;
      const { lower, upper } = databaseRange(Space.header, database);
      const wants: RowFilter = (bytes, _, valueAt) =>
        (expiryOfValue(bytes, valueAt) || Infinity) > reader.nowMs;
      yield* eachPage(reader, lower, upper, { ...LONG_PAGE, wants }, (page) => {
        for (let row = 0; row < page.keys.length && live < last; row++) {
          if (!this.isLive(part, page, row)) continue;
          live++;
          if (liveCount !== undefined || random.below(live) === 0) drawn.key = page.keys[row]!;
        }
        return live < last;
      });
    }
    if (drawn.key === undefined) this.fixTime();
    return drawn.key;
  }

  private fixTime(): void {
    for (const { reader } of this.parts) reader.fixTime();
  }

  private isLive(part: number, page: Page, row: number): boolean {
    return isLiveAt(page.values[row]!, this.parts[part]!.reader.nowMs);
  }
}

export function* randomkey(
  { connection, reply, server }: KeyspaceContext,
  views: readonly GroupView[],
): Steps {
  const key = yield* new Draw(connection.database, views, server.keySampler, connection.random).run();
  if (key === undefined) reply.null();
  else reply.bulk(userKeyOfHeader(key));
}
