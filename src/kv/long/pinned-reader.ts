// Reads from a pinned view, for long commands. The rows are read on storage threads. So a read first returns `notReady`
// and records its request. `load` fetches all recorded requests. The repeated read then finds its answer here.
//
// An answer is kept until the second `load` after its last use. A command may therefore need several rows at once:
//
//   a = header(x)  → missing     load     a = header(x)  → found      load     both found
//   b = header(y)  → not asked            b = header(y)  → missing
import { BusyMap } from "../../base/index";
import type { ByteString } from "../../base/index";
import { decodeValueHeader, headerKey } from "../../storage/index";
import type { ScanPage, SlotSample, ValueHeader } from "../../storage/index";
import type { PinnedView } from "./pinned-view";
import type { Announcement, Reader, SlotRange } from "../reader";
import { isLive } from "../reader";
import type { ScanLimits } from "../rows/scan";
import { answerOf, notReady } from "../steps";
import type { NotReady, Page, Steps } from "../steps";

interface Request {
  readonly lower: ByteString;
  readonly upper: ByteString;
  readonly limits: ScanLimits;
}

interface Answer {
  readonly request: Request;
  readonly page: ScanPage;
  isUsed: boolean;
}

const ONE_ROW: ScanLimits = { maxRows: 1, maxBytes: 1 };

export class PinnedReader implements Reader {
  readonly view: PinnedView;
  readonly nowMs: number;
  /** The reply leaves out an expired key, so the time must be logged before the reply is sent. */
  needsFixedTime = false;
  private readonly tell: (announcement: Announcement) => void;
  /** By the request's lower bound. */
  private readonly answers = new BusyMap<ByteString, Answer>();
  private missing = new Map<ByteString, Request>();

  constructor(view: PinnedView, tell: (announcement: Announcement) => void) {
    this.view = view;
    this.nowMs = view.nowMs;
    this.tell = tell;
  }

  /** Fetches everything that reads have missed. */
  load(arrived: () => void): void {
    const { answers, missing, view } = this;
    for (const answer of answers.values()) {
      if (answer.isUsed) answer.isUsed = false;
      else answers.delete(answer.request.lower);
    }
    const requests = [...missing.values()];
    this.missing = new Map();
    let waiting = requests.length;
    if (waiting === 0) return arrived();
    for (const request of requests) {
      const { lower, upper, limits } = request;
      view.scan(lower, upper, limits, (page) => {
        answers.set(lower, { request, page, isUsed: false });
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
    return this.view.database(logical);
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
    const page = this.answerTo({ lower: key, upper: key + "\0", limits: ONE_ROW });
    return page === notReady ? notReady : (page.values[0] ?? null);
  }

  scan(lower: ByteString, upper: ByteString, limits: ScanLimits): Page | NotReady {
    const page = this.answerTo({ lower, upper, limits });
    if (page === notReady) return notReady;
    const { keys, values } = page;
    const last = keys[keys.length - 1];
    return { keys, values, next: page.done || last === undefined ? undefined : last + "\0" };
  }

  countKeys(logical: number, which: "live" | "lasting"): Steps<number> {
    return answerOf((done) => {
      if (which === "live") this.view.countKeys(logical, done);
      else this.view.countLasting(logical, done);
    });
  }

  sampleSlots(range: SlotRange): Steps<readonly SlotSample[]> {
    return answerOf((done) => this.view.sampleSlots(range, done));
  }

  fixTime(): void {
    this.needsFixedTime = true;
  }

  announce(announcement: Announcement): void {
    this.tell(announcement);
  }

  private answerTo(request: Request): ScanPage | NotReady {
    const answer = this.answers.get(request.lower);
    const isSame =
      answer?.request.upper === request.upper && answer.request.limits.maxRows === request.limits.maxRows;
    if (answer === undefined || !isSame) {
      this.missing.set(request.lower, request);
      return notReady;
    }
    answer.isUsed = true;
    return answer.page;
  }
}
