// Real nodes whose archive meets a directory that goes back, a copy that runs beside it, a wrong clock, and a folder that loses files or hangs.
// The tests wait most of the time, so they run at once. The simulator `archives` mixes these faults.
import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { ArchiveStatus } from "../../../../../src/cluster/control/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { archiveStatus, basalt, windowReaches } from "../../../../support/processes/archive-commands";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { freePorts } from "../../../../support/processes/free-ports";
import { RedisClient } from "../../../../support/processes/redis-client";

const directory = temporaryDirectory("archive-faults");
const servers: BasaltProcess[] = [];

afterAll(async () => {
  await Promise.all(servers.map((server) => server.kill()));
  directory.remove();
});

async function serve(path: string, clockErrorMs = 0) {
  const [port] = await freePorts(1);
  const [address, clock] = [`127.0.0.1:${port}`, `${path}.cjs`];
  writeFileSync(clock, `const now = Date.now; Date.now = () => now() + ${clockErrorMs};`);
  const flags = ["--grpc-port", String(port), "--memory", "64MiB"];
  const environment = { NODE_OPTIONS: `${process.env["NODE_OPTIONS"] ?? ""} --require ${clock}` };
  const server = await BasaltProcess.start({ directory: path, flags, environment, metricsPort: "0" });
  servers.push(server);
  return {
    server,
    run: (...words: string[]) => basalt(...words, "--address", address),
    archived: () => windowReaches(address, Date.now() + clockErrorMs + 1),
    until: (isSo: (status: ArchiveStatus) => boolean) =>
      eventually(60_000, `the status never has ${isSo.toString()}`, async () => {
        const status = await archiveStatus(address);
        return isSo(status) ? status : undefined;
      }),
    async send(...words: string[]) {
      const client = await RedisClient.connect(server.redisPort);
      return client.send(...words).finally(() => client.close());
    },
  };
}

/** A node with the key `first` in its archive. */
async function scene(name: string, ...flags: string[]) {
  const pathOf = (part: string) => join(directory.path, name, part);
  mkdirSync(pathOf(""));
  const node = await serve(pathOf("data"));
  expect(await node.run("archive", "start", pathOf("archive"), ...flags)).toMatch(/^0 /);
  await node.send("SET", "first", "1");
  await node.archived();
  let restores = 0;
  const keysAt = async (time: number | "latest") => {
    const path = pathOf(`restored-${++restores}`);
    expect(await basalt("restore", pathOf("archive"), "--at", String(time), "--dir", path)).toMatch(/^0 /);
    const restored = await serve(path);
    return ((await restored.send("KEYS", "*").finally(() => restored.server.kill())) as string[]).sort();
  };
  return { node, pathOf, keysAt };
}

const says = (pattern: RegExp) => (status: ArchiveStatus) =>
  status.isFailing && status.problems.some((problem) => pattern.test(problem));

test.concurrent("a copy waits while the original runs, and then begins a history of its own", async () => {
  const { node, pathOf, keysAt } = await scene("copy");
  await node.server.stop();
  cpSync(pathOf("data"), pathOf("copy"), { recursive: true });
  const original = await serve(pathOf("data"));
  await original.send("SET", "abandoned", "1");
  const abandonedMs = Date.now();
  await original.archived();

  const copy = await serve(pathOf("copy"));
  await copy.send("SET", "kept", "1");
  expect(await copy.run("archive", "status")).toMatch(/^1 [^]*another copy of the cluster is running/);
  expect((await original.archived()).isFailing).toBe(false);
  await original.server.stop();
  await copy.archived();
  await copy.until(says(/new history. Its log differs/));
  expect(await copy.run("archive", "verify")).toMatch(/^0 [^]*has gaps/);
  expect(await keysAt("latest")).toEqual(["first", "kept"]);
  expect(await keysAt(abandonedMs)).toEqual(["abandoned", "first"]);
});

test.concurrent("a start with a clock that is a month ahead takes no moment away", async () => {
  const { node, pathOf, keysAt } = await scene("clock", "--keep", "2m");
  await node.send("SET", "session", "1", "EX", "86400");
  const momentMs = Date.now();
  await node.archived();
  await node.server.stop();
  const ahead = await serve(pathOf("data"), 30 * 86_400_000);
  await ahead.archived();
  await ahead.server.stop();
  const right = await serve(pathOf("data"));
  await right.send("SET", "later", "1");
  await right.until(({ windows }) => Math.abs((windows.at(-1)?.toMs ?? 0) - Date.now()) < 10_000);
  await right.archived();
  expect(await keysAt(momentMs)).toEqual(["first", "session"]);
  expect(await keysAt("latest")).toContain("later");
});

test.concurrent("lost files show in the exit code, health, a metric and the log, and a new base follows", async () => {
  const { node, pathOf, keysAt } = await scene("lost", "--keep", "1m");
  for (const name of readdirSync(pathOf("archive")))
    rmSync(pathOf(`archive/${name}`), { recursive: true, force: true, maxRetries: 3 });
  await node.until(says(/lacks the file with the entries/));
  expect(await node.run("archive", "status")).toMatch(/^1 /);
  expect(await node.run("nodes", "health")).toContain("has lost files");
  const metrics = await fetch(`http://127.0.0.1:${node.server.ports["routerMetrics"]}/metrics`);
  expect(await metrics.text()).toMatch(/basalt_archive_problem\{cause="lost".*\} 1/);
  expect(node.server.output).toContain("the archive fails");
  await node.archived();
  expect(await node.run("archive", "verify")).toMatch(/^0 /);
  expect(await keysAt("latest")).toEqual(["first"]);
});

test.concurrent("verify tells the cluster of a damaged file, and the newest moments come back", async () => {
  const { node, pathOf, keysAt } = await scene("damaged");
  const folder = pathOf("archive/shard-1/segments");
  const path = join(folder, readdirSync(folder).sort()[0]!);
  writeFileSync(path, readFileSync(path).subarray(0, statSync(path).size - 1));
  expect(await node.run("archive", "verify")).toMatch(
    /^1 [^]*ends too early[^]*does without the damaged files/,
  );
  await node.until(says(/lacks the file/));
  await node.archived();
  expect(await node.run("archive", "verify")).toMatch(/^0 The window is complete and intact/);
  expect(await keysAt("latest")).toEqual(["first"]);
});

test.concurrent("while the folder is away, no older FLUSHALL is taken for the last, and stop says what is missing", async () => {
  const { node, pathOf } = await scene("away");
  await node.send("FLUSHALL");
  await node.archived();
  renameSync(pathOf("archive"), pathOf("away"));
  await node.send("FLUSHALL");
  const into = ["--keys", "*", "--into", `127.0.0.1:${node.server.redisPort}`];
  const refusal = await basalt("restore", pathOf("away"), "--before", "FLUSHALL", ...into);
  expect(refusal).toMatch(/^1 .*may lack a later one.*Nothing was changed/);
  expect(await node.send("DBSIZE")).toBe(0);
  expect(
    await basalt("restore", pathOf("away"), "--before", /--before (\w+)/.exec(refusal)![1]!, ...into),
  ).toMatch(/^0 /);
  expect(await node.send("KEYS", "*")).toEqual(["first"]);
  expect(await node.run("archive", "stop")).toMatch(
    /^1 [^]*Mount its folder[^]*have not reached the archive/,
  );
  expect(readdirSync(pathOf(""))).not.toContain("archive");
});

test.concurrent("a folder that hangs is named, and the node still ends", async () => {
  const { node, pathOf } = await scene("hang");
  // Opening a named pipe blocks, as a call to a lost NFS server does. A write that is under way may replace it.
  const window = pathOf("archive/window");
  await node.until((status) => {
    if (!statSync(window).isFIFO()) {
      execFileSync("mkfifo", [pathOf("pipe")]);
      renameSync(pathOf("pipe"), window);
    }
    return says(/window cannot be \w+: the store does not answer/)(status);
  });
  expect(await node.server.stop()).toEqual({ code: 0, signal: null });
});
