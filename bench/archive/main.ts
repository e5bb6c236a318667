// `npm run bench:archive`: what continuous backup costs a node under a load of SETs, how far its window lags, and how fast and in how much
// memory a restore replays. Two nodes take turns with the same load, and one of them archives to a folder on the same disk.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { AdminClient } from "../../src/cli/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { GeneratorProcess } from "../load/index";
import type { LoadSpec } from "../load/index";
import { diskDirectory, directoryBytes, residentBytes, untilQuiet } from "../measure/index";
import { readEnvironment, replaceReport, thousands } from "../report/index";
import { ServerProcess, freePort, serverKinds } from "../servers/index";
import type { ServerKind } from "../servers/index";
import { median, spread } from "../statistics";
import { restoresOfQuietDay } from "./quiet-day";

/** This file is compiled to build/bench/archive/main.js. */
const ROOT = join(__dirname, "../../..");
const MIB = 2 ** 20;
const LOADS = [
  { pipeline: 1, valueBytes: 64, keys: 1e6 },
  { pipeline: 16, valueBytes: 64, keys: 1e6 },
  { pipeline: 1, valueBytes: 1024, keys: 1e8 },
] as const;

const help = {
  command: "npm run bench:archive",
  summary: "Measures the cost of continuous backup, the lag of its window, and restores. Writes a report.",
  options: {
    rounds: { placeholder: "N", meaning: "turns of each node with each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of a turn", fallback: "8" },
    dir: { placeholder: "DIR", meaning: "directory of the data and the archive, on a disk" },
    day: { meaning: "only restore a day of a lightly loaded shard from a slow S3 on loopback" },
    standby: { meaning: "only measure the lag of a standby through such an S3, and its promotion" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

interface Run {
  readonly children: Children;
  readonly directory: string;
  readonly rounds: number;
  readonly seconds: number;
}

function basalt(...words: readonly string[]): ReturnType<typeof execute> {
  return execute(serverKinds(ROOT).basalt.program, [join(ROOT, "build/src/cli/main.js"), ...words]);
}

const execute = (program: string, words: readonly string[]) => promisify(execFile)(program, words);

async function startNode({ children, directory }: Run, load: (typeof LOADS)[number]) {
  const [plain, grpcPort] = [serverKinds(ROOT).basalt, String(await freePort())];
  const kind: ServerKind = {
    ...plain,
    args: (port, dataDir) =>
      plain.args(port, dataDir).map((word, at, all) => (all[at - 1] === "--grpc-port" ? grpcPort : word)),
  };
  const server = await children.started(ServerProcess.start(kind, directory, children.environment));
  const spec: LoadSpec = {
    port: server.port,
    workload: "set",
    clients: 50,
    distribution: "uniform",
    seed: 1,
    ...load,
  };
  const generator = await children.started(GeneratorProcess.start(spec, children.environment));
  return { server, generator, address: `127.0.0.1:${grpcPort}`, rates: [] as number[] };
}

/** The highest value of `look` until the work ends. */
async function highestDuring(
  work: Promise<unknown>,
  everyMs: number,
  look: () => number | Promise<number>,
): Promise<number> {
  let highest = 0;
  const ended = work.then(() => true);
  while (!(await Promise.race([ended, sleep(everyMs, false)]))) highest = Math.max(highest, await look());
  return highest;
}

/** Returns a row of each table. */
async function measure(run: Run, load: (typeof LOADS)[number]): Promise<readonly [string, string]> {
  const { children, rounds, seconds } = run;
  const folder = mkdtempSync(join(run.directory, "basalt-bench-archive-"));
  const admin = new AdminClient({ secret: "", tls: undefined });
  try {
    const [plain, archiving] = [await startNode(run, load), await startNode(run, load)];
    const archive = join(folder, "archive");
    await basalt("archive", "start", archive, "--address", archiving.address);
    const lagMs = async (): Promise<number> =>
      (await admin.call(archiving.address, "archiveStatus", {}, 10_000)).lagMs;
    const ends: Date[] = [];
    let highestLagMs = 0;
    // The first round warms up.
    for (let round = 0; round <= rounds; round++) {
      for (const node of round % 2 === 0 ? [plain, archiving] : [archiving, plain]) {
        const turn = node.generator.closedLoop(seconds);
        highestLagMs = Math.max(highestLagMs, await highestDuring(turn, 500, lagMs));
        const { operations, elapsedUs } = await turn;
        if (round > 0) node.rates.push((operations / elapsedUs) * 1e6);
        if (node === archiving) ends.push(new Date());
        await untilQuiet(node.server.pid, node === archiving ? 1600 : 400, 20_000);
      }
    }
    await basalt("archive", "stop", "--address", archiving.address);
    await children.endAll();

    const restores: string[] = [];
    for (const turns of [Math.ceil(ends.length / 3), ends.length]) {
      const [begunMs, target] = [performance.now(), join(folder, `restored-${turns}`)];
      const restoring = basalt("restore", archive, "--at", ends[turns - 1]!.toISOString(), "--dir", target);
      const peak = await highestDuring(restoring, 20, () => residentBytes(restoring.child.pid!));
      const speed = (turns * seconds * 1000) / (performance.now() - begunMs);
      restores.push(
        `${thousands(directoryBytes(target) / MIB)} | ${speed.toFixed(1)} × | ${thousands(peak / MIB)}`,
      );
    }
    const ratio = spread(archiving.rates.map((rate, round) => rate / plain.rates[round]!));
    const ratios = `${ratio.median.toFixed(2)} (${ratio.lowest.toFixed(2)} to ${ratio.highest.toFixed(2)})`;
    const rates = [plain, archiving].map((node) => thousands(median(node.rates))).join(" | ");
    const name = `${load.valueBytes} B, pipeline ${load.pipeline}`;
    return [
      `| ${name} | ${rates} | ${ratios} | ${(highestLagMs / 1000).toFixed(1)} s |`,
      `| ${name} | ${restores.join(" | ")} |`,
    ];
  } finally {
    admin.close();
    await children.endAll();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function quietDay(directory: string): Promise<number> {
  const dummy = {
    AWS_ACCESS_KEY_ID: "dummy",
    AWS_SECRET_ACCESS_KEY: "dummy",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  Object.assign(process.env, dummy);
  const restore = (endpoint: string): Promise<unknown> => {
    const folder = mkdtempSync(join(directory, "basalt-bench-archive-"));
    const words = ["restore", "s3://bucket", "--s3-endpoint", endpoint, "--at", "latest", "--dir", folder];
    return basalt(...words).finally(() => rmSync(folder, { recursive: true, force: true }));
  };
  say(await restoresOfQuietDay(restore));
  return 0;
}

async function benchmark(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const [rounds, seconds] = [options.integer("rounds", 1, 100), options.integer("seconds", 1, 600)];
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  if (options.has("day")) return quietDay(data.path);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  if (options.has("standby")) {
    const { STANDBY_CASES, STANDBY_TABLE, measureStandby } = await import("./standby-lag.js");
    say(STANDBY_TABLE);
    for (const each of STANDBY_CASES) say(await measureStandby(children, data.path, seconds, each));
    return 0;
  }
  const rows: (readonly [string, string])[] = [];
  for (const load of LOADS) {
    rows.push(await measure({ children, directory: data.path, rounds, seconds }, load));
    say(rows.at(-1)!.join("\n"));
  }
  const { startedAt, commit, modified, processor, cores, node, dataFileSystem, command } = environment;
  const text = `# Continuous backup, ${startedAt.slice(0, 10)}

Two nodes take ${rounds} turns of ${seconds} s with SETs from 50 connections, after one that warms up. One archives to a folder on the disk of its data.

| load | SET/s without | with the archive | median ratio of the turns | highest lag of the window |
| --- | ---: | ---: | ---: | ---: |
${rows.map(([cost]) => cost).join("\n")}

Then a third of the turns is restored, and all of them. The speed is the time of these turns, divided by that of the whole command.

| load | a third: data, MiB | speed | peak memory, MiB | all: data, MiB | speed | peak memory, MiB |
| --- | ---: | ---: | ---: | ---: | ---: | ---: |
${rows.map(([, restores]) => restores).join("\n")}

${cores} × ${processor}, Node ${node}; data on ${dataFileSystem}; commit ${commit}${modified ? " with uncommitted changes" : ""}: \`${command}\`
`;
  if (!options.has("no-report"))
    say(`report: ${replaceReport(join(ROOT, "perf-reports"), environment, "archive", text)}`);
  return 0;
}

runProgram(help, benchmark);
