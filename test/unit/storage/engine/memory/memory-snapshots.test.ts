// Tests group snapshots and the removal of groups over the in-memory twin, above all the state after a crash at every
// step.
import { BasaltError, SeededRandom } from "../../../../../src/base/primitives/index";
import type { SnapshotDescription } from "../../../../../src/storage/engine/group-snapshot";
import { LogBatch } from "../../../../../src/storage/engine/log-batch";
import type { Storage } from "../../../../../src/storage/engine/types";
import { MemoryDisk } from "../../../../sim/storage/memory-disk";
import { MemoryStorage } from "../../../../sim/storage/memory-storage";
import { put } from "../log-builder";
import { GROUP, MemoryNode } from "./memory-node";

const RESTORED = { configuration: Buffer.from("members"), hardState: { term: 9, vote: 0, commit: 40 } };

/** Runs the storage until the call has called back, and returns the answer. */
function answer<T>(storage: MemoryStorage, call: (done: (value: T) => void) => void): T {
  const answers: T[] = [];
  call((value) => answers.push(value));
  storage.runAll();
  expect(answers).toHaveLength(1);
  return answers[0]!;
}

function ok<T>(value: T | BasaltError): T {
  if (value instanceof BasaltError) throw value;
  return value;
}

/** A node with 40 rows in group 1, and its snapshot. */
function sender(): { storage: MemoryStorage; description: SnapshotDescription } {
  const node = new MemoryNode(new MemoryDisk());
  for (let row = 0; row < 40; row++) node.write(put(`\x10new${row}`, "n".repeat(300)), put("\x40t", "new"));
  node.apply();
  const { storage } = node;
  const exported = answer<SnapshotDescription | BasaltError>(storage, (done) =>
    storage.groupSnapshots.export(GROUP, {}, done),
  );
  return { storage, description: ok(exported) };
}

/** Sends the missing parts in chunks of 1,500 bytes, at most `chunks` of them. */
function transfer(
  from: MemoryStorage,
  to: MemoryStorage,
  description: SnapshotDescription,
  chunks = Infinity,
): void {
  const received = ok(
    answer<readonly number[] | BasaltError>(to, (done) => to.groupSnapshots.receive(description, done)),
  );
  description.files.forEach(({ bytes }, file) => {
    for (let offset = received[file]!; offset < bytes && chunks > 0; chunks--) {
      const chunk = ok(
        answer<Uint8Array | BasaltError>(from, (done) =>
          from.groupSnapshots.readChunk(description.id, file, offset, 1500, done),
        ),
      );
      const failure = answer<BasaltError | undefined>(to, (done) =>
        to.groupSnapshots.writeChunk(description.id, file, offset, chunk, done),
      );
      expect(failure).toBeUndefined();
      offset += chunk.length;
    }
  });
}

function verify(storage: MemoryStorage, id: number): string | undefined {
  return answer<BasaltError | undefined>(storage, (done) => storage.groupSnapshots.verify(id, done))?.code;
}

/** A node whose group has other rows, a longer log than it has applied, and a neighbour group without flushed rows. */
function receiver(disk: MemoryDisk): MemoryNode {
  const node = new MemoryNode(disk);
  node.write(put("\x10old", "o"), put("\x40t", "old"));
  node.apply();
  node.storage.flush();
  node.storage.runAll();
  node.write(put("\x10uncommitted", "o"));
  return node;
}

function stateOf(storage: Storage): "old" | "new" {
  const applied = storage.readApplied(GROUP);
  const log = storage.readLogState(GROUP);
  const rows = storage.scan(GROUP, { lower: "\x10", upper: "\x11", maxRows: 100, maxBytes: 1e6 }, "anywhere");
  const tombstone = storage.get(GROUP, "\x40t", "anywhere");
  const { keys } = rows as { keys: string[] };
  if (applied.index === 40) {
    expect(applied.term).toBe(1);
    expect(log).toEqual({ ...RESTORED, truncatedIndex: 40, truncatedTerm: 1, lastIndex: 40 });
    expect(keys).toHaveLength(40);
    expect(tombstone).toBe("new");
    return "new";
  }
  expect(applied.index).toBe(1);
  expect(log).toMatchObject({ truncatedIndex: 0, configuration: undefined });
  expect(keys).toEqual(["\x10old"]);
  expect(tombstone).toBe("old");
  return "old";
}

test("a restored snapshot replaces rows, log and state, and the log goes on behind it", () => {
  const source = sender();
  expect(source.description.files.length).toBeGreaterThan(2);
  const { storage } = receiver(new MemoryDisk());
  transfer(source.storage, storage, source.description);
  expect(verify(storage, source.description.id)).toBeUndefined();
  const failure = answer<BasaltError | undefined>(storage, (done) =>
    storage.groupSnapshots.restore(source.description.id, RESTORED, done),
  );
  expect(failure).toBeUndefined();
  expect(stateOf(storage)).toBe("new");
  const batch = new LogBatch();
  batch.append(GROUP, 41, 9, 0, Buffer.alloc(0));
  storage.submitLog(batch);
  storage.runAll();
  storage.submitApply(GROUP, 41);
  storage.runAll();
  expect(storage.readApplied(GROUP).index).toBe(41);
});

test("a crash at any step of a restore leaves the old group or the new one", () => {
  const source = sender();
  const seen = new Set<string>();
  for (let seed = 1; seed <= 80; seed++) {
    const random = new SeededRandom(seed);
    const disk = new MemoryDisk();
    const { storage } = receiver(disk);
    transfer(source.storage, storage, source.description);
    verify(storage, source.description.id);
    storage.groupSnapshots.restore(source.description.id, RESTORED, () => undefined);
    for (let steps = random.below(8); steps > 0; steps--) {
      storage.stepLog();
      storage.syncLog();
      storage.stepLoad();
    }
    storage.crash(random);
    const again = new MemoryStorage(disk, { nodeId: 7, driver: { random } });
    seen.add(`${stateOf(again)} ${disk.received.size}`);
    expect(disk.changes.size).toBe(0);
  }
  expect([...seen].sort()).toEqual(["new 0", "old 1"]);
});

test("a transfer goes on after a crash of the receiver, and damage is found before anything is restored", () => {
  const source = sender();
  const { id } = source.description;
  let damaged = 0;
  for (let seed = 1; seed <= 50; seed++) {
    const random = new SeededRandom(seed);
    const disk = new MemoryDisk();
    const first = receiver(disk).storage;
    transfer(source.storage, first, source.description, random.below(12));
    expect(["SNAPSHOT_INCOMPLETE", undefined]).toContain(verify(first, id));
    first.crash(random);
    const again = new MemoryNode(disk).storage;
    transfer(source.storage, again, source.description);
    if (verify(again, id) === "SNAPSHOT_DAMAGED") {
      damaged++;
      transfer(source.storage, again, source.description);
      expect(verify(again, id)).toBeUndefined();
    }
    answer(again, (done) => again.groupSnapshots.restore(id, RESTORED, done));
    expect(stateOf(again)).toBe("new");
  }
  expect(damaged).toBeGreaterThan(5);
});

test("an old snapshot does not replace newer rows", () => {
  const source = sender();
  const node = receiver(new MemoryDisk());
  const { storage } = node;
  transfer(source.storage, storage, source.description);
  verify(storage, source.description.id);
  for (let row = 0; row < 40; row++) node.write(put("\x10old", "newer"));
  node.apply();
  const failure = answer<BasaltError | undefined>(storage, (done) =>
    storage.groupSnapshots.restore(source.description.id, RESTORED, done),
  );
  expect(failure?.code).toBe("SNAPSHOT_OUTDATED");
  expect(storage.get(GROUP, "\x10old", "anywhere")).toBe("newer");
  expect(storage.get(GROUP, "\x10new1", "anywhere")).toBe(null);
});

test("a removed group leaves nothing behind, also if the node crashes meanwhile", () => {
  const outcomes = new Set<boolean>();
  for (let seed = 1; seed <= 100; seed++) {
    const random = new SeededRandom(seed);
    const disk = new MemoryDisk();
    const { storage } = receiver(disk);
    storage.removeGroup(GROUP, () => undefined);
    for (let steps = random.below(8); steps > 0; steps--) {
      storage.stepLog();
      storage.stepLoad();
    }
    storage.crash(random);
    const again = new MemoryStorage(disk, { nodeId: 7, driver: { random } });
    const isGone = !again.groups().includes(GROUP);
    if (!isGone) expect(stateOf(again)).toBe("old");
    else expect(again.get(GROUP, "\x10old", "anywhere")).toBe(null);
    outcomes.add(isGone);
  }
  expect(outcomes.size).toBe(2);
});

test("a failing disk ends a transfer, but not the storage", () => {
  const source = sender();
  const disk = new MemoryDisk();
  const { storage } = receiver(disk);
  transfer(source.storage, storage, source.description, 1);
  disk.failing.add("snapshotFile");
  const { groupSnapshots } = storage;
  const { id } = source.description;
  const failure = answer<BasaltError | undefined>(storage, (done) =>
    groupSnapshots.writeChunk(id, 0, 1500, Buffer.from("x"), done),
  );
  expect(failure?.code).toBe("SNAPSHOT_FAILED");
  disk.failing.clear();
  transfer(source.storage, storage, source.description);
  expect(verify(storage, id)).toBeUndefined();
});

test("a checkpoint that is opened as a data directory gets a new incarnation once", () => {
  const disk = new MemoryDisk();
  const { storage } = receiver(disk);
  answer<BasaltError | undefined>(storage, (done) => storage.checkpoint("c", 1, done));
  const copy = disk.checkpoints.get("c")!;
  const open = (): number => {
    const random = new SeededRandom(2);
    const opened = new MemoryStorage(copy, { nodeId: 7, driver: { random } });
    opened.crash(random);
    return opened.incarnation;
  };
  const drawn = open();
  expect(drawn).not.toBe(storage.incarnation);
  expect(open()).toBe(drawn);
});
