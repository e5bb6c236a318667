import { GroupReads } from "../../../../../src/protocols/redis/keyspace/group-reads";
import type {
  GroupReadsOptions,
  ReadingClient,
} from "../../../../../src/protocols/redis/keyspace/group-reads";

test.each([
  [2000, true],
  [60_000, false],
])("a read of a slot whose cutover takes %i ms succeeds: %s", (cutoverMs, succeeds) => {
  let nowMs = 0;
  const options = { clock: { monotonicMs: () => nowMs }, placement: { siteOf: () => ({ group: 1 }) } };
  const reads = new GroupReads(options as unknown as GroupReadsOptions);
  const group = { owned: { hasSlot: () => nowMs >= cutoverMs }, reader: { view: { release() {} } } };
  Object.assign(reads["pins"], {
    *pin() {
      yield "pause";
      return [group];
    },
  });
  const steps = reads.run({} as ReadingClient, function* () {}, [7]);
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) nowMs += 50;
  expect(step.value).toBe(succeeds);
});
