// Replica ids lie above 2^53, where only even numbers are exact.
import {
  ByteReader,
  MAX_REPLICA_ID,
  putU64,
  putVarint,
  replicaIdOf,
} from "../../../../src/base/primitives/index";

test.each([1, Number.MAX_SAFE_INTEGER, replicaIdOf(1, 1), MAX_REPLICA_ID])(
  "the id %d is read as it was written",
  (id) => {
    const bytes = Buffer.alloc(16);
    putU64(bytes, 0, id);
    expect(bytes.readBigUInt64BE()).toBe(BigInt(id));
    putVarint(bytes, 8, id);
    const reader = new ByteReader(bytes);
    expect([reader.replicaId(), reader.replicaIdVarint(), reader.failed]).toEqual([id, id, false]);
  },
);

test.each([
  ["replicaId", "0020000200000001"],
  ["replicaId", "0028000000000000"],
  ["replicaIdVarint", "8180808080808010"],
  ["replicaIdVarint", "8080808080808014"],
] as const)("%s refuses %s, which is odd or too high", (read, hex) => {
  const reader = new ByteReader(Buffer.from(hex, "hex"));
  expect([reader[read](), reader.failed]).toEqual([0, true]);
});
