// Tests that a batch is logged without the operations that a later one makes useless, and has the same result.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { Batch } from "../../../../../src/database/kv/batches/batch";
import { latestOperations } from "../../../../../src/database/kv/batches/latest-operations";
import type { EncodedOperations } from "../../../../../src/database/kv/batches/latest-operations";
import { authorRow } from "../../../../../src/database/kv/key-events/key-changes";
import { OperationReader, OperationTag, PAYLOAD_HEADER_BYTES } from "../../../../../src/storage/engine/index";

/** The rows after the operations, which find the rows "k0" to "k9". */
function resultOf({ bytes, length, operationCount }: EncodedOperations): Map<string, string> {
  const rows = new Map(Array.from({ length: 10 }, (_, i) => [`k${i}`, "old"]));
  const reader = new OperationReader(bytes, PAYLOAD_HEADER_BYTES, length, operationCount);
  while (reader.next()) {
    const key = bytes.toString("latin1", reader.keyStart, reader.keyEnd);
    const value = bytes.toString("latin1", reader.valueStart, reader.valueEnd);
    if (reader.tag === OperationTag.put) rows.set(key, value);
    else if (reader.tag === OperationTag.delete) rows.delete(key);
    else for (const each of [...rows.keys()]) if (each >= key && each < value) rows.delete(each);
  }
  return new Map([...rows].sort());
}

test("random operations on few rows have the same result with fewer bytes", () => {
  const random = new SeededRandom(15);
  for (let round = 0; round < 200; round++) {
    const batch = new Batch(1, 1024);
    for (let count = random.between(16, 200); count > 0; count--) {
      const key = `k${random.below(12)}`;
      if (random.chance(0.8)) batch.put(key, "v".repeat(random.below(40)) + count);
      else if (random.chance(0.7)) batch.delete(key);
      else batch.deleteRange(key, `k${random.below(12)}`);
    }
    const latest = latestOperations(batch);
    expect(resultOf(latest)).toEqual(resultOf(batch));
    if (batch.operationCount > 100) expect(latest.length).toBeLessThan(batch.length / 2);
  }
});

test("a batch that changes each row once, or few rows at all, is logged as it is", () => {
  const batch = new Batch(1, 1024);
  for (let i = 0; i < 10; i++) batch.put("same", String(i));
  expect(latestOperations(batch)).toBe(batch);
  for (let i = 0; i < 1000; i++) batch.put(`key ${i}`, "value");
  expect(latestOperations(batch)).toBe(batch);
});

test("a batch whose keys only end alike is not copied", () => {
  const batch = new Batch(1, 1024);
  for (let i = 10; i < 50; i++) batch.put(`string ${i}, chunk 0`, "value");
  expect(latestOperations(batch)).toBe(batch);
});

test("a batch is logged as it is if it says who has made which changes, because that names operations by their position", () => {
  const batch = new Batch(1, 1024);
  for (let i = 0; i < 100; i++) batch.put("same", String(i));
  batch.put(...authorRow("client 7", 1));
  expect(latestOperations(batch)).toBe(batch);
});
