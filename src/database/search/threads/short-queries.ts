// Runs short queries on the node's own thread. The way to a search thread and back costs more than such a query
// (perf-reports/search.md).
//
// While a search thread has no job, the node may borrow its connection to SQLite. It gives up after a millisecond, and at the first page
// that would have to come from the disk. The search thread then runs the query from its start, so all errors come from there.

import { searchAddon } from "../../../storage/addon/index";
import type { SearchRequest } from "../language/requests";
import type { Hits } from "../results/hits";
import { IndexReader } from "../store/index-reader";
import type { Snapshot } from "../store/index-reader";
import type { SearchBudget } from "./budget";
import { Engine, runJob } from "./engine";
import type { InputOf, JobName, QueryJob } from "./engine";

/** The limits of one query. */
const SHORT = { workBytes: 1024 * 1024, commandBytes: 1024 };
/** While one query after another is given up, ever more are not tried, up to this many. */
const MOST_SKIPPED = 63;
/** Short queries fill the caches of their stores. After this much, the threads count these again, and keep them within the budget. */
const UNCOUNTED_BYTES = 2 * 1024 * 1024;
const CHANGING_JOBS: ReadonlySet<JobName> = new Set(["open", "update", "chore", "close"]);

/** A store is borrowed at its second query without a change between them. */
interface Loan {
  readonly borrow: Borrow;
  phase: "wanted" | "asked" | "lent" | "used" | "ended";
  lent: { readonly snapshot: Snapshot; readonly reader: IndexReader } | undefined;
  /** The number of queries that go to the thread after the next failure, and the number that go there now. */
  pause: number;
  skipped: number;
}

/** Asks the thread of a store for its job `lend`. `done` is called only after a success. */
export type Borrow = (store: number, done: (snapshot: Snapshot) => void) => void;

export class ShortQueries {
  private readonly engine: Engine;
  /** By the handles of the stores, which are unique on a node. */
  private readonly loans = new Map<number, Loan>();
  private spentMs = 0;
  private countedBytes: number | undefined;

  /** `limitMs` bounds one query. After as much in one turn of the event loop, queries go to their threads, so many clients use all cores. */
  constructor(
    budget: SearchBudget,
    private readonly limitMs = 1,
  ) {
    this.engine = new Engine({ ...budget, workBytes: SHORT.workBytes });
  }

  /** Call this for each job that is sent to a thread. */
  notice(name: JobName, { store }: { readonly store?: number }): void {
    const loan = CHANGING_JOBS.has(name) ? this.loans.get(store!) : undefined;
    if (loan === undefined) return;
    giveBack(loan, "ended");
    this.loans.delete(store!);
  }

  /** The store's thread must be idle. undefined if the thread has to run the query. */
  search(job: QueryJob, request: SearchRequest, borrow: Borrow): Hits | undefined {
    const loan = this.loanOf(job.store, borrow);
    if (loan.lent === undefined || this.spentMs >= this.limitMs) return undefined;
    const { snapshot, reader } = loan.lent;
    if (!mayBeShort(job, snapshot)) return undefined;
    if (loan.skipped > 0) return void loan.skipped--;
    const startMs = performance.now();
    const { store, words, hiddenSlots, readable, synonyms, isProfiled } = job;
    const timeoutMs = Math.min(job.timeoutMs, this.limitMs);
    const short: InputOf<"searchHere"> = {
      request,
      store,
      words,
      hiddenSlots,
      readable,
      synonyms,
      isProfiled,
      timeoutMs,
      snapshot,
      reader,
    };
    const outcome = runJob(this.engine, "searchHere", short);
    this.spentMs += performance.now() - startMs;
    if (this.spentMs >= this.limitMs)
      setImmediate(() => {
        this.spentMs = 0;
      });
    loan.phase = "used";
    this.haveCachesCounted();
    if ("output" in outcome) {
      loan.pause = 0;
      return outcome.output as Hits;
    }
    loan.skipped = loan.pause;
    loan.pause = Math.min(2 * loan.pause + 1, MOST_SKIPPED);
    return undefined;
  }

  private loanOf(store: number, borrow: Borrow): Loan {
    const known = this.loans.get(store);
    if (known === undefined) {
      const loan: Loan = { borrow, phase: "wanted", lent: undefined, pause: 0, skipped: 0 };
      this.loans.set(store, loan);
      return loan;
    }
    if (known.phase === "wanted") renew(store, known);
    return known;
  }

  private haveCachesCounted(): void {
    const bytes = searchAddon().bytesReadAvoidingDisk();
    this.countedBytes ??= bytes;
    if (bytes - this.countedBytes < UNCOUNTED_BYTES) return;
    this.countedBytes = bytes;
    for (const [store, loan] of this.loans) if (loan.phase === "used") renew(store, loan);
  }
}

/** An open reader would keep the connection alive after its store is closed. */
function giveBack(loan: Loan, phase: Loan["phase"]): void {
  loan.lent?.reader.close();
  loan.lent = undefined;
  loan.phase = phase;
}

function renew(store: number, loan: Loan): void {
  giveBack(loan, "asked");
  loan.borrow(store, (snapshot) => {
    if (loan.phase === "ended") return;
    loan.phase = "lent";
    loan.lent = { snapshot, reader: IndexReader.of(snapshot) };
  });
}

/** Vectors lie in mapped files, which may wait for the disk. The comparison of two shapes cannot be interrupted. */
function mayBeShort({ words }: QueryJob, { definition }: Snapshot): boolean {
  let bytes = 0;
  for (const { length } of words) bytes += length + 1;
  return (
    bytes <= SHORT.commandBytes &&
    !(
      words[0]!.includes("[") &&
      definition.fields.some(({ type }) => type === "VECTOR" || type === "GEOSHAPE")
    )
  );
}
