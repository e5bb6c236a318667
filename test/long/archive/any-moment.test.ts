// Transfers over three shards and three protocols, with kills and a move; then FLUSHALL, the loss of all nodes, and restores of 20 moments.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../src/base/primitives/index";
import { eventually, pause } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { withCluster } from "../../support/cluster/process-cluster";
import { basalt, windowReaches } from "../../support/processes/archive-commands";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { CLOCK_MS, PROTOCOLS, Tellers, booksOf, faultsOf } from "./transfers";
import type { Transfer } from "./transfers";

const flags = ["--dynamodb-port", "0", "--kv-port", "0"];
const MOMENTS = 20;
const seed = Number(process.env["SEED"] ?? Date.now() % 1_000_000);
const random = new SeededRandom(seed);
const directory = temporaryDirectory("any-moment");
const archive = join(directory.path, "archive");
let transfers: readonly Transfer[];
let [beginMs, endMs] = [0, 0];

afterAll(() => directory.remove());

async function restored(name: string, moment: readonly string[], ...more: string[]): Promise<BasaltProcess> {
  const folder = join(directory.path, name);
  rmSync(folder, { recursive: true, force: true });
  expect(await basalt("restore", archive, ...moment, "--dir", folder)).toMatch(/^0 [^]*Restored [34] shards/);
  return BasaltProcess.start({ directory: folder, flags: [...flags, ...more] });
}

async function expectMoment(server: BasaltProcess, ms: number): Promise<void> {
  for (const protocol of PROTOCOLS) {
    const findings = faultsOf(await booksOf(server, protocol), transfers, protocol, ms);
    expect({ protocol, ms, ...findings }).toEqual({ protocol, ms, lost: [], early: [], sum: 0, wrong: [] });
  }
}

test(`the archive follows a cluster through kills and a move, until all nodes are deleted (SEED=${seed})`, async () => {
  await withCluster({ shards: 3, flags }, async (cluster) => {
    const tellers = new Tellers(cluster, random);
    await tellers.createTable();
    await cluster.administer("archive", "start", archive);
    await windowReaches(cluster.addressOf(1), Date.now());
    beginMs = Date.now();
    const working = tellers.run();
    const killOne = async (): Promise<void> => {
      await pause(random.between(2000, 4000));
      const node = random.chance(0.5) ? await cluster.leader() : random.pick(cluster.running);
      await cluster.kill(node);
      await pause(random.between(500, 3000));
      await cluster.start(node);
      await cluster.serves();
    };
    try {
      await killOne();
      await killOne();
      expect(await cluster.administer("shards", "add", "--move")).toContain("Shard 4 was added");
      await killOne();
      await killOne();
      await pause(2000);
    } finally {
      tellers.close();
      await working;
    }
    ({ transfers } = tellers);
    endMs = Date.now();
    await cluster.empty();
    expect((await windowReaches(cluster.addressOf(1), Date.now() + 1000)).windows).toHaveLength(1);
  });
  for (const protocol of PROTOCOLS) {
    const done = transfers.filter((each) => each.protocol === protocol && each.acknowledgedMs < Infinity);
    expect(done.length).toBeGreaterThan(100);
  }
  expect(await basalt("archive", "verify", archive)).toMatch(/^0 The archive is complete and intact/);
}, 300_000);

test("each moment has the right balances, all that was acknowledged, and nothing that was sent later", async () => {
  for (let count = 0; count < MOMENTS; count++) {
    // Half of the moments lie within a transfer.
    const ms =
      count % 2 === 0 ? random.between(beginMs, endMs) : random.pick(transfers).sentMs + random.below(8);
    const server = await restored("moment", ["--at", new Date(ms).toISOString()]);
    await expectMoment(server, ms).finally(() => server.kill());
  }
}, 600_000);

test("the moment before FLUSHALL has everything, and its node grows into a cluster", async () => {
  const [firstPort, secondPort] = [String(await freePort()), String(await freePort())];
  const address = `127.0.0.1:${firstPort}`;
  const servers = [
    await restored("first", ["--before", "FLUSHALL"], "--node-id", "1", "--cluster", `1=${address}`),
  ];
  try {
    const joining = ["--node-id", "2", "--join", address, "--grpc-port", secondPort];
    servers.push(
      await BasaltProcess.start({ directory: join(directory.path, "second"), flags: [...flags, ...joining] }),
    );
    await eventually(
      60_000,
      "the new node has no vote",
      async () =>
        /^2 .* (follower|leader|voter) /m.exec(await basalt("raft", "status", "--address", address)) ??
        undefined,
    );
    await expectMoment(servers[1]!, endMs + CLOCK_MS);
    const client = await RedisClient.connect(servers[1]!.redisPort);
    expect(await client.send("MSET", "a", "1", "b", "2", "c", "3")).toBe("OK");
    await client.close();
    expect(await basalt("raft", "check", "--address", address)).toMatch(/^0 [^]*All replicas are the same/);
  } finally {
    await Promise.all(servers.map((server) => server.kill()));
  }
}, 180_000);
