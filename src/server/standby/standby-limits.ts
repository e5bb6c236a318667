// The limits of a standby's steps. The simulators use small ones, so that nearly every step cuts some work.

export interface StandbyLimits {
  /**
   * Reads wait while a step is applied, so it ends with the millisecond in which it reaches this size. Within a millisecond, the timestamps of
   * two shards do not tell which of a client's writes came first.
   */
  readonly stepBytes: number;
  /** A step must fit into one write of the log, which has 8 MiB: a crash then keeps all groups' parts or none. A larger batch is a step by itself. */
  readonly maxStepBytes: number;
  /** A step waits this long for reads that take several turns. Then they have to begin again. */
  readonly readersMs: number;
}

export const STANDBY_LIMITS: StandbyLimits = {
  stepBytes: 1024 * 1024,
  maxStepBytes: 4 * 1024 * 1024,
  readersMs: 2000,
};
