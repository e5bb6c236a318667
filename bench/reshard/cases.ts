// The measurements of `npm run bench:reshard`. Each starts a cluster of its own, and gives some rows of the report.
import { setTimeout as sleep } from "node:timers/promises";
import { SLOT_COUNT } from "../../src/base/index";
import { GapWriter } from "../cluster/gap-writer";
import type { LoadResult } from "../load/index";
import { median } from "../statistics";
import { Session, VALUE_BYTES } from "./session";
import type { JobRun, Place } from "./session";

export interface Row {
  readonly title: string;
  readonly value: number;
  readonly unit: "ms" | "×" | "MiB";
  /** If the aim is below the floor, less is better. */
  readonly floor: number;
  readonly aim?: number;
  readonly detail: string;
}

export interface Sizes {
  /** The data of the cases about speed. That with clients has half as much, and the largest move five times as much. */
  readonly bytes: number;
  /** The nodes of the case `growth`. One node alone is both source and target. */
  readonly growthNodes: number;
  /** Runs of the case `throughput`. */
  readonly repetitions: number;
}

const MIB = 1024 * 1024;
const GROWTH_CACHE_MIB = 128;
const CUTOVERS = 10;
/** A cutover lies within this time before the end of its job. So does a freeze that was given up before it. */
const CUTOVER_WINDOW_MS = 600;
const GAP_SAMPLE_MS = 20;
const SAMPLE_SECONDS = 1;
const ALL_SLOTS = { slots: [{ first: 0, last: SLOT_COUNT - 1 }], ordered: [] };

const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6).toLocaleString("en-US")} MB`;
const rateOf = (runs: readonly LoadResult[]): number =>
  (1e6 * runs.reduce((sum, run) => sum + run.operations, 0)) /
  runs.reduce((sum, run) => sum + run.elapsedUs, 0);

async function inSession<T>(
  place: Place,
  shards: number,
  bytes: number,
  measure: (session: Session) => Promise<T>,
  nodes?: number,
): Promise<T> {
  const session = await Session.start(place, shards, bytes, nodes);
  try {
    return await measure(session);
  } finally {
    await session.stop();
  }
}

/** All slots go back and forth, so every cutover concerns every writer. Waits during the copy come from the disk, and count apart. */
function cutover(place: Place): Promise<readonly Row[]> {
  return inSession(place, 2, 10 * MIB, async (session) => {
    const writers = session.ports.map((_, at) => new GapWriter(session.ports, at));
    const samples: { readonly atMs: number; readonly gapMs: number }[] = [];
    const sample = (): unknown =>
      samples.push({
        atMs: Date.now(),
        gapMs: Math.max(...writers.map((writer) => writer.takeLongestGap())),
      });
    const sampling = setInterval(sample, GAP_SAMPLE_MS);
    const longestSince = (sinceMs: number): number => {
      sample();
      return Math.max(...samples.filter(({ atMs }) => atMs >= sinceMs).map(({ gapMs }) => gapMs));
    };
    try {
      await session.run({ kind: "move", keys: ALL_SLOTS, shard: 1 });
      const beganMs = Date.now();
      await sleep(2000);
      const restingMs = longestSince(beganMs + 2 * GAP_SAMPLE_MS);
      const gaps: number[] = [];
      for (let at = 0; at < CUTOVERS; at++) {
        const { job } = await session.run({ kind: "move", keys: ALL_SLOTS, shard: 2 - (at % 2) });
        gaps.push(longestSince(job.endedMs - CUTOVER_WINDOW_MS));
      }
      const detail =
        `longest in the last ${CUTOVER_WINDOW_MS} ms of ${CUTOVERS} moves, with a writer on each node; median ${median(gaps).toFixed(0)} ms; ` +
        `${longestSince(beganMs).toFixed(0)} ms with the copying; ${restingMs.toFixed(0)} ms without a move`;
      return [
        {
          title: "longest wait of a writer at a cutover",
          value: Math.max(...gaps),
          unit: "ms",
          floor: 100,
          aim: 20,
          detail,
        },
      ];
    } finally {
      clearInterval(sampling);
      for (const writer of writers) writer.stop();
    }
  });
}

/** Both shards have keys before and after, so only the move makes a difference. */
function throughput(place: Place, { bytes }: Sizes): Promise<readonly Row[]> {
  return inSession(place, 2, bytes / 2, (session) =>
    session.withLoad("mixed", async (generator) => {
      await generator.closedLoop(5 * SAMPLE_SECONDS);
      const before = rateOf([await generator.closedLoop(8 * SAMPLE_SECONDS)]);
      const moving = { hasEnded: false };
      const keys = { slots: [{ first: 0, last: SLOT_COUNT / 4 - 1 }], ordered: [] };
      const job = session.run({ kind: "move", keys, shard: 2 }).finally(() => (moving.hasEnded = true));
      const samples: LoadResult[] = [];
      while (!moving.hasEnded) samples.push(await generator.closedLoop(SAMPLE_SECONDS));
      const { job: ended, seconds } = await job;
      // The last sample lies partly behind the move.
      const during = rateOf(samples.length > 1 ? samples.slice(0, -1) : samples);
      const after = rateOf([await generator.closedLoop(10)]);
      const detail = `${Math.round(during)} against ${Math.round(before)} GETs and SETs per second; ${megabytes(ended.movedBytes)} in ${seconds.toFixed(1)} s`;
      return [
        {
          title: "clients' throughput during a move at the default rate, against before",
          value: during / before,
          unit: "×",
          floor: 0.7,
          aim: 0.9,
          detail,
        },
        {
          title: "the same in the ten seconds after the move",
          value: after / before,
          unit: "×",
          floor: 0.8,
          aim: 1,
          detail: `${Math.round(after)} GETs and SETs per second`,
        },
      ];
    }),
  );
}

/** A run compares different moments of a noisy machine, so single runs differ by a factor of two. */
async function medianThroughput(place: Place, sizes: Sizes): Promise<readonly Row[]> {
  const runs: (readonly Row[])[] = [];
  while (runs.length < sizes.repetitions) runs.push(await throughput(place, sizes));
  return runs[0]!.map((_, at) => {
    const rows = runs.map((run) => run[at]!).sort((a, b) => a.value - b.value);
    const middle = rows[(rows.length - 1) >> 1]!;
    return {
      ...middle,
      detail: `${middle.detail}; the median of ${rows.map(({ value }) => value.toFixed(2)).join(", ")}`,
    };
  });
}

/** All keys of the only shard go to a new one. */
async function moveAll(session: Session): Promise<JobRun> {
  await session.addEmptyShard();
  return session.run({ kind: "move", keys: ALL_SLOTS, shard: 2, unlimited: true });
}

/** A snapshot is written once. A move is written once for each copy, and here all copies share one disk. */
async function snapshot(place: Place, { bytes }: Sizes, nodes: 1 | 3): Promise<readonly Row[]> {
  const measure = async (session: Session): Promise<readonly [number, JobRun]> => [
    await session.join(),
    await moveAll(session),
  ];
  const [joinSeconds, { seconds }] = await inSession(place, 1, bytes, measure, nodes);
  const copies = nodes === 1 ? "one copy" : "three copies";
  const title = `a move of ${megabytes(bytes)} with ${copies}, without throttle and clients, against a snapshot for a new member`;
  const detail = `${seconds.toFixed(1)} s against ${joinSeconds.toFixed(1)} s`;
  return [{ title, value: seconds / joinSeconds, unit: "×", floor: 3, aim: 1.5, detail }];
}

/** The block cache keeps the indexes of replaced tables until it is full. A large one would hide the memory of the move itself. */
async function growth(usual: Place, { bytes, growthNodes }: Sizes): Promise<readonly Row[]> {
  const place = { ...usual, flags: ["--cache-bytes", String(GROWTH_CACHE_MIB * MIB)] };
  const small = await inSession(place, 1, bytes / 2, moveAll, growthNodes);
  const large = await inSession(place, 1, 5 * bytes, moveAll, growthNodes);
  const memory = `${Math.round(small.growthBytes / MIB)} MiB while ${megabytes(bytes / 2)} move; nodes: ${growthNodes}; block cache: ${GROWTH_CACHE_MIB} MiB`;
  return [
    {
      title: `growth of a node's memory while ${megabytes(5 * bytes)} move`,
      value: large.growthBytes / MIB,
      unit: "MiB",
      floor: 256,
      aim: 128,
      detail: memory,
    },
    {
      title: "time of a move of ten times the data",
      value: large.seconds / small.seconds,
      unit: "×",
      floor: 12,
      detail: `${large.seconds.toFixed(1)} s against ${small.seconds.toFixed(1)} s`,
    },
  ];
}

function share(place: Place): Promise<readonly Row[]> {
  const keys = 100_000;
  return inSession(place, 3, keys * VALUE_BYTES, async (session) => {
    const moved = await session.keysIn((await session.run({ kind: "add", unlimited: true })).job);
    const title = "data that moves when a fourth shard joins three, against its fair share";
    return [
      {
        title,
        value: moved / (keys / 4),
        unit: "×",
        floor: 1.15,
        aim: 1,
        detail: `${moved} of ${keys} keys`,
      },
    ];
  });
}

export const CASES = {
  cutover,
  throughput: medianThroughput,
  snapshot: (place: Place, sizes: Sizes) => snapshot(place, sizes, 3),
  oneCopy: (place: Place, sizes: Sizes) => snapshot(place, sizes, 1),
  growth,
  share,
} as const;
