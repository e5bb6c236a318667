// Keeps the heap of a search thread within the budget. V8 could enforce a limit itself, but a large allocation at that limit ends the
// whole process. So a query looks at the heap from time to time, and ends with an error.

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { tooMuchMemory } from "../language/words";
import type { SearchBudget } from "./budget";

const MIB = 1024 * 1024;
/** The memory of an idle thread: its code, and the words that it knows. It does not count for queries. */
const IDLE_BYTES = 16 * MIB;
/** V8 lets much more garbage pile up than this. */
const GARBAGE_BYTES = 24 * MIB;

/** In memory that the node and all its search threads share: the bytes of each thread's heap. */
export interface HeapPlace {
  readonly heaps: Float64Array;
  readonly own: number;
}

export class HeapWatch {
  private readonly collect: () => void;
  /** After the last collection. */
  private liveBytes = 0;

  constructor(
    private readonly budget: SearchBudget,
    private readonly place: HeapPlace,
  ) {
    setFlagsFromString("--expose-gc");
    this.collect = runInNewContext("gc") as () => void;
  }

  /** Throws a refusal if the queries of all threads take too much, and this one is among the larger ones. */
  check(): void {
    const { workBytes, youngHeapBytes } = this.budget;
    const isTooMuch = (own: number): boolean =>
      own > IDLE_BYTES + youngHeapBytes + workBytes / 8 &&
      this.place.heaps.reduce((sum, bytes) => sum + Math.max(0, bytes - IDLE_BYTES), 0) > workBytes;
    const own = this.measure();
    if (isTooMuch(own) && own > this.liveBytes + GARBAGE_BYTES && isTooMuch(this.collected()))
      throw tooMuchMemory();
  }

  /** Call this within a long job that is no query. */
  dropGarbage(): void {
    if (this.measure() > this.liveBytes + GARBAGE_BYTES + this.budget.youngHeapBytes) this.collected();
  }

  /** Call this between jobs. */
  tidy(isIdle: boolean): void {
    const bytes = this.measure();
    const allowed = IDLE_BYTES + (isIdle ? 0 : GARBAGE_BYTES + this.budget.youngHeapBytes / 3);
    if (bytes > allowed) this.collected();
  }

  private collected(): number {
    this.collect();
    // The memory of typed arrays is freed in the background, and the next collection waits for that.
    this.collect();
    this.liveBytes = this.measure();
    return this.liveBytes;
  }

  private measure(): number {
    const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
    this.place.heaps[this.place.own] = heap + external;
    return heap + external;
  }
}
