// The measurements of moves. Each starts a cluster of its own, and gives some rows of the report.
import { setTimeout as sleep } from "node:timers/promises";
import { SLOT_COUNT } from "../../src/base/primitives/index";
import { GapWriter } from "../cluster/gap-writer";
import { median, rateOf, thousands } from "../harness/index";
import type { Figure, Rig } from "../harness/index";
import type { LoadResult } from "../load/index";
import { Session, VALUE_BYTES } from "./session";
import type { JobRun } from "./session";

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

const megabytes = (bytes: number): string => `${thousands(bytes / 1e6)} MB`;

/** All slots go back and forth, so every cutover concerns every writer. Waits during the copy come from the disk, and count apart. */
function cutover(rig: Rig): Promise<Figure[]> {
  return Session.with(rig, { shards: 2, bytes: 10 * MIB }, async (session) => {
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
      const title = "longest wait of a writer at a cutover, ms";
      return [{ title, values: [Math.max(...gaps)], floor: 100, aim: 20, detail }];
    } finally {
      clearInterval(sampling);
      for (const writer of writers) writer.stop();
    }
  });
}

/** Both shards have keys before and after, so only the move makes a difference. */
async function underLoad(rig: Rig, session: Session) {
  const generator = await rig.generator(session.load());
  await generator.closedLoop(5 * SAMPLE_SECONDS);
  const before = rateOf(await generator.closedLoop(8 * SAMPLE_SECONDS));
  const ended = new AbortController();
  const keys = { slots: [{ first: 0, last: SLOT_COUNT / 4 - 1 }], ordered: [] };
  const samples: LoadResult[] = [];
  const sample = async (): Promise<void> => {
    while (!ended.signal.aborted) samples.push(await generator.closedLoop(SAMPLE_SECONDS));
  };
  const [{ job, seconds }] = await Promise.all([
    session.run({ kind: "move", keys, shard: 2 }).finally(() => ended.abort()),
    sample(),
  ]);
  // The last sample lies partly after the move.
  const during = rateOf(...(samples.length > 1 ? samples.slice(0, -1) : samples)) / before;
  return {
    before,
    during,
    after: rateOf(await generator.closedLoop(10)) / before,
    speed: job.movedBytes / 1e6 / seconds,
  };
}

/** A run compares different moments of a noisy machine, so single runs differ by a factor of two. */
async function throughput(rig: Rig, { bytes, repetitions }: Sizes): Promise<Figure[]> {
  const runs: Awaited<ReturnType<typeof underLoad>>[] = [];
  while (runs.length < repetitions)
    runs.push(await Session.with(rig, { shards: 2, bytes: bytes / 2 }, (session) => underLoad(rig, session)));
  const all = (name: keyof (typeof runs)[0]): number[] => runs.map((run) => run[name]);
  return [
    { title: "GETs and SETs per second before a move", values: all("before") },
    { title: "during a move at the default rate, ×", values: all("during"), floor: 0.7, aim: 0.9 },
    { title: "in the ten seconds after the move, ×", values: all("after"), floor: 0.8, aim: 1 },
    { title: "speed of that move, MB/s", values: all("speed") },
  ];
}

/** All keys of the only shard go to a new one. */
async function moveAll(session: Session): Promise<JobRun> {
  await session.addEmptyShard();
  return session.run({ kind: "move", keys: ALL_SLOTS, shard: 2, unlimited: true });
}

/** A snapshot is written once. A move is written once for each copy, and here all copies share one disk. */
async function snapshot(rig: Rig, { bytes }: Sizes, nodes: 1 | 3): Promise<Figure[]> {
  const measure = async (session: Session): Promise<readonly [number, JobRun]> => [
    await session.join(),
    await moveAll(session),
  ];
  const [joinSeconds, { seconds }] = await Session.with(rig, { shards: 1, bytes, nodes }, measure);
  const copies = nodes === 1 ? "one copy" : "three copies";
  const title = `a move of ${megabytes(bytes)} with ${copies}, without throttle and clients, against a snapshot for a new member, ×`;
  const detail = `${seconds.toFixed(1)} s against ${joinSeconds.toFixed(1)} s`;
  return [{ title, values: [seconds / joinSeconds], floor: 3, aim: 1.5, detail }];
}

/** The block cache keeps the indexes of replaced tables until it is full. A large one would hide the memory of the move itself. */
async function growth(rig: Rig, { bytes, growthNodes }: Sizes): Promise<Figure[]> {
  const layout = { shards: 1, nodes: growthNodes, flags: ["--cache-bytes", GROWTH_CACHE_MIB * MIB] };
  const small = await Session.with(rig, { ...layout, bytes: bytes / 2 }, moveAll);
  const large = await Session.with(rig, { ...layout, bytes: 5 * bytes }, moveAll);
  const memory = `${Math.round(small.growthBytes / MIB)} MiB while ${megabytes(bytes / 2)} move; nodes: ${growthNodes}; block cache: ${GROWTH_CACHE_MIB} MiB`;
  return [
    {
      title: `growth of a node's memory while ${megabytes(5 * bytes)} move, MiB`,
      values: [large.growthBytes / MIB],
      floor: 256,
      aim: 128,
      detail: memory,
    },
    {
      title: "time of a move of ten times the data, ×",
      values: [large.seconds / small.seconds],
      floor: 12,
      detail: `${large.seconds.toFixed(1)} s against ${small.seconds.toFixed(1)} s`,
    },
  ];
}

function share(rig: Rig): Promise<Figure[]> {
  const keys = 100_000;
  return Session.with(rig, { shards: 3, bytes: keys * VALUE_BYTES }, async (session) => {
    const moved = await session.keysIn((await session.run({ kind: "add", unlimited: true })).job);
    const title = "data that moves when a fourth shard joins three, against its fair share, ×";
    return [{ title, values: [moved / (keys / 4)], floor: 1.15, aim: 1, detail: `${moved} of ${keys} keys` }];
  });
}

export const CASES = {
  cutover,
  throughput,
  snapshot: (rig: Rig, sizes: Sizes) => snapshot(rig, sizes, 3),
  oneCopy: (rig: Rig, sizes: Sizes) => snapshot(rig, sizes, 1),
  growth,
  share,
} as const;
