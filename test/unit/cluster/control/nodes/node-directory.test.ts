// Tests how the addresses of nodes are stored and followed.
import { NodeDirectory } from "../../../../../src/cluster/control/index";
import {
  NODE_ROW,
  NOT_STARTED,
  decodeNodeRow,
  nodeRowKey,
} from "../../../../../src/cluster/control/nodes/node-row";
import { dismissOthers, storedNodes } from "../../../../../src/cluster/control/nodes/node-directory";
import { Watcher } from "../../../../../src/database/kv/index";
import type { NodeRow } from "../../../../../src/cluster/control/index";
import { endlessLongWrites } from "../../../database/kv/endless-long-writes";
import { GROUP, KvNode } from "../../../database/kv/kv-node";

const ROW: NodeRow = {
  node: 3,
  incarnation: 258,
  address: "a:1",
  redisAddress: "",
  isRemoved: false,
  isLeaving: false,
  becomesVoter: true,
};

function hex(text: string): string {
  return Buffer.from(text, "latin1").toString("hex");
}

function directoryOf(node: KvNode, changed: (row: NodeRow) => void = () => undefined): NodeDirectory {
  const { storage, scheduler, evaluator } = node;
  const directory = new NodeDirectory({ storage, scheduler, evaluator, group: GROUP, changed });
  directory.start();
  return directory;
}

/** Lets a second pass. */
function wait(node: KvNode): void {
  for (let step = 0; step < 5; step++) {
    node.scheduler.pass(200);
    node.settle();
    node.loadAll();
  }
}

test("the row of a node has a fixed format, and damage is found", () => {
  expect(hex(nodeRowKey(3))).toBe("00050000000000000003");
  expect(hex(NODE_ROW.encode(ROW))).toBe("01020000000000000102" + "0003613a31" + "0000");
  expect(decodeNodeRow(nodeRowKey(3), NODE_ROW.encode(ROW))).toEqual(ROW);
  for (const damaged of ["", NODE_ROW.encode(ROW).slice(0, -1), `\x02${NODE_ROW.encode(ROW).slice(1)}`]) {
    expect(() => decodeNodeRow(nodeRowKey(3), damaged)).toThrow(/address of a node/);
  }
});

test("the leader writes down each new address once, and every node hears of it", () => {
  const node = new KvNode();
  const changes: NodeRow[] = [];
  const directory = directoryOf(node, (row) => changes.push(row));
  directory.tell(ROW);
  wait(node);
  expect(changes).toEqual([ROW]);
  expect(directory.nodes.get(3)).toEqual(ROW);

  const { appliedIndex } = node;
  wait(node);
  expect(node.appliedIndex).toBe(appliedIndex);

  const moved = { ...ROW, address: "b:2" };
  directory.tell(moved);
  wait(node);
  expect(changes).toEqual([ROW, moved]);
});

test("the address of a restarted node is known before its row is stored", () => {
  const node = new KvNode();
  const directory = directoryOf(node);
  directory.tell(ROW);
  wait(node);
  directory.tell({ ...ROW, address: "a:2" });
  expect([directory.nodes.get(3)?.address, directory.latestAddressOf(3)]).toEqual(["a:1", "a:2"]);
  expect(directoryOf(node).latestAddressOf(3)).toBe("a:1");
});

test("a directory that was stopped leaves the storage alone, also if rows were being read", () => {
  const node = new KvNode();
  const directory = directoryOf(node);
  directory.tell(ROW);
  wait(node);
  directory.tell({ ...ROW, address: "b:2" });
  node.scheduler.pass(200);
  node.settle();
  node.scheduler.pass(200);
  directory.stop();
  const readApplied = jest.spyOn(node.storage, "readApplied");
  const writeMetadata = jest.spyOn(node.storage, "writeMetadata");
  node.loadAll();
  node.scheduler.pass(1000);
  expect(readApplied).not.toHaveBeenCalled();
  expect(writeMetadata).not.toHaveBeenCalled();
});

test("a node that does not lead writes nothing", () => {
  const node = new KvNode();
  node.evaluator.leadership.following();
  const directory = directoryOf(node);
  directory.tell(ROW);
  wait(node);
  expect(directory.nodes.size).toBe(0);
});

test("a new leader does not bring back an old address", () => {
  const node = new KvNode();
  node.evaluator.leadership.following();
  const directory = directoryOf(node);
  directory.tell(ROW);
  wait(node);
  // Another leader has written a newer row.
  const replaced = { ...ROW, incarnation: 259 };
  node.evaluator.leadership.leading(++node.group.term);
  node.evaluator.beginLatest().put(nodeRowKey(3), NODE_ROW.encode(replaced));
  node.evaluator.finish();
  node.settle();
  wait(node);
  wait(node);
  expect(directory.nodes.get(3)).toEqual(replaced);
});

test("a restarted node writes down its new address, although the old one arrives later", () => {
  const node = new KvNode();
  node.evaluator.leadership.following();
  const directory = directoryOf(node);
  const own = { ...ROW, node: node.storage.nodeId, redisAddress: "new:1" };
  directory.tell(own);
  wait(node);
  // The log of the earlier process is applied only now.
  node.evaluator.leadership.leading(++node.group.term);
  node.evaluator.beginLatest().put(nodeRowKey(own.node), NODE_ROW.encode({ ...own, redisAddress: "old:1" }));
  node.evaluator.finish();
  node.settle();
  wait(node);
  wait(node);
  expect(directory.nodes.get(own.node)).toEqual(own);
});

test("a node that was added but never started can be removed and added again", () => {
  const node = new KvNode();
  const directory = directoryOf(node);
  const expected = { ...ROW, incarnation: NOT_STARTED };
  for (const row of [expected, { ...expected, isRemoved: true }, expected]) {
    directory.tell(row);
    wait(node);
    expect(directory.has(row)).toBe(true);
  }
});

test("a node that is leaving does not become a member again by repeating its address", () => {
  const node = new KvNode();
  const directory = directoryOf(node);
  directory.tell({ ...ROW, isLeaving: true });
  wait(node);
  directory.tell({ ...ROW, address: "b:2" });
  wait(node);
  expect(directory.nodes.get(3)).toEqual({ ...ROW, isLeaving: true });
  directory.tell({ ...ROW, isRemoved: true });
  wait(node);
  expect(directory.nodes.get(3)).toEqual({ ...ROW, isRemoved: true });
});

test("a removed node stays removed until it has a new directory", () => {
  const node = new KvNode();
  const directory = directoryOf(node);
  directory.tell({ ...ROW, isRemoved: true });
  wait(node);
  // It is still connected, and repeats its address.
  directory.tell(ROW);
  wait(node);
  expect(directory.nodes.get(3)?.isRemoved).toBe(true);
  directory.tell({ ...ROW, incarnation: 259 });
  wait(node);
  expect(directory.nodes.get(3)?.isRemoved).toBe(false);
});

test("after a restart, the addresses are known before anything is committed", () => {
  const node = new KvNode();
  directoryOf(node).tell(ROW);
  wait(node);
  expect(storedNodes(node.storage)).toEqual([ROW]);
  const changes: NodeRow[] = [];
  directoryOf(node, (row) => changes.push(row));
  expect(changes).toEqual([ROW]);
});

test("a client that watches a key does not take the row of a node for a change of the databases", () => {
  const { evaluator } = new KvNode();
  const watcher = new Watcher();
  evaluator.beginLatest();
  evaluator.watches.watch(watcher, { logical: 0, physical: 0, userKey: "k", seen: { expiryMs: 0 } });
  evaluator.finish();
  const session = evaluator.beginLatest();
  session.put(nodeRowKey(3), NODE_ROW.encode(ROW));
  expect(evaluator.finish()).toBeGreaterThan(0);
  expect(watcher.touched).toBe(false);
});

test("a cluster that begins anew dismisses all nodes but one", async () => {
  const node = new KvNode();
  const directory = directoryOf(node);
  directory.tell({ ...ROW, node: 1 });
  directory.tell(ROW);
  wait(node);
  directory.stop();
  const { storage, evaluator } = node;
  const done = dismissOthers({ storage, evaluator, group: GROUP }, 1);
  wait(node);
  await done;
  const expected = [
    { ...ROW, node: 1 },
    { ...ROW, isRemoved: true },
  ];
  expect(storedNodes(storage)).toEqual(expected);
  const later = directoryOf(node);
  wait(node);
  expect([...later.nodes.values()]).toEqual(expected);
});

test("an address is written down although one long write follows another", () => {
  const node = new KvNode();
  const directory = directoryOf(node);
  const nextWrite = endlessLongWrites(node.evaluator);
  directory.tell(ROW);
  for (let time = 0; time < 5; time++) {
    wait(node);
    nextWrite();
  }
  expect(node.evaluator.busy).toBe(true);
  expect(directory.nodes.get(3)).toEqual(ROW);
});

test("a restore fails if the dismissal of the other nodes is not committed, and keeps their addresses", async () => {
  const node = new KvNode();
  const { storage, evaluator } = node;
  evaluator.beginLatest().put(nodeRowKey(3), NODE_ROW.encode(ROW));
  evaluator.finish();
  directoryOf(node);
  wait(node);
  const dismissed = dismissOthers({ storage, evaluator, group: GROUP }, 1);
  node.loadAll();
  evaluator.leadership.following();
  await expect(dismissed).rejects.toThrow("The disk failed");
  expect(storedNodes(storage)).toEqual([ROW]);
});
