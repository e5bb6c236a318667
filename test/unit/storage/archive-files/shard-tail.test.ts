// A standby's reader of one shard: whole batches, from a log that grows.
import { ArchiveFiles, Segment, ShardTail } from "../../../../src/storage/archive-files/index";
import type { LogPoint } from "../../../../src/storage/archive-files/index";
import { PAYLOAD_HEADER_BYTES, PayloadFlag, putPayloadHeader } from "../../../../src/storage/engine/index";
import { MemoryObjects } from "../../../sim/storage/memory-objects";

/** Entry N has the time 10 N. An election leaves an entry without a payload. */
type Entry = readonly [term: number, kind: "batch" | "fragment" | "last" | "election"];

const FLAGS = {
  batch: 0,
  fragment: PayloadFlag.fragment,
  last: PayloadFlag.fragment | PayloadFlag.lastFragment,
};
const BATCH: Entry = [1, "batch"];

class Log {
  readonly objects = new Map<string, Buffer>();
  private readonly files = new ArchiveFiles(new MemoryObjects(this.objects), "/a");
  private end = { lastIndex: 0, lastMs: 0 };

  async upload(...entries: readonly Entry[]): Promise<void> {
    const segment = new Segment({ history: 0, first: this.end.lastIndex + 1, previousMs: this.end.lastMs });
    for (const [term, kind] of entries) {
      const index = segment.last + 1;
      const payload = Buffer.alloc(kind === "election" ? 0 : PAYLOAD_HEADER_BYTES);
      const header = {
        term,
        routeEpoch: 0,
        hlcMs: 10 * index,
        hlcCounter: 0,
        operationCount: 0,
        fragment: 0,
      };
      if (kind !== "election") putPayloadHeader(payload, 0, { ...header, flags: FLAGS[kind] });
      segment.add([{ index, term, type: 0, payload }]);
    }
    await segment.write(this.files, 1);
    this.end = { lastIndex: segment.last, lastMs: segment.lastMs };
  }

  /** For each batch that has come since the last call: its last entry, and the number of its entries. */
  async read(tail: ShardTail): Promise<string[]> {
    const span = { fromMs: 1, toMs: 1000, shards: { 1: this.end } };
    const source = { files: this.files, span, window: { cluster: "c", level: 6, spans: [span] } };
    const batches: string[] = [];
    do {
      for (let batch = tail.take(); batch !== undefined; batch = tail.take()) {
        expect(batch.moment.ms).toBe(10 * batch.index);
        batches.push(`${batch.index}/${batch.payloads.length}`);
      }
    } while (await tail.load(source, 1000));
    return batches;
  }
}

const after = (point: LogPoint = { index: 0, ms: 0 }): ShardTail => new ShardTail(1, point);

test("each batch comes once, from the position on, also in the middle of a file", async () => {
  const [log, tail] = [new Log(), after({ index: 2, ms: 20 })];
  await log.upload(BATCH, BATCH, BATCH, [2, "election"]);
  expect(await log.read(tail)).toEqual(["3/1"]);
  expect(await log.read(tail)).toEqual([]);
  await log.upload([2, "batch"]);
  await log.upload([2, "batch"]);
  expect(await log.read(tail)).toEqual(["5/1", "6/1"]);
});

test("fragments wait for their last one, which may come with a later window", async () => {
  const [log, tail] = [new Log(), after()];
  await log.upload(BATCH, [1, "fragment"], [1, "fragment"]);
  expect(await log.read(tail)).toEqual(["1/1"]);
  await log.upload([1, "last"], BATCH);
  expect(await log.read(tail)).toEqual(["4/3", "5/1"]);
});

test.each<[string, Entry[], string[]]>([
  [
    "an election",
    [
      [2, "election"],
      [2, "batch"],
    ],
    ["3/1"],
  ],
  ["a batch", [[2, "batch"]], ["2/1"]],
  [
    "other fragments",
    [
      [2, "fragment"],
      [2, "last"],
    ],
    ["3/2"],
  ],
])(
  "a new term drops the fragments of an incomplete batch, if it begins with %s",
  async (_, entries, batches) => {
    const [log, tail] = [new Log(), after()];
    await log.upload([1, "fragment"]);
    expect(await log.read(tail)).toEqual([]);
    await log.upload(...entries);
    expect(await log.read(tail)).toEqual(batches);
  },
);

test("a log with another time at the position is refused", async () => {
  const log = new Log();
  await log.upload(BATCH, BATCH);
  await log.upload(BATCH);
  for (const index of [1, 2])
    await expect(log.read(after({ index, ms: 15 }))).rejects.toThrow(/continues another log/);
});

test("a missing file matters only after the position", async () => {
  const log = new Log();
  for (let files = 0; files < 3; files++) await log.upload(BATCH);
  log.objects.delete([...log.objects.keys()][1]!);
  expect(await log.read(after({ index: 2, ms: 20 }))).toEqual(["3/1"]);
  await expect(log.read(after({ index: 1, ms: 10 }))).rejects.toThrow(/entries 2 to 2/);
});

test("a tail whose files fail to close has given its batch, and ends quietly", async () => {
  const [log, tail] = [new Log(), after()];
  await log.upload(BATCH);
  const load = tail.load.bind(tail);
  jest.spyOn(tail, "load").mockImplementationOnce(load).mockResolvedValueOnce(false);
  expect(await log.read(tail)).toEqual(["1/1"]);
  const close = jest.spyOn(tail["pages"]!, "return").mockRejectedValue(new Error("the store is away"));
  tail.close();
  await new Promise(setImmediate);
  expect(close).toHaveBeenCalledTimes(1);
});
