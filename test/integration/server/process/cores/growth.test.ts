// A data directory gains and loses cores, and keeps its data through crashes.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { mkdirSync, cpSync, renameSync, writeFileSync } from "node:fs";
import { nodeOfCore } from "../../../../../src/base/primitives/index";
import { readSample } from "../../../cluster/control/level/sample-data";
import { RedisClient } from "../../../../support/processes/redis-client";
import { BasaltProcess, REPOSITORY } from "../../../../support/processes/basalt-process";
import type { BasaltOptions } from "../../../../support/processes/basalt-process";
import {
  CoreServers,
  basalt,
  coresOf,
  expectKeys,
  hasEnded,
  isReady,
  killWhole,
  send,
  until,
  writeKeys,
} from "../../../../support/processes/core-servers";

const servers = new CoreServers();
afterAll(() => servers.remove());

async function untilSpread(server: BasaltProcess, cores: number): Promise<void> {
  await until("the cores have no equal shares", async () => {
    const masters = (await send(server, "CLUSTER", "NODES")).match(/connected [0-9].*/g) ?? [];
    const shares = masters.map((line) =>
      [...line.matchAll(/(\d+)-(\d+)/g)].reduce(
        (sum, [, first, last]) => sum + Number(last) - Number(first) + 1,
        0,
      ),
    );
    return shares.length === cores && shares.every((share) => Math.abs(share - 16384 / cores) < 5);
  });
}

test("one core grows into two, although the server is killed at each step", async () => {
  const lone = await servers.start("data", 1);
  await writeKeys(lone);
  await lone.stop();
  let log = "";
  for (const step of [
    "asking the cluster to add",
    "the cluster has added",
    "a shard was added",
    "keys have moved",
  ]) {
    let server!: BasaltProcess;
    const started = BasaltProcess.start({
      ...servers.options("data", 2),
      spawned: (each) => {
        server = each;
      },
    });
    // A kill can swallow the line of a later step.
    const isOver = started
      .then(() => untilSpread(server, 2))
      .then(
        () => {
          log += step;
        },
        () => undefined,
      );
    await until(`the log lacks "${step}"`, () => (log + server.output).includes(step)).finally(() =>
      killWhole(server),
    );
    await isOver;
    log += server.output;
  }
  const grown = await servers.start("data", 2);
  await untilSpread(grown, 2);
  await expectKeys(grown);
  expect(grown.ports["grpc"]).toBeUndefined();
  // Not even a core that runs no code stays behind.
  process.kill(coresOf(grown)[1]!.pid, "SIGSTOP");
  await killWhole(grown);
});

test("fewer cores are refused", async () => {
  await expect(servers.start("data", 1)).rejects.toThrow(
    /exited \(1\).*has the data of 2 cores. Start it with --cores 2, or with more/s,
  );
});

test("a copy of the directory grows to three cores, and gives one up again", async () => {
  cpSync(servers.pathOf("data"), servers.pathOf("copy"), { recursive: true });
  const three = await servers.start("copy", 3, "--grpc-port", 0);
  await untilSpread(three, 3);
  await basalt(three, "raft", "remove", nodeOfCore(1, 3));
  await until("the core stays", () => three.output.includes("a core was removed") && isReady(three));
  expect((await three.stop()).code).toBe(0);
  const two = await servers.start("copy", 2);
  await expectKeys(two);
  await two.stop();
});

test("a core that cannot start again ends the server with an error", async () => {
  const server = await servers.start("data", 2);
  renameSync(servers.pathOf("data/cores/2"), servers.pathOf("lost"));
  process.kill(coresOf(server)[1]!.pid, "SIGKILL");
  expect((await server.exited).code).toBe(70);
  await until("the server gives no reason", () => /Core 2: .*lost its folder/.test(server.output));
});

/** A new server whose second core runs this code first. */
function withFault(name: string, code: string): BasaltOptions {
  const file = servers.pathOf(`${name}.js`);
  writeFileSync(file, `if (process.argv[2] === "2") ${code};`);
  return {
    ...servers.options(name, 2),
    environment: { NODE_OPTIONS: `${process.env["NODE_OPTIONS"] ?? ""} --require ${file}` },
  };
}

test("an uncaught error in a core ends the server, and the log has its stack", async () => {
  const server = await BasaltProcess.start(
    withFault("uncaught", 'process.on("SIGUSR2", () => { throw new RangeError("planted"); })'),
  );
  process.kill(coresOf(server)[1]!.pid, "SIGUSR2");
  expect((await server.exited).code).toBe(70);
  await until("the server gives no reason", () => server.output.includes("Core 2: "));
  expect(server.output).toContain("Core 2: planted");
  expect(JSON.parse(/^.*"unexpected error".*$/m.exec(server.output)![0])).toMatchObject({
    core: 2,
    err: { type: "RangeError", stack: expect.stringContaining("uncaught.js") },
  });
});

test("a second core that ends during its start stops the first one, and the server does not start", async () => {
  const { code, output } = await BasaltProcess.startRefused(
    withFault("unstarted", 'process.on("message", () => process.exit(9))'),
  );
  expect([code, output]).toEqual([1, expect.stringContaining("Core 2: Its process has ended (code 9).")]);
  expect(hasEnded(Number(/"pid":(\d+).*a core has started/.exec(output)![1]))).toBe(true);
});

test("a directory of the first release grows", async () => {
  const [archive, directory] = [
    join(REPOSITORY, "test/vectors/released-directory.tar.gz"),
    servers.pathOf("released"),
  ];
  mkdirSync(directory);
  execFileSync("tar", ["-xzf", archive, "-C", directory]);
  const lone = await servers.start("released", 1);
  // The first PFCOUNT stores its result, which changes a digest.
  await send(lone, "PFCOUNT", "visitors");
  const before = await readSample(await RedisClient.connect(lone.redisPort));
  await lone.stop();
  const grown = await servers.start("released", 2);
  await until("no keys have moved", () => grown.output.includes("a resharding job has ended"));
  expect(await readSample(await RedisClient.connect(grown.redisPort))).toEqual(before);
});
