// The level of a cluster: its formats, who may connect, and how `basalt upgrade finish` raises it.
import { BasaltError, Level, bytesOf } from "../../../../../src/base/primitives/index";
import { createLogger } from "../../../../../src/base/observability/index";
import { LEVELS, NodeLevel } from "../../../../../src/cluster/control/level/node-level";
import {
  FIRST_LEVEL_ROW,
  FirstLevel,
  noteFirstLevel,
} from "../../../../../src/cluster/control/level/first-level";
import { LEVEL_REPORT, LEVEL_ROW, PeerLevels } from "../../../../../src/cluster/control/level/peer-levels";
import { Upgrade } from "../../../../../src/cluster/control/level/upgrade";
import { RedisCluster } from "../../../protocols/redis/redis-cluster";

const SILENT = createLogger("silent");
const OLD = { highestLevel: 9, clusterLevel: 9 };
const NEW = { highestLevel: 10, clusterLevel: 9 };

/** Three nodes whose directories have level 9. Node 1 leads. */
function newCluster() {
  const cluster = new RedisCluster();
  const leader = cluster.lead(1);
  const deaf = new Set<number>();
  const membership = { nodes: [1, 2, 3], isSettled: true, addressOf: () => "" };
  const nodes = [1, 2, 3].map((self) => {
    const { storage } = cluster.node(self).host;
    const level = new NodeLevel(storage, SILENT);
    level.begin(9);
    level.isAlone = () => false;
    const tell = (message: Buffer): void => {
      for (const other of nodes)
        if (other.self !== self && !deaf.has(other.self)) other.peers.receive(message);
    };
    const peers: PeerLevels = new PeerLevels({ self, level, storage, tell });
    return { self, storage, level, peers };
  });
  const [first] = nodes;
  for (const node of [2, 3]) first!.peers.greeted(node, NEW);
  const { group, scheduler } = leader.host;
  const parts = { ...first!, group, scheduler, evaluator: leader.evaluator, membership };
  const upgrade = new Upgrade({ ...parts, isConnected: () => true });
  const finish = async () => {
    let answer: Awaited<ReturnType<Upgrade["finish"]>> | undefined;
    void upgrade.finish().then((value) => {
      answer = value;
    });
    while (answer === undefined) await Promise.resolve(cluster.pass(10));
    return "refusal" in answer ? answer.refusal.reason : answer.value.level;
  };
  const levels = () => nodes.map(({ level }) => `${level.current} of ${level.promised}`);
  return { cluster, nodes, first: first!, deaf, membership, finish, levels };
}

test("golden bytes", () => {
  expect(bytesOf(LEVELS.encode({ promised: 2, current: 1 })).toString("hex")).toBe("010000000200000001");
  expect(LEVELS.decode(LEVELS.encode({ promised: 2, current: 1 }))).toEqual({ promised: 2, current: 1 });
  expect(bytesOf(LEVEL_ROW.key + LEVEL_ROW.encode(2)).toString("hex")).toBe("000d" + "0100000002");
  expect(bytesOf(FIRST_LEVEL_ROW.key + FIRST_LEVEL_ROW.encode(5)).toString("hex")).toBe(
    "0034" + "0100000005",
  );
  const report = { node: 300, promised: 2, current: 1, wantsAnswers: true };
  expect(LEVEL_REPORT.toMessage(report).toString("hex")).toBe("0301000000000000012c0000000200000001");
  expect(LEVEL_REPORT.ofMessage(LEVEL_REPORT.toMessage(report))).toEqual(report);
  expect(() => LEVELS.decode("\x01\0\0")).toThrow(/cannot be decoded/);
  expect(() => LEVEL_ROW.decode("\x02\0\0\0\x02")).toThrow(/cannot be decoded/);
});

test("the leader logs the level from which it has migrated, unless an earlier upgrade has logged one", () => {
  const { cluster, nodes, first } = newCluster();
  for (const level of [4, 6]) {
    noteFirstLevel(first.storage, level);
    new FirstLevel(first.storage).share(cluster.node(1).evaluator);
    cluster.pass(1000);
    expect(nodes.map(({ storage }) => new FirstLevel(storage).value)).toEqual([4, 4, 4]);
  }
  expect(bytesOf(first.storage.readMetadata("first level")!).toString("hex")).toBe("0100000006");
});

test("finishing marks all directories and raises the level of all nodes", async () => {
  const { nodes, finish, levels } = newCluster();
  expect(nodes.map(({ level }) => level.use(Level.seriesDefaults))).toEqual([false, false, false]);
  expect(await finish()).toBe(10);
  expect(levels()).toEqual(["10 of 10", "10 of 10", "10 of 10"]);
  for (const { storage } of nodes) {
    expect(storage.readMetadata("format-version")).toBe("\0\0\0\x02");
    expect(new NodeLevel(storage, SILENT).current).toBe(10);
  }
});

test("nothing changes while a node runs an older release", async () => {
  const { first, finish, levels } = newCluster();
  expect(first.peers.greeted(3, OLD)).toBeUndefined();
  expect(await finish()).toMatch(/older release still runs on node 3/);
  expect(levels()).toEqual(["9 of 9", "9 of 9", "9 of 9"]);
});

test("the level stays while a node has not marked its directory, but no older node may join", async () => {
  const { first, deaf, finish, levels } = newCluster();
  deaf.add(3);
  expect(await finish()).toMatch(/No answer came from node 3/);
  expect(levels()).toEqual(["9 of 10", "9 of 10", "9 of 9"]);
  expect(first.peers.whyNotJoining(4, OLD)).toMatch(/too old/);
  expect(first.peers.whyNotJoining(4, NEW)).toBeUndefined();
  deaf.clear();
  expect(await finish()).toBe(10);
});

test("the level stays while a node is joining", async () => {
  const { membership, finish, levels } = newCluster();
  membership.isSettled = false;
  expect(await finish()).toMatch(/members are changing/);
  expect(levels()).toEqual(["9 of 10", "9 of 10", "9 of 10"]);
});

test("a node that has missed the last step finds the level in the row of group 1", async () => {
  const { cluster, nodes, first, deaf, finish, levels } = newCluster();
  first.level.promise(10);
  first.peers.report(true);
  deaf.add(3);
  expect(await finish()).toBe(10);
  cluster.pass(500);
  expect(levels()[2]).toBe("9 of 10");
  nodes[2]!.peers.refresh();
  expect(levels()[2]).toBe("10 of 10");
});

test("a hello brings the level, and nodes whose release cannot run it are refused", () => {
  const { first } = newCluster();
  expect(first.peers.greeted(2, { highestLevel: 11, clusterLevel: 11 })).toMatch(
    /Node 1 runs a release that is too old/,
  );
  expect(first.level.current).toBe(9);
  expect(first.peers.greeted(2, { highestLevel: 11, clusterLevel: 10 })).toBeUndefined();
  expect(first.level.current).toBe(10);
  expect(first.peers.greeted(3, OLD)).toMatch(/Node 3 runs a release that is too old/);
});

test("a node that is alone raises its level only for a row", () => {
  const { level, storage } = newCluster().first;
  level.isAlone = () => true;
  expect(level.current).toBe(9);
  expect([level.use(10), level.current]).toEqual([true, 10]);
  storage.writeMetadata("level", LEVELS.encode({ promised: 11, current: 2 }));
  expect(() => new NodeLevel(storage, SILENT)).toThrow(/has level 11, but this release can run level 10/);
});

test("a node whose disk has failed promises no level, and its message handlers do not throw", async () => {
  const { nodes, finish, levels } = newCluster();
  const { peers, storage } = nodes[2]!;
  jest.spyOn(storage, "writeMetadata").mockImplementation(() => {
    throw new BasaltError("STORAGE_FAILED", "The disk has failed.");
  });
  expect(peers.greeted(1, { highestLevel: 10, clusterLevel: 10 })).toBeUndefined();
  expect(await finish()).toEqual(expect.stringContaining("3"));
  expect(levels()).toEqual(["9 of 10", "9 of 10", "9 of 9"]);
});
