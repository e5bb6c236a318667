// The manager over restarts: a node that is alone and later gets company, and the data of the first release.
import { join } from "node:path";
import type { ClusterNode, Job } from "../../../src/client/index";
import { eventually } from "../../support/cluster/deadlines";
import { ManagerClient } from "../../integration/protocols/http/manager/manager-client";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { freePorts } from "../../support/processes/free-ports";
import { RedisClient } from "../../support/processes/redis-client";
import { buildRelease } from "../../integration/cluster/control/level/released";

jest.setTimeout(300_000);
const directory = temporaryDirectory("manager-restarts");
const started: BasaltProcess[] = [];

async function start(name: string, flags: readonly string[], more = {}): Promise<BasaltProcess> {
  started.push(await BasaltProcess.start({ directory: join(directory.path, name), flags, ...more }));
  return started.at(-1)!;
}

afterEach(() => Promise.all(started.splice(0).map((node) => node.kill())));
afterAll(() => directory.remove());

test("a node that is alone keeps its tokens, jobs and read-only shards over a crash, and can be joined later", async () => {
  const flags = ["--manager-port", "0"];
  let node = await start("alone", flags);
  let admin = await ManagerClient.logIn(node.ports["manager"]!, "default", "");
  const { id } = await admin.ok<Job>("POST", "/reshard/split", {
    source_shard_id: "1",
    target_shards: [{}, {}, {}],
  });
  await node.kill();
  node = await start("alone", flags);
  await eventually(
    20_000,
    "the job does not go on by itself",
    () => node.output.includes("a resharding job has ended") || undefined,
  );
  admin = admin.at(node.ports["manager"]!);
  expect(await admin.ended(id)).toMatchObject({ status: "completed" });
  await admin.ok("PUT", "/shards/4/status", { status: "readonly" });
  await node.kill();

  const [first, second] = (await freePorts(2)).map(String) as [string, string];
  node = await start("alone", [...flags, "--grpc-port", first]);
  // The key is in the last quarter of the slots.
  expect(await (await RedisClient.connect(node.redisPort)).send("SET", "a", "1")).toMatchObject({
    message: expect.stringMatching(/^READONLY/) as string,
  });
  const joined = await start(
    "joined",
    [...flags, "--node-id", "2", "--grpc-port", second, "--join", `127.0.0.1:${first}`],
    { environment: { BASALT_MANAGER_METRICS_PORT: "off" } },
  );
  const nodes = await eventually(20_000, "the new node does not serve", async () => {
    const { status, body } = await admin.at(joined.ports["manager"]!).call<ClusterNode[]>("GET", "/nodes");
    return status === 200 && body.length === 2 ? body : undefined;
  });
  expect(nodes.map(({ address }) => address)).toEqual([`127.0.0.1:${first}`, `127.0.0.1:${second}`]);
  expect(await admin.at(node.ports["manager"]!).audit("action=node.join")).toMatchObject([
    { resource_id: "2" },
  ]);
});

test("in a cluster of the first release, the manager gives the old users roles", async () => {
  const release = await buildRelease(1);
  try {
    const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const members = addresses.map((address, at) => `${at + 1}=${address}`).join(",");
    const startAt = (at: number, flags: readonly string[], more = {}) =>
      start(`n${at}`, ["--node-id", `${at + 1}`, "--cluster", members, ...flags], more);
    const nodes = await Promise.all(addresses.map((_, at) => startAt(at, [], { entry: release.entry })));
    const setUser = (name: string) =>
      eventually(20_000, "there is no leader", async () => {
        const client = await RedisClient.connect(nodes[0]!.redisPort);
        return (await client.send("ACL", "SETUSER", name, "on", ">pw", "+get", "~*")) === "OK" || undefined;
      });
    await setUser("old");
    await Promise.all(nodes.map((node) => node.stop()));
    await Promise.all(
      addresses.map(async (_, at) => {
        nodes[at] = await startAt(at, ["--manager-port", "0"], {
          environment: { BASALT_MANAGER_METRICS_PORT: "" },
        });
        // The other nodes of this host may have its number for their own metrics.
        expect(nodes[at].output).toContain("The managerMetrics port stays closed");
      }),
    );
    await setUser("new");
    const admin = new ManagerClient(nodes[0]!.ports["manager"]!);
    await admin.ok("PUT", "/users/old", { roles: ["viewer"] });
    const old = await ManagerClient.logIn(nodes[1]!.ports["manager"]!, "old", "pw");
    expect(await old.shards()).toMatchObject([{ id: "1" }]);
    expect(await old.status("POST", "/v1/execute", { query: "GET a" })).toBe(200);
    expect(await admin.audit("action=user.set&success=true")).toHaveLength(1);
  } finally {
    await release.remove();
  }
});
