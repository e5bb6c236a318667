// A data directory gains and loses cores, and keeps its data through crashes.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { mkdirSync, cpSync, renameSync } from "node:fs";
import { nodeOfCore } from "../../../../../src/base/primitives/index";
import { readSample } from "../../../cluster/control/level/sample-data";
import { RedisClient } from "../../../../support/processes/redis-client";
import { BasaltProcess, REPOSITORY } from "../../../../support/processes/basalt-process";
import {
  CoreServers,
  basalt,
  coresOf,
  expectKeys,
  isReady,
  killWhole,
  send,
  until,
  writeKeys,
} from "../../../../support/processes/core-servers";

jest.setTimeout(240_000);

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
