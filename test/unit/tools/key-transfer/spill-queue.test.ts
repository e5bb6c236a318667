// Tests that bytes leave the queue in the order in which they came, whether they waited in memory or in files.
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import os from "node:os";
import { join } from "node:path";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { keptIn } from "../../../../src/tools/key-transfer/dump-reading";
import { SpillQueue } from "../../../../src/tools/key-transfer/spill-queue";

// Imports of other tests use the shared folder at the same time.
const folder = mkdtempSync(join(os.tmpdir(), "basalt-spill-"));
jest.spyOn(os, "tmpdir").mockReturnValue(folder);
afterAll(() => {
  jest.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

test("bytes keep their order, and no file is left", () => {
  const random = new SeededRandom(5);
  const queue = new SpillQueue({ memoryBytes: 100, fileBytes: 50 });
  let [pushed, taken] = ["", ""];
  let mostFiles = 0;
  for (let step = 0; step < 500; step++) {
    const text = String(step).repeat(random.below(8));
    queue.push(Buffer.from(text));
    pushed += text;
    mostFiles = Math.max(mostFiles, readdirSync(folder).length);
    if (random.chance(0.3)) taken += queue.take()?.toString() ?? "";
    expect(queue.bytes).toBe(pushed.length - taken.length);
  }
  expect(mostFiles).toBe(1);
  for (let bytes = queue.take(); bytes !== undefined; bytes = queue.take()) taken += bytes.toString();
  expect(taken).toBe(pushed);
  queue.clear();
  expect(readdirSync(folder)).toEqual([]);
});

test("a reader that waits is woken by new bytes", async () => {
  const queue = new SpillQueue();
  const waiting = queue.wait();
  queue.push(Buffer.from("a"));
  await waiting;
  expect(queue.take()?.toString()).toBe("a");
});

test("a file that cannot be written fails the reader, and not the socket's handler that pushes", async () => {
  jest.spyOn(os, "tmpdir").mockReturnValueOnce(join(folder, "missing"));
  const queue = new SpillQueue({ memoryBytes: 1, fileBytes: 1 });
  for (const text of "abc") queue.push(Buffer.from(text));
  expect(() => queue.take()).toThrow(/ENOENT.*TMPDIR/);
  await expect(keptIn(queue, () => Promise.resolve(Buffer.from("d")))(0)).rejects.toThrow("TMPDIR");
  queue.clear();
  expect(queue.take()).toBeUndefined();
});
