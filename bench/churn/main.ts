// Shows whether a node becomes slower or larger with age.
//
// A machine's own speed may drift, too. So a reference server takes a short, fixed load several times a minute. The node is suspended
// meanwhile, so that it neither disturbs the reference nor catches up with its background work.
import { rateOf, say, table, thousands } from "../harness/index";
import type { Cell, Completed, Load, OptionsOf, Report, Rig } from "../harness/index";
import { KEY_BYTES, SESSION_BYTES, SESSION_SECONDS } from "../load/index";
import type { GeneratorProcess } from "../load/index";
import { cpuBetween, directoryBytes, processUsage, totalUs } from "../measure/index";
import { asking } from "../servers/index";
import type { ServerKind, ServerProcess } from "../servers/index";

const SLICES = 6;
/** The reference runs for this part of each slice. */
const REFERENCE_SHARE = 0.05;
const HEAD = [
  "minute",
  "per second",
  "× first",
  "reference × first",
  "corrected × first",
  "CPU, µs",
  "× first",
  "bytes written to disk",
  "live MB",
  "directory, MB",
  "× live",
];

export const SUMMARY =
  "Overwrites pages, lets sessions expire and runs queues. Compares each minute with the first.";
export const OPTIONS = {
  minutes: { placeholder: "N", meaning: "duration", fallback: "30" },
  "minute-seconds": { placeholder: "N", meaning: "a shorter minute, for a trial", fallback: "60" },
  pages: { placeholder: "N", meaning: "number of pages", fallback: "230000" },
  "page-bytes": { placeholder: "N", meaning: "size of a page", fallback: "4096" },
} as const;

type Data = Required<Pick<Load, "workload" | "keys" | "valueBytes">>;

interface Side extends Data {
  readonly server: ServerProcess;
  readonly generator: GeneratorProcess;
}

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [minutes, seconds] = [
    options.integer("minutes", 1, 100_000),
    options.number("minute-seconds", 1, 60),
  ];
  const [keys, valueBytes] = [
    options.integer("pages", 1, 100_000_000),
    options.integer("page-bytes", 1, 2 ** 20),
  ];
  const peer = rig.kinds.redis.version() === undefined ? rig.basalt : rig.kinds.redis;
  report.add(`50 clients read and overwrote ${thousands(keys)} pages of ${valueBytes} B that compress to half, wrote sessions that live for ${SESSION_SECONDS} s, and ran three queues.
The reference shows the machine's own drift: SETs of 64 B on a second server (${peer.title}). "Corrected" is divided by it.
Live data is the keys and values of pages and sessions. The directory's size is the largest of the minute, which took ${seconds} s.`);
  const reference = await start(rig, peer, { workload: "set", keys: 1000, valueBytes: 64 }, 1);
  // Sessions must expire in the first minute as in all others.
  const warmUpSeconds = Math.min(seconds, SESSION_SECONDS);
  const node = await start(rig, rig.basalt, { workload: "churn", keys, valueBytes }, warmUpSeconds);
  const rows: Cell[][] = [];
  let first;
  try {
    for (let number = 1; number <= minutes; number++) {
      const minute = await measureMinute(node, reference, seconds);
      first ??= minute;
      const { speed, cost, liveBytes, largestBytes } = minute;
      const [gain, drift] = [speed / first.speed, minute.referenceSpeed / first.referenceSpeed];
      const sizes = [minute.writtenBytes, liveBytes / 1e6, largestBytes / 1e6, largestBytes / liveBytes];
      rows.push([number, speed, gain, drift, gain / drift, cost, cost / first.cost, ...sizes]);
      say(`minute ${number}: ${thousands(speed)}/s`);
    }
  } finally {
    report.add(table(HEAD, rows));
  }
}

async function start(rig: Rig, kind: ServerKind, data: Data, warmUpSeconds: number): Promise<Side> {
  const server = await rig.server(kind);
  const generator = await rig.generator({ ...data, port: server.port, compressible: true });
  await generator.preload(data.keys);
  await generator.closedLoop(warmUpSeconds);
  return { ...data, server, generator };
}

async function measureMinute(
  { server, generator, keys, valueBytes }: Side,
  reference: Side,
  seconds: number,
) {
  const [own, others]: [Completed[], Completed[]] = [[], []];
  const before = processUsage(server.pid);
  let largestBytes = 0;
  for (let slice = 0; slice < SLICES; slice++) {
    server.suspend();
    others.push(await reference.generator.closedLoop((seconds / SLICES) * REFERENCE_SHARE));
    server.resume();
    own.push(await generator.closedLoop((seconds / SLICES) * (1 - REFERENCE_SHARE)));
    largestBytes = Math.max(largestBytes, directoryBytes(server.dataDir));
  }
  const after = processUsage(server.pid);
  const sessions = Number(await asking(server.port, (node) => node.ask("DBSIZE"))) - keys;
  const requests = own.reduce((sum, { operations }) => sum + operations, 0);
  return {
    speed: rateOf(...own),
    referenceSpeed: rateOf(...others),
    cost: totalUs(cpuBetween(before, after)) / requests,
    writtenBytes: (after.writtenBytes - before.writtenBytes) / requests,
    liveBytes: keys * (KEY_BYTES + valueBytes) + sessions * (KEY_BYTES + SESSION_BYTES),
    largestBytes,
  };
}
