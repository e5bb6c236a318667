// Reads from a pinned view, for long commands. Rows that are not hot (view-memory.ts) are read on storage threads. Such a read first returns `notReady`
// and records its request. `load` fetches all recorded requests. The repeated read then finds its answer here.
//
// An answer is kept until the second `load` after its last use. A command may therefore need several rows at once:
//
//   a = header(x)  → missing     load     a = header(x)  → found      load     both found
//   b = header(y)  → not asked            b = header(y)  → missing
import { BusyMap } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { decodeValueHeader, headerKey, mayBeRowKey, nodeKey } from "../../../storage/engine/index";
import type { ScanPage, SlotSample, ValueHeader } from "../../../storage/engine/index";
import type { ReadView } from "./owned-view";
import type { Announcement, Reader, SlotRange } from "../reader";
import { bytesByGet, isLive } from "../reader";
import { jobsOf } from "../rows/loads";
import { WHOLE_GAP } from "../values/run";
import type { Gap, NamedRows, Run } from "../values/run";
import { Wanted, limitsForRuns } from "../values/runs";
import { scanName } from "../rows/scan";
import type { ScanLimits } from "../rows/scan";
import { answerOf, notReady } from "../steps";
import type { NotReady, Page, Steps } from "../steps";

interface Request {
  readonly lower: ByteString;
  readonly upper: ByteString;
  readonly limits: ScanLimits;
}

interface Answer {
  /** The key of a row, or the name of a request for a page. */
  readonly key: ByteString;
  isUsed: boolean;
}

interface RowAnswer extends Answer {
  readonly value: ByteString | null;
}

interface PageAnswer extends Answer {
  readonly page: ScanPage;
}

/** Each scan takes a trip to another thread. */
const RUNS_A_SCAN = 8;

export class PinnedReader implements Reader {
  readonly nowMs: number;
  bytesRead = 0;
  /** The reply leaves out an expired key, so the time must be logged before the reply is sent. */
  needsFixedTime = false;
  private readonly rows = new BusyMap<ByteString, RowAnswer>();
  private readonly pages = new BusyMap<ByteString, PageAnswer>();
  private missingRows = new Set<ByteString>();
  private missingPages = new Map<ByteString, Request>();

  constructor(
    readonly view: ReadView,
    readonly announce: (announcement: Announcement) => void,
  ) {
    this.nowMs = view.nowMs;
  }

  get hasMissed(): boolean {
    return this.missingRows.size + this.missingPages.size > 0;
  }

  /** Fetches everything that reads have missed. */
  load(arrived: () => void): void {
    const { rows, pages, view } = this;
    forgetUnused(rows);
    forgetUnused(pages);
    const jobs = jobsOf([...this.missingRows]);
    const requests = [...this.missingPages];
    this.missingRows = new Set();
    this.missingPages = new Map();
    let waiting = jobs.length + requests.length;
    if (waiting === 0) return arrived();
    for (const keys of jobs) {
      view.rows(keys, (values) => {
        keys.forEach((key, at) => {
          const value = values[at]!;
          rows.set(key, { key, value, isUsed: false });
          if (value !== null) view.memory?.keepElement(key, value);
        });
        if (--waiting === 0) arrived();
      });
    }
    for (const [key, { lower, upper, limits }] of requests) {
      view.scan(lower, upper, limits, (page) => {
        pages.set(key, { key, page, isUsed: false });
        if (--waiting === 0) arrived();
      });
    }
  }

  /** Runs steps that read here within a command that reads elsewhere. */
  *during<T>(steps: Steps<T>): Steps<T> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      yield step.value === "load" ? (resume) => this.load(resume) : step.value;
    }
  }

  database(logical: number): number {
    return this.view.databases[logical]!;
  }

  header(database: number, userKey: ByteString): ValueHeader | null | NotReady {
    const value = this.get(headerKey(database, userKey));
    if (value === notReady || value === null) return value;
    const header = decodeValueHeader(value);
    return isLive(this, header) ? header : null;
  }

  isHeaderReady(database: number, userKey: ByteString): boolean {
    return this.get(headerKey(database, userKey)) !== notReady;
  }

  get(key: ByteString): ByteString | null | NotReady {
    if (!mayBeRowKey(key)) return null;
    const hot = this.view.memory?.element(key);
    if (hot !== undefined) {
      this.bytesRead += hot?.length ?? 0;
      return hot;
    }
    const answer = this.rows.get(key);
    if (answer === undefined) {
      this.missingRows.add(key);
      return notReady;
    }
    answer.isUsed = true;
    this.bytesRead += answer.value?.length ?? 0;
    return answer.value;
  }

  bytes(key: ByteString): Buffer | null | NotReady {
    return bytesByGet(this, key);
  }

  getNode(prefix: ByteString, number: number): ByteString | null | NotReady {
    const hot = this.view.memory?.node(prefix, number);
    if (hot === undefined) return this.get(nodeKey(prefix, number));
    this.bytesRead += hot.length;
    return hot;
  }

  scan(lower: ByteString, upper: ByteString, limits: ScanLimits): Page | NotReady {
    const name = scanName(lower, upper, limits);
    const answer = this.pages.get(name);
    if (answer === undefined) {
      this.missingPages.set(name, { lower, upper, limits });
      return notReady;
    }
    answer.isUsed = true;
    const { keys, values, done } = answer.page;
    const last = keys[keys.length - 1];
    if (done || last === undefined) return { keys, values, next: undefined };
    return { keys, values, next: limits.reverse === true ? last : last + "\0" };
  }

  cachedRun(rows: NamedRows, subKey: ByteString): Run | Gap | NotReady {
    const { memory } = this.view;
    if (memory === undefined) return WHOLE_GAP;
    const found = memory.findRun(rows, subKey);
    if (!(found instanceof Wanted)) return found;
    const page = this.scan(found.lower, found.upper, limitsForRuns(RUNS_A_SCAN));
    if (page === notReady) return notReady;
    memory.keepRuns(found, page);
    return memory.findRun(rows, subKey);
  }

  countKeys(logical: number, which: "live" | "lasting"): Steps<number> {
    return answerOf((done) => this.view.count(logical, which, done));
  }

  sampleSlots(range: SlotRange): Steps<readonly SlotSample[]> {
    return answerOf((done) => this.view.sampleSlots(range, done));
  }

  expireFields({ header }: { header: ValueHeader }): ValueHeader {
    this.fixTime();
    return header;
  }

  fixTime(): void {
    this.needsFixedTime = true;
  }
}

function forgetUnused<T extends Answer>(answers: BusyMap<ByteString, T>): void {
  for (const answer of answers.values()) {
    if (answer.isUsed) answer.isUsed = false;
    else answers.delete(answer.key);
  }
}
