// Waiting with a deadline, so that a test of several processes fails with a reason instead of hanging.
import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 20;

export function pause(ms: number): Promise<void> {
  return sleep(ms);
}

/** Rejects if the promise takes longer than `limitMs`. `aim` says what is still missing. */
export async function within<T>(limitMs: number, aim: string, promise: Promise<T>): Promise<T> {
  const watch = new AbortController();
  const expired = sleep(limitMs, undefined, { signal: watch.signal }).then(() => {
    throw new Error(`After ${limitMs} ms, ${aim}`);
  });
  expired.catch(() => undefined);
  try {
    return await Promise.race([promise, expired]);
  } finally {
    watch.abort();
  }
}

/** Resolves with the first result that is not undefined. Rejects if there is none within `limitMs`. */
export async function eventually<T>(
  limitMs: number,
  aim: string,
  look: () => T | undefined | Promise<T | undefined>,
): Promise<T> {
  const endMs = performance.now() + limitMs;
  for (;;) {
    const found = await look();
    if (found !== undefined) return found;
    if (performance.now() > endMs) throw new Error(`After ${limitMs} ms, ${aim}`);
    await pause(POLL_MS);
  }
}
