// Measures the time from a write's reply until its entry can be read. A client polls the end of the stream meanwhile, and finds the entries
// afterwards. A consumer of all entries would share two cores with the server and the load, and measure its own backlog.
import { setTimeout as sleep } from "node:timers/promises";
import type { Redis } from "ioredis";

const PROBE = "probe:";
const WRITE_PAUSE_MS = 4;
const POLL_MS = 2;
/** The entries of the last writes get this long. */
const LAST_MS = 1000;
const PAGE = 1000;

function numberOf(id: string): number {
  return Number(id.split("-")[1]);
}

async function repeatUntil(
  ended: Promise<unknown>,
  pauseMs: number,
  act: () => Promise<void>,
): Promise<void> {
  const isOver = ended.then(() => true);
  while (!(await Promise.race([isOver, sleep(pauseMs, false)]))) await act();
}

/** The delays in milliseconds of the writes that it makes until `load` ends. */
export async function delaysDuring(
  client: Redis,
  stream: string,
  load: () => Promise<unknown>,
): Promise<number[]> {
  const reader = client.duplicate();
  const acknowledgedMs: number[] = [];
  const polls: { readonly last: number; readonly atMs: number }[] = [];
  const ended = load();
  await Promise.all([
    repeatUntil(ended, WRITE_PAUSE_MS, async () => {
      await client.set(PROBE + acknowledgedMs.length, "1");
      acknowledgedMs.push(performance.now());
    }),
    repeatUntil(
      ended.then(() => sleep(LAST_MS)),
      POLL_MS,
      async () => {
        const [entry] = await reader.xrevrange(stream, "+", "-", "COUNT", 1);
        if (entry !== undefined) polls.push({ last: numberOf(entry[0]), atMs: performance.now() });
      },
    ),
  ]).finally(() => reader.disconnect());
  const delays: number[] = [];
  for (let page = await client.xrange(stream, "-", "+", "COUNT", PAGE); page.length > 0;) {
    for (const [id, [, key]] of page) {
      if (!key!.startsWith(PROBE)) continue;
      const readMs = polls.find(({ last }) => last >= numberOf(id))?.atMs ?? Infinity;
      delays.push(readMs - acknowledgedMs[Number(key!.slice(PROBE.length))]!);
    }
    page = await client.xrange(stream, `(${page.at(-1)![0]}`, "+", "COUNT", PAGE);
  }
  if (delays.length !== acknowledgedMs.length) throw new Error("The stream lacks entries.");
  return delays;
}
