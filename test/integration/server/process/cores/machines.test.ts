// In a cluster of servers with several cores, no server has two copies of a shard.
import { machineCount, machineOf, nodeOfCore } from "../../../../../src/base/primitives/index";
import type { BasaltProcess } from "../../../../support/processes/basalt-process";
import {
  CoreServers,
  basalt,
  expectKeys,
  killWhole,
  until,
  writeKeys,
} from "../../../../support/processes/core-servers";
import { freePorts } from "../../../../support/processes/free-ports";

interface Shard {
  readonly shard: number;
  readonly voters: readonly number[];
  readonly isChanging: boolean;
}

const servers = new CoreServers();
let first: BasaltProcess;
let second: BasaltProcess;
let shards: readonly Shard[] = [];
afterAll(() => servers.remove());

async function untilPlaced(count: number, machines: readonly number[]): Promise<void> {
  await until(`there are no ${count} shards on the machines ${machines.join()}`, async () => {
    const listed = await basalt(first, "replicas", "list", "--json");
    shards = listed.startsWith("{") ? (JSON.parse(listed) as { shards: Shard[] }).shards.slice(1) : [];
    for (const { voters } of shards) expect(machineCount(voters)).toBe(voters.length);
    return (
      shards.length === count &&
      shards.every(
        ({ voters, isChanging }) => !isChanging && voters.map(machineOf).sort().join() === machines.join(),
      )
    );
  });
}

test("two first members keep two copies, although they have four nodes", async () => {
  const members = (await freePorts(2)).map((port, at) => `${at + 1}=127.0.0.1:${port}`).join();
  const found = (id: number): Promise<BasaltProcess> =>
    servers.start(`n${id}`, 2, "--node-id", id, "--cluster", members, "--shards", 2);
  [first, second] = await Promise.all([found(1), found(2)]);
  await writeKeys(first);
  await untilPlaced(4, [1, 2]);
});

test("an administrator cannot give a server a second copy or vote", async () => {
  await basalt(first, "balancer", "off");
  await untilPlaced(4, [1, 2]);
  const { shard, voters } = shards[0]!;
  const from = voters.find((node) => machineOf(node) === 2)!;
  const to = voters.includes(1) ? nodeOfCore(1, 2) : 1;
  // A change of the balancer may still be under way.
  await until("the move is not refused for its reason", async () =>
    (await basalt(first, "replicas", "move", shard, from, to)).includes("another core of its server has one"),
  );
  expect(await basalt(first, "raft", "promote", nodeOfCore(1, 2))).toContain("a server has only one vote");
  expect(await basalt(first, "nodes", "drain", 2)).toContain("only 1 other node could hold them");
  await basalt(first, "balancer", "on");
});

test("a third server gets the third copies, so a whole server can be lost and removed", async () => {
  const [port] = await freePorts(1);
  const third = await servers.start(
    "n3",
    2,
    "--node-id",
    3,
    "--grpc-port",
    port!,
    "--join",
    `127.0.0.1:${first.ports["grpc"]}`,
  );
  await untilPlaced(6, [1, 2, 3]);
  await killWhole(second);
  await expectKeys(third);
  await until("a core of the server is still a member", async () => {
    await basalt(first, "raft", "remove", 2);
    return (
      (await basalt(first, "nodes", "list")).match(/^\d+(?= +127)/gm)?.join() ===
      [1, 3, nodeOfCore(1, 2), nodeOfCore(3, 2)].join()
    );
  });
  await untilPlaced(6, [1, 3]);
  await expectKeys(first);
});
