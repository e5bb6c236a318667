// The one way in which pages get their data.
import { useEffect, useRef, useState } from "preact/hooks";

export interface Loaded<Value> {
  /** The last one that has arrived. It stays while later tries fail. */
  readonly value?: Value | undefined;
  readonly error?: unknown;
}

interface Schedule<Value> {
  /** If this changes, the old value is dropped. */
  readonly subject?: unknown;
  /** If this changes, the value is loaded again at once. */
  readonly version?: unknown;
  /** The pause before the next load. Without it, there is none. */
  readonly everyMs?: number | ((value: Value | undefined) => number);
}

/** Never has two loads under way, and does not repeat them while the tab is hidden. */
export function useLoaded<Value>(
  load: (options: { signal: AbortSignal }) => Promise<Value>,
  schedule: Schedule<Value> = {},
): Loaded<Value> {
  const { subject, version } = schedule;
  const [state, setState] = useState<Loaded<Value> & { subject: unknown }>({ subject });
  const latest = useRef({ load, schedule });
  latest.current = { load, schedule };
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let timer: number | undefined;
    let value = state.subject === subject ? state.value : undefined;
    const run = async (): Promise<void> => {
      let error: unknown;
      try {
        value = await latest.current.load({ signal });
      } catch (caught) {
        error = caught;
      }
      if (signal.aborted) return;
      setState({ subject, error, value });
      const { everyMs } = latest.current.schedule;
      if (everyMs !== undefined)
        timer = setTimeout(runWhenVisible, typeof everyMs === "number" ? everyMs : everyMs(value));
    };
    const runWhenVisible = (): void => {
      if (document.hidden)
        document.addEventListener("visibilitychange", runWhenVisible, { once: true, signal });
      else void run();
    };
    void run();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [subject, version]);
  return state.subject === subject ? state : {};
}
