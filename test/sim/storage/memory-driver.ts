// What drives the in-memory twin: a simulator or a test.
import type { ByteString, SeededRandom } from "../../../src/base/primitives/index";

/** The driver's side: randomness, and decisions that threads and memory would make in a real node. */
export interface MemoryDriver {
  /**
   * Decides what depends on the timing of threads, such as how many entries are applied at
   * once and which load is next.
   */
  readonly random: SeededRandom;
  /** Called when there is a new step to do. Must not call the storage. */
  onPending?(): void;
  /**
   * Whether a row is in memory. If false, a read with the tier "memory" answers notInMemory. A scan asks for its
   * first bound. Default: true.
   */
  isInMemory?(group: number, key: ByteString): boolean;
  /** Whether the log thread is idle, so that `submitLogInPlace` may write. Default: true. */
  mayWriteInPlace?(): boolean;
}
