// Measures the cost of continuous backup under a load of SETs, how far its window lags, and how fast and in how much memory a restore
// replays. Two nodes take turns with the same load, and one of them archives to a folder on the same disk.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AdminClient } from "../../src/tools/admin-client/index";
import { against, inTurns, table, timed, usage } from "../harness/index";
import type { Cell, OptionsOf, Report, Rig, Sample } from "../harness/index";
import { directoryBytes, residentBytes, untilQuiet } from "../measure/index";
import { grpcAddressOf, withFreePorts } from "../servers/index";
import { restoresOfQuietDay } from "./quiet-day";

const MIB = 2 ** 20;
const LOADS = {
  "64 B": { pipeline: 1, valueBytes: 64, keys: 1e6 },
  "64 B, pipeline 16": { pipeline: 16, valueBytes: 64, keys: 1e6 },
  "1 KiB, new keys": { pipeline: 1, valueBytes: 1024, keys: 1e8 },
} as const;
const SIDES = ["without", "with the archive"] as const;
const DUMMY_AWS = {
  AWS_ACCESS_KEY_ID: "dummy",
  AWS_SECRET_ACCESS_KEY: "dummy",
  AWS_EC2_METADATA_DISABLED: "true",
};

export const SUMMARY = "Measures the cost of continuous backup, the lag of its window, and restores.";
export const OPTIONS = {
  rounds: { placeholder: "N", meaning: "turns of each node with each load", fallback: "5" },
  seconds: { placeholder: "N", meaning: "duration of a turn", fallback: "8" },
  day: { meaning: "only restore a day of a lightly loaded shard from a slow S3 on loopback" },
  standby: { meaning: "only measure the lag of a standby through such an S3, and its promotion" },
  keys: {
    placeholder: "N",
    meaning: "keys of the larger standby; the smaller one has a twentieth",
    fallback: "2000000",
  },
} as const;

/** The highest value of `poll` until the work ends. */
async function highestDuring(
  work: Promise<unknown>,
  everyMs: number,
  poll: () => number | Promise<number>,
): Promise<number> {
  let highest = 0;
  const ended = work.then(() => true);
  while (!(await Promise.race([ended, sleep(everyMs, false)]))) highest = Math.max(highest, await poll());
  return highest;
}

async function measure(rig: Rig, load: (typeof LOADS)[keyof typeof LOADS], rounds: number, seconds: number) {
  const start = async () => {
    const server = await rig.server(await withFreePorts(rig.basalt, ["grpc"]));
    return { server, generator: await rig.generator({ port: server.port, ...load }) };
  };
  const [plain, archiving] = [await start(), await start()];
  const [folder, address] = [rig.directory(), grpcAddressOf(archiving.server)];
  const archive = join(folder, "archive");
  await rig.command("archive", "start", archive, "--address", address);
  const admin = new AdminClient({ secret: "", tls: undefined });
  const lagMs = async (): Promise<number> => (await admin.call(address, "archiveStatus", {}, 10_000)).lagMs;
  const ends: Date[] = [];
  let highestLagMs = 0;
  const takeTurn = async (side: (typeof SIDES)[number]): Promise<Sample> => {
    const node = side === "without" ? plain : archiving;
    const turn = timed([node.server.pid], () => node.generator.closedLoop(seconds));
    highestLagMs = Math.max(highestLagMs, await highestDuring(turn, 500, lagMs));
    if (node === archiving) ends.push(new Date());
    await untilQuiet(node.server.pid, node === archiving ? 1600 : 400, 20_000);
    return turn;
  };
  // The first round warms up.
  const results = await inTurns(SIDES, 1, takeTurn)
    .then(() => inTurns(SIDES, rounds, takeTurn))
    .finally(() => admin.close());
  await rig.command("archive", "stop", "--address", address);
  await rig.endAll();

  const cells: Cell[] = [highestLagMs / 1000];
  for (const turns of [Math.ceil(ends.length / 3), ends.length]) {
    const [begunMs, target] = [performance.now(), join(folder, `restored-${turns}`)];
    const restoring = rig.command(
      "restore",
      archive,
      "--at",
      ends[turns - 1]!.toISOString(),
      "--dir",
      target,
    );
    const peak = await highestDuring(restoring, 20, () => residentBytes(restoring.child.pid!));
    const speed = (turns * seconds * 1000) / (performance.now() - begunMs);
    cells.push(directoryBytes(target) / MIB, speed, peak / MIB);
  }
  return { results, cells };
}

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [rounds, seconds] = [options.integer("rounds", 1, 100), options.integer("seconds", 1, 600)];
  const gives = (...names: (keyof typeof OPTIONS)[]): boolean => names.some((name) => options.has(name));
  if (gives("day") && gives("standby", "rounds", "seconds", "keys"))
    throw usage("--day has no further options.");
  if (gives("standby") && gives("rounds")) throw usage("--standby has one run, so it takes no --rounds.");
  if (gives("keys") && !gives("standby")) throw usage("--keys needs --standby.");
  if (options.has("day")) {
    for (const environment of [process.env, rig.environment]) Object.assign(environment, DUMMY_AWS);
    const restore = (endpoint: string): Promise<unknown> =>
      rig.command(
        "restore",
        "s3://bucket",
        "--s3-endpoint",
        endpoint,
        "--at",
        "latest",
        "--dir",
        rig.directory(),
      );
    report.name = "day";
    return report.add(await restoresOfQuietDay(restore));
  }
  if (options.has("standby")) {
    const { measureStandbys } = await import("./standby-lag.js");
    report.name = "standby";
    return measureStandbys(rig, report, seconds, options.integer("keys", 20, 1e8));
  }
  const all = new Map<string, readonly Sample[]>();
  const rows: Cell[][] = [];
  for (const [title, load] of Object.entries(LOADS)) {
    const { results, cells } = await measure(rig, load, rounds, seconds);
    for (const [side, samples] of results) all.set(`${title}: ${side}`, samples);
    rows.push([title, ...cells]);
  }
  report.add(
    `Two nodes took turns of ${seconds} s with SETs from 50 connections, after one that warmed up. One archived to a folder on the disk of its data.`,
  );
  report.compare(
    Object.keys(LOADS).map((title) =>
      against(`${title}: with the archive / without`, [`${title}: ${SIDES[1]}`, `${title}: ${SIDES[0]}`]),
    ),
    all,
  );
  report.add(
    "Then a third of the turns was restored, and all of them. The speed is the time of these turns, divided by that of the whole command.",
  );
  const restore = (part: string): string[] => [`${part}: data, MiB`, "speed, ×", "peak memory, MiB"];
  report.add(table(["load", "highest lag of the window, s", ...restore("a third"), ...restore("all")], rows));
}
