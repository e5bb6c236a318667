// Tests how the memory budget is divided between caches and write buffers.
import {
  defaultMemory,
  inFlightShare,
  memoryShares,
} from "../../../../src/server/process/memory/memory-budget";

const MIB = 2 ** 20;
const NONE = {
  memory: undefined,
  writeBufferBytes: undefined,
  hotRowsBytes: undefined,
  cacheBytes: undefined,
};

test("write buffers get a small part of the memory, hot rows and block cache each half of the rest", () => {
  expect(memoryShares({ ...NONE, memory: 1024 * MIB })).toEqual({
    writeBufferBytes: 32 * MIB,
    hotRowsBytes: 464 * MIB,
    cacheBytes: 464 * MIB,
  });
});

test.each([64, 100, 1000, 4096, 100_000, 1_000_000])(
  "the parts of %i MiB add up to the whole",
  (mebibytes) => {
    const { writeBufferBytes, hotRowsBytes, cacheBytes } = memoryShares({ ...NONE, memory: mebibytes * MIB });
    expect(3 * writeBufferBytes + hotRowsBytes + cacheBytes).toBe(mebibytes * MIB);
    expect(Math.min(writeBufferBytes, hotRowsBytes, cacheBytes)).toBeGreaterThanOrEqual(MIB);
  },
);

test.each([
  [128, undefined, 8],
  [4096, undefined, 32],
  [128, 64 * MIB, 64],
])(
  "with %i MiB and the option %s, %i MiB of writes may be in flight",
  (memory, maxInFlightBytes, expected) => {
    expect(inFlightShare({ memory: memory * MIB, maxInFlightBytes })).toBe(expected * MIB);
  },
);

test("by default, the nodes of a machine share half of its memory", () => {
  expect(defaultMemory(1, 8192 * MIB)).toBe(4096 * MIB);
  expect(defaultMemory(4, 8192 * MIB)).toBe(1024 * MIB);
  expect(memoryShares(NONE, 2048 * MIB)).toEqual(memoryShares({ ...NONE, memory: 1024 * MIB }));
  expect(defaultMemory()).toBeGreaterThan(0);
});

test("an option for one cache changes only that one", () => {
  const shares = memoryShares({ ...NONE, memory: 1024 * MIB });
  expect(memoryShares({ ...NONE, memory: 1024 * MIB, hotRowsBytes: 0 })).toEqual({
    ...shares,
    hotRowsBytes: 0,
  });
});
