// Tests group snapshots between native storages. native/test/group-snapshot-test.cc cuts the power at each step, and
// the differential test compares the rows with the in-memory twin.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../../../src/base/primitives/index";
import type { BasaltError } from "../../../../../src/base/primitives/index";
import type { SnapshotDescription } from "../../../../../src/storage/engine/group-snapshot";
import { rowsOf } from "../../../../support/rows-of";
import { exportGroup, nativeSide, sendSnapshot, verifySnapshot } from "../group-transfer";
import type { Side } from "../group-transfer";
import { put } from "../log-builder";
import { GROUP, NativeNode, TEST_ADDON, TemporaryDirectory } from "./native-node";

const directories: TemporaryDirectory[] = [];
const nodes: NativeNode[] = [];

function open(directory = new TemporaryDirectory()): NativeNode {
  directories.push(directory);
  const node = new NativeNode({
    directory: directory.path,
    nodeId: 1,
    addonPath: TEST_ADDON,
    snapshotFileBytes: 20_000,
  });
  nodes.push(node);
  return node;
}

afterEach(async () => {
  for (const node of nodes.splice(0)) await node.storage.close();
  for (const directory of directories.splice(0)) directory.remove();
});

/** A node with 50 rows of incompressible bytes. */
async function sender(): Promise<{ node: NativeNode; side: Side; description: SnapshotDescription }> {
  const node = open();
  const random = new SeededRandom(1);
  for (let row = 0; row < 50; row++) {
    const value = random.bytes(2000).toString("latin1");
    await node.write(put(`\x10row${row}`, value), put("\x40t", "new"));
  }
  const side = nativeSide(node.storage);
  return { node, side, description: await exportGroup(side, GROUP) };
}

const state = { configuration: Buffer.from("members"), hardState: { term: 3, vote: 1, commit: 50 } };

function restore({ storage, ask }: Side, id: number): Promise<BasaltError | undefined> {
  return ask((done) => storage.groupSnapshots.restore(id, state, done));
}

test("an export that gives way to clients ends, and has files of the same sizes", async () => {
  const node = open();
  const random = new SeededRandom(1);
  for (let row = 0; row < 30; row++)
    await node.write(put(`\x10row${row}`, random.bytes(100_000).toString("latin1")));
  const sizes = async (): Promise<number[]> =>
    (await exportGroup(nativeSide(node.storage), GROUP)).files.map(({ bytes }) => bytes);
  const unpaced = await sizes();
  node.storage.setPace(10);
  expect(await sizes()).toEqual(unpaced);
});

test("a transfer goes on after the receiver was closed, and the log goes on behind the snapshot", async () => {
  const source = await sender();
  const { id, files } = source.description;
  expect(files.length).toBeGreaterThan(3);
  const place = new TemporaryDirectory();
  const first = open(place);
  await first.write(put("\x10old", "o"));
  await sendSnapshot(source.side, nativeSide(first.storage), source.description, 3000, 20);
  await first.storage.close();

  const node = open(place);
  const side = nativeSide(node.storage);
  const received = await side.ask((done) => node.storage.groupSnapshots.receive(source.description, done));
  expect(received).toEqual(expect.arrayContaining([files[0]!.bytes, 0]));
  expect(await verifySnapshot(side, id)).toBe("SNAPSHOT_INCOMPLETE");
  await sendSnapshot(source.side, side, source.description, 3000);
  expect(await verifySnapshot(side, id)).toBeUndefined();
  expect(await restore(side, id)).toBeUndefined();

  expect(node.get("\x10old")).toBeNull();
  expect(node.get("\x10row7")).toBe(source.node.get("\x10row7"));
  expect(node.storage.readApplied(GROUP)).toEqual(source.node.storage.readApplied(GROUP));
  expect(node.storage.readLogState(GROUP)).toEqual({
    ...state,
    truncatedIndex: 50,
    truncatedTerm: 1,
    lastIndex: 50,
  });
  node.nextIndex = 51;
  node.term = 3;
  node.hlcMs += 1_000_000;
  await node.write(put("\x10old", "later"));
  expect(node.get("\x10old")).toBe("later");
});

test("the rows and log of other groups survive a restore and a removal", async () => {
  const source = await sender();
  const place = new TemporaryDirectory();
  const node = open(place);
  // The neighbours of the group in the order of keys. Their rows are not flushed.
  const { storage, batch } = node;
  for (const group of [GROUP - 1, GROUP + 1]) {
    batch.clear();
    batch.append(group, 1, 1, 0, node.payload(put("\x10a", `of ${group}`), put("\x40a", `of ${group}`)));
    const ticket = storage.submitLog(batch);
    await node.until(() => node.syncedTicket >= ticket);
    node.appliedIndex = 0;
    storage.submitApply(group, 1);
    await node.until(() => node.appliedIndex === 1);
  }
  const side = nativeSide(storage);
  const check = (): void => {
    for (const group of [GROUP - 1, GROUP + 1]) {
      expect(rowsOf(storage, group, ["\x10a"], "anywhere")).toEqual([`of ${group}`]);
      expect(storage.get(group, "\x40a", "anywhere")).toBe(`of ${group}`);
      expect(storage.readLogState(group).lastIndex).toBe(1);
    }
  };
  await sendSnapshot(source.side, side, source.description, 100_000);
  await verifySnapshot(side, source.description.id);
  await restore(side, source.description.id);
  check();
  await side.ask<void>((done) => storage.removeGroup(GROUP, done));
  check();
  expect(storage.groups()).toEqual([GROUP - 1, GROUP + 1]);
  expect(node.get("\x10row7")).toBeNull();
});

test("a snapshot that the node has passed is refused, and nothing changes", async () => {
  const source = await sender();
  const node = open();
  const side = nativeSide(node.storage);
  await sendSnapshot(source.side, side, source.description, 100_000);
  expect(await verifySnapshot(side, source.description.id)).toBeUndefined();
  for (let index = 1; index <= 50; index++) void node.append(node.payload(put("\x10row7", "newer")));
  await node.until(() => node.syncedTicket === 50);
  node.storage.submitApply(GROUP, 50);
  expect(await restore(side, source.description.id)).toMatchObject({
    code: "SNAPSHOT_OUTDATED",
    retryable: false,
  });
  await node.until(() => node.appliedIndex === 50);
  expect(node.get("\x10row7")).toBe("newer");
});

test("a released or abandoned snapshot is unknown", async () => {
  const source = await sender();
  const { id } = source.description;
  const node = open();
  const side = nativeSide(node.storage);
  await sendSnapshot(source.side, side, source.description, 100_000);
  await side.ask((done) => node.storage.groupSnapshots.abandon(GROUP, done));
  source.node.storage.groupSnapshots.release(id);
  const unknown = { code: "SNAPSHOT_UNKNOWN", retryable: true };
  const bytes = Buffer.from("x");
  await expect(
    side.ask((done) => node.storage.groupSnapshots.writeChunk(id, 0, 0, bytes, done)),
  ).resolves.toMatchObject(unknown);
  // Jobs start in order, but run in parallel.
  await source.side.ask<void>((done) => source.node.storage.releaseMemory(done));
  await expect(
    source.side.ask((done) => source.node.storage.groupSnapshots.readChunk(id, 0, 0, 10, done)),
  ).resolves.toMatchObject(unknown);
  expect(await verifySnapshot(side, id)).toBe("SNAPSHOT_UNKNOWN");
});

test("an export whose files have vanished fails, and the storage goes on", async () => {
  const { node, side, description } = await sender();
  rmSync(join(directories[0]!.path, "snapshots", "exported"), { recursive: true });
  const chunk = await side.ask((done) =>
    side.storage.groupSnapshots.readChunk(description.id, 0, 0, 100, done),
  );
  expect(chunk).toMatchObject({ code: "SNAPSHOT_FAILED" });
  await node.write(put("\x10later", "1"));
  expect((await exportGroup(side, GROUP)).applied.index).toBe(51);
});
