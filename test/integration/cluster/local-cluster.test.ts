// `basalt cluster`, as a newcomer runs it.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { eventually } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { ENTRY, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

test("a local cluster ends with a clear message if one of its nodes cannot start", async () => {
  const directory = temporaryDirectory("local-cluster");
  const occupant = createServer().listen(await freePort(), "127.0.0.1");
  await new Promise((resolve) => void occupant.once("listening", resolve));
  // The ports of node 2 are 10 higher.
  const redisPort = (occupant.address() as AddressInfo).port - 10;
  const ports = [
    "--redis-port",
    redisPort,
    "--grpc-port",
    await freePort(),
    "--router-metrics-port",
    await freePort(),
  ];
  const words = [ENTRY, "cluster", "--nodes", 2, "--data-dir", directory.path, ...ports].map(String);
  const complaints = await new Promise<string>((resolve, reject) => {
    execFile(process.execPath, words, (error, _printed, text) => {
      if (error === null) reject(new Error("the cluster reports success"));
      else resolve(text);
    });
  });
  expect(complaints).toContain("another process listens there");
  expect(complaints).toMatch(/^Node 2 cannot start, so the other nodes stop, too\./m);
  occupant.close();
  directory.remove();
});

test("a node gets the options of V8, and its restart is shown with the command that the user has typed", async () => {
  const directory = temporaryDirectory("local-cluster");
  const ports = [
    "--redis-port",
    await freePort(),
    "--grpc-port",
    await freePort(),
    "--router-metrics-port",
    await freePort(),
  ];
  const words = [ENTRY, "cluster", "--nodes", 1, "--replicas", 1, "--data-dir", directory.path, ...ports].map(
    String,
  );
  const env = { ...process.env, BASALT_COMMAND: "my/basalt" };
  const cluster = spawn(join(REPOSITORY, "scripts", "node"), words, {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const closed = once(cluster, "close");
  let printed = "";
  cluster.stdout.setEncoding("utf8").on("data", (text: string) => {
    printed += text;
  });
  try {
    const children = `/proc/${cluster.pid}/task/${cluster.pid}/children`;
    const commandOf = (pid: string): string => readFileSync(`/proc/${pid}/cmdline`, "utf8");
    const node = await eventually(20_000, "no node runs", () => {
      const pid = readFileSync(children, "utf8").trim();
      return pid !== "" && commandOf(pid).includes("\0serve\0") ? pid : undefined;
    });
    expect(commandOf(node)).toContain("\0--replicas\x001\0");
    expect(commandOf(node)).toContain("--min-semi-space-size");
    process.kill(Number(node), "SIGKILL");
    await closed;
    expect(printed).toContain("Start it again with:\n  my/basalt serve --node-id 1 ");
  } finally {
    cluster.kill();
    await closed;
    directory.remove();
  }
});

test("a local cluster names the leader of each shard, and says how to connect", async () => {
  const directory = temporaryDirectory("local-cluster");
  const ports = [
    "--redis-port",
    await freePort(),
    "--grpc-port",
    await freePort(),
    "--router-metrics-port",
    await freePort(),
  ];
  const words = [ENTRY, "cluster", "--nodes", 1, "--shards", 2, "--data-dir", directory.path, ...ports];
  const cluster = spawn(process.execPath, words.map(String), { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(cluster, "close");
  let printed = "";
  cluster.stdout.setEncoding("utf8").on("data", (text: string) => {
    printed += text;
  });
  try {
    await eventually(30_000, "no leader is named", () => (printed.includes(" leads") ? true : undefined));
    expect(printed).toContain("Connect to any node");
    expect(printed.match(/^.* leads.*$/gm)).toEqual(["Node 1 leads shards 1, 2."]);
  } finally {
    cluster.kill();
    await closed;
    directory.remove();
  }
});
