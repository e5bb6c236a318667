// Waits that an AbortSignal can end.

/** Rejects with the signal's reason as soon as it aborts. `work` itself goes on, because other callers may share it. */
export async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  let stop!: () => void;
  const aborted = new Promise<void>((resolve) => {
    stop = resolve;
  });
  if (signal.aborted) stop();
  signal.addEventListener("abort", stop);
  try {
    await Promise.race([aborted, work]);
    signal.throwIfAborted();
    return await work;
  } finally {
    signal.removeEventListener("abort", stop);
  }
}

export async function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  try {
    await unlessAborted(
      new Promise((resolve) => {
        timer = setTimeout(resolve, ms);
      }),
      signal,
    );
  } finally {
    clearTimeout(timer);
  }
}

/** Timers fire at once if they get more than this. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export function checkedMs(name: string, ms: number, least: number): number {
  if (typeof ms === "number" && ms >= least) return Math.min(Math.ceil(ms), LONGEST_TIMER_MS);
  throw new RangeError(`${name} must be a number of milliseconds, ${least} or more.`);
}
