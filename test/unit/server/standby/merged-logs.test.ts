// Where a step ends in the logs of two shards.
import { ArchiveFiles, Segment } from "../../../../src/storage/archive-files/index";
import { chunkOf, encodeOperation } from "../../../../src/cluster/control/moves/chunk";
import { MergedLogs } from "../../../../src/server/standby/merged-logs";
import {
  MetaField,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  metaKey,
  putPayloadHeader,
} from "../../../../src/storage/engine/index";
import { MemoryObjects } from "../../../sim/storage/memory-objects";

type Batch = readonly [ms: number, field?: number];

/** For each step: its moment, and the last entry of each shard that has a share. Each batch counts as a little over 100 bytes. */
async function stepsOf(
  logs: readonly (readonly Batch[])[],
  stepBytes: number,
  maxStepBytes: number,
): Promise<string[]> {
  const files = new ArchiveFiles(new MemoryObjects(), "/a");
  for (const [at, batches] of logs.entries()) {
    const segment = new Segment({ history: 0, first: 1, previousMs: 0 });
    for (const [hlcMs, field = MetaField.settings] of batches) {
      const { operations, count } = chunkOf([encodeOperation(OperationTag.put, metaKey(field), "x")]);
      const payload = Buffer.concat([Buffer.alloc(PAYLOAD_HEADER_BYTES), operations]);
      const header = { flags: 0, term: 1, routeEpoch: 0, hlcMs, hlcCounter: at, fragment: 0 };
      putPayloadHeader(payload, 0, { ...header, operationCount: count });
      segment.add([{ index: segment.last + 1, term: 1, type: 0, payload }]);
    }
    await segment.write(files, at + 1);
  }
  const shards = Object.fromEntries(logs.map(({ length }, at) => [at + 1, { lastIndex: length }]));
  const span = { fromMs: 1, toMs: 100, shards };
  const source = { files, span, window: { cluster: "c", level: 6, spans: [span] } };
  const merged = new MergedLogs({ stepBytes, maxStepBytes, readersMs: 0 });
  merged.follow([1, 2], new Map());
  const steps: string[] = [];
  for (let reachedMs = 0; reachedMs < span.toMs;) {
    const { groups, momentMs } = await merged.step(source, span.toMs);
    steps.push([momentMs, ...Array.from(groups, ([group, { last }]) => `${group}:${last.index}`)].join(" "));
    reachedMs = momentMs;
  }
  return steps;
}

test("a step ends after a change of the catalog, because a new shard's log may come next", async () => {
  expect(await stepsOf([[[10], [20, MetaField.catalog], [40]], [[30]]], 10_000, 10_000)).toEqual([
    "19 1:2",
    "100 2:1 1:3",
  ]);
});

test("a full step takes the rest of its millisecond, as far as one write of the log allows", async () => {
  const logs: Batch[][] = [[[10], [20]], [[10]]];
  expect(await stepsOf(logs, 1, 10_000)).toEqual(["19 1:1 2:1", "100 1:2"]);
  expect(await stepsOf(logs, 1, 1)).toEqual(["9 1:1", "19 2:1", "100 1:2"]);
});
