// The meeting before a migration, with nodes that are killed at any write.
import { createLogger } from "../../../../../src/base/observability/index";
import {
  BasaltError,
  HIGHEST_LEVEL,
  SeededRandom,
  nodeOfCore,
} from "../../../../../src/base/primitives/index";
import { FirstLevel } from "../../../../../src/cluster/control/level/first-level";
import { Migration } from "../../../../../src/cluster/control/level/migration";
import type { MigrationOptions } from "../../../../../src/cluster/control/level/migration";
import { NodeLevel } from "../../../../../src/cluster/control/level/node-level";
import { askAboutCluster } from "../../../../../src/cluster/control/level/old-releases";
import { storeNodes } from "../../../../../src/cluster/control/nodes/node-directory";
import { NEW_MEMBER, NOT_STARTED } from "../../../../../src/cluster/control/nodes/node-row";
import type { NodeRow } from "../../../../../src/cluster/control/nodes/node-row";
import type { Introduction } from "../../../../../src/cluster/peers/index";
import type { Storage } from "../../../../../src/storage/engine/index";
import { serverConfigWith } from "../../../../support/server-config";

const logger = createLogger("silent");
const IDS = [1, 2, 3];
const record = {
  clusterId: "ours",
  founders: new Map(IDS.map((id) => [id, id])),
  shards: 1,
  isFounded: true,
};
const scheduler = {
  after(_: number, run: () => void) {
    const handle = setImmediate(run);
    return () => clearImmediate(handle);
  },
} as MigrationOptions["scheduler"];
const rowOf = (node: number, more: Partial<NodeRow> = {}) => ({
  ...NEW_MEMBER,
  node,
  incarnation: node,
  address: `host${node}`,
  redisAddress: "",
  ...more,
});

async function rounds(count: number) {
  for (let left = count; left > 0; left--) await new Promise(setImmediate);
}

/** Three directories of the first release. */
function oldCluster(further: NodeRow[] = []) {
  const ports = new Map<string, (other: Introduction, purpose: "meet" | "join") => Introduction>();
  const introduce = async (address: string, purpose: "meet" | "join", question: Introduction) => {
    await rounds(1);
    if (!ports.has(address)) throw new BasaltError("NODE_UNREACHABLE", "It is down.");
    return ports.get(address)!(question, purpose);
  };
  const runs = (node: number, highestLevel: number, clusterLevel: number, clusterId = "ours") =>
    ports.set(`host${node}`, (question) => ({
      ...question,
      node,
      clusterId,
      isFounded: true,
      highestLevel,
      clusterLevel,
    }));
  const nodes = IDS.map((nodeId) => {
    const metadata = new Map<string, string>();
    const state = { writesLeft: Infinity, isStopping: false, address: `host${nodeId}` };
    const storage = {
      incarnation: nodeId,
      get: () => undefined,
      readMetadata: (name: string) => metadata.get(name),
      writeMetadata(name: string, value: string) {
        if (state.writesLeft-- === 0) throw new Error("killed");
        metadata.set(name, value);
      },
    } as unknown as Storage;
    storeNodes(storage, [...IDS.map((id) => rowOf(id)), ...further]);
    const config = serverConfigWith({ nodeId });
    const start = async () => {
      const level = new NodeLevel(storage, logger);
      await new Migration({
        config,
        storage,
        level,
        logger,
        scheduler,
        record: { ...record, incarnation: nodeId },
        clock: { monotonicMs: () => 0, wallMs: () => 0 },
        isStopping: () => state.isStopping,
        openMeetingPort(_, answer) {
          const { address } = state;
          ports.set(address, answer);
          return Promise.resolve({
            address,
            introduce,
            close: () => Promise.resolve(void ports.delete(address)),
          });
        },
      }).run();
      runs(nodeId, HIGHEST_LEVEL, level.current);
      return level.stored;
    };
    return Object.assign(state, { config, storage, start, written: () => [...metadata.keys()].slice(1) });
  });
  return { nodes, first: nodes[0]!, runs, introduce };
}

test("nodes that are killed at any write all reach the level, and remember their first one", async () => {
  let kills = 0;
  for (let seed = 1; seed <= 100; seed++) {
    const random = new SeededRandom(seed);
    const { nodes } = oldCluster();
    const levels = nodes.map(async (node) => {
      for (; ; kills++) {
        await rounds(random.below(10));
        node.writesLeft = random.below(5);
        const outcome = await node.start().catch(String);
        if (outcome !== "Error: killed") return [outcome, new FirstLevel(node.storage).value];
      }
    });
    expect(await Promise.all(levels)).toEqual(IDS.map(() => [HIGHEST_LEVEL, 1]));
  }
  expect(kills).toBeGreaterThan(100);
});

test("a majority changes nothing, takes no node of another cluster for a member, and lets nobody join", async () => {
  const { nodes, first, runs, introduce } = oldCluster();
  runs(3, HIGHEST_LEVEL, HIGHEST_LEVEL, "theirs");
  const ends = nodes.slice(0, 2).map((node) => node.start().catch(String));
  await rounds(50);
  const asker = { ...first, introduce, level: new NodeLevel(first.storage, logger) };
  await expect(askAboutCluster("host2", asker)).rejects.toThrow("waits for all members");
  for (const node of nodes) node.isStopping = true;
  for (const end of ends) expect(await end).toContain("Nothing was changed");
  expect(nodes.flatMap((node) => node.written())).toEqual([]);
});

test.each([
  [0, 0, /Node 2 runs an old release at cluster level 1.*stop all nodes.*dbb9d3d1/],
  [6, 6, /at cluster level 6/],
  [9, 4, /at cluster level 4.*basalt upgrade finish/],
  [HIGHEST_LEVEL + 1, HIGHEST_LEVEL + 1, /Node 1 runs a release that is too old/],
])(
  "beside a release of level %i in a cluster of level %i, a node refuses and changes nothing",
  async (highest, current, advice) => {
    const { first, runs } = oldCluster();
    runs(2, highest, current);
    await expect(first.start()).rejects.toThrow(advice);
    expect(first.written()).toEqual([]);
  },
);

test("a node that has missed the end of an upgrade takes the level of the others, and no higher one", async () => {
  const { first, runs } = oldCluster();
  runs(2, 9, 9);
  expect(await first.start()).toBe(9);
});

test("a node follows a member that has joined while it was down", async () => {
  const { first, runs, introduce } = oldCluster();
  runs(4, HIGHEST_LEVEL, HIGHEST_LEVEL);
  const starting = first.start();
  await introduce("host1", "meet", { clusterId: "ours", nodes: [rowOf(4)] } as unknown as Introduction);
  expect(await starting).toBe(HIGHEST_LEVEL);
});

test("nobody waits for further cores, for nodes that have left or never started, or at an outdated address", async () => {
  const { nodes } = oldCluster([
    rowOf(4, { isRemoved: true }),
    rowOf(5, { isLeaving: true }),
    rowOf(6, { incarnation: NOT_STARTED }),
    rowOf(nodeOfCore(2, 2)),
  ]);
  nodes[1]!.address = "new2";
  nodes[2]!.address = "new3";
  expect(await Promise.all(nodes.map((node) => node.start()))).toEqual(IDS.map(() => HIGHEST_LEVEL));
});

test("a flipped bit in the level's format stops the start, and nothing is migrated", async () => {
  const { first } = oldCluster();
  const damaged = "\x03\0\0\0\x05\0\0\0\x05";
  first.storage.writeMetadata("level", damaged);
  await expect(first.start()).rejects.toMatchObject({ code: "CORRUPT_METADATA" });
  expect([first.written(), first.storage.readMetadata("level")]).toEqual([["level"], damaged]);
});
