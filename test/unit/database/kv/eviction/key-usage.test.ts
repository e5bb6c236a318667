// The times of keys on a node that is too busy to record every read.
import { KeyUsage } from "../../../../../src/database/kv/eviction/key-usage";

const NOW_MS = 1_700_000_000_000;

test("reads that are left out shorten idle times, and none is left out after the first question", () => {
  const usage = new KeyUsage();
  const recorded = (ms: number) =>
    Array.from({ length: 30_000 }, () => usage.records(ms)).filter(Boolean).length;
  usage.touch(7, NOW_MS, false);
  expect(recorded(NOW_MS + 5000)).toBe(20_000);
  expect(usage.idleMs(7, NOW_MS, NOW_MS + 8000, 0)).toBe(3000);
  expect(recorded(NOW_MS + 9000)).toBe(30_000);
  expect(usage.idleMs(7, NOW_MS, NOW_MS + 10_000, 0)).toBe(5000);
});
