// The parts of a micro-benchmark. A new suite is a file in this folder that exports `suite`, and a word in main.ts.
// Importing a suite must not run anything: `prepare` creates the data that the tasks need.

export interface MicroTask {
  readonly name: string;
  /**
   * Number of operations in one call of `run`. Figures are given per operation. A call should take 5 to 500 µs. A
   * shorter call would be distorted by reading the clock.
   */
  readonly operations: number;
  /** Whether `run` returns a promise. Each call is awaited before the next. */
  readonly asynchronous?: boolean;
  /** May return its own measurement in milliseconds, if a part of the call does not count. */
  readonly run: () => MicroAnswer | Promise<MicroAnswer>;
}

export type MicroAnswer = void | number;

export interface PreparedSuite {
  readonly tasks: readonly MicroTask[];
  /** Releases what `prepare` opened. */
  readonly release?: () => void | Promise<void>;
}

export interface MicroSuite {
  /** The name on the command line. */
  readonly name: string;
  readonly title: string;
  readonly prepare: () => PreparedSuite | Promise<PreparedSuite>;
}

/** Tasks add their results here, so that the compiler cannot remove the work. */
export const sink = { sum: 0 };
