// Tests the index of a batch's changed elements against a search through all of them, while operations are added and taken
// back.
import { SeededRandom, prefixEnd } from "../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../src/base/primitives/index";
import { Batch } from "../../../../../src/database/kv/batches/batch";
import { elementPrefix, versionBytes } from "../../../../../src/storage/engine/index";

const PREFIXES = ["k", "l"].map((key) => elementPrefix(0, key, versionBytes(1, 1)));

test.each([1, 2, 3])("a scan finds all changed elements in its range, and no others (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const batch = new Batch(1, 100);
  const subKey = (): ByteString => random.bytes(random.between(0, 3)).toString("latin1");
  let keys: ByteString[] = [];
  const everPut = new Set<ByteString>();
  for (let i = 0; i < 500; i++) {
    const mark = { length: batch.length, count: batch.operationCount, keys: [...keys] };
    for (let n = random.below(8); n > 0; n--) {
      const key = random.pick(PREFIXES) + subKey();
      if (random.chance(0.3)) batch.delete(key);
      else batch.put(key, "value");
      if (random.chance(0.1)) batch.put("\x10header row", "value");
      keys.push(key);
      everPut.add(key);
    }
    const prefix = random.pick(PREFIXES);
    const lower = prefix + subKey();
    const upper = random.chance(0.3) ? prefixEnd(prefix)! : prefix + subKey();
    const found = new Set<ByteString>();
    batch.changed.collect(lower, upper, prefix.length, found);
    const isInRange = (key: ByteString): boolean => key >= lower && key < upper;
    expect(keys.filter((key) => isInRange(key) && !found.has(key))).toEqual([]);
    expect([...found].filter((key) => !isInRange(key) || !everPut.has(key))).toEqual([]);
    if (random.chance(0.3)) {
      batch.truncate(mark.length, mark.count);
      ({ keys } = mark);
    }
  }
});
