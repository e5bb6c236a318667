// Which files make up a shard's log, which moments a missing file takes away, and which files are joined and deleted.
import {
  ArchiveFiles,
  Segment,
  audit,
  deleteAll,
  join,
  joinableRuns,
  needlessFiles,
  timesOf,
  verify,
  writeWindow,
} from "../../../../src/storage/archive-files/index";
import type { ArchiveWindow } from "../../../../src/storage/archive-files/index";
import { ChainReader } from "../../../../src/storage/archive-files/chain-reader";
import { fileName } from "../../../../src/storage/archive-files/file-names";
import {
  PAYLOAD_HEADER_BYTES,
  putPayloadHeader,
  readPayloadHeader,
} from "../../../../src/storage/engine/index";
import { MemoryObjects } from "../../../sim/storage/memory-objects";
import { writeUnlinked } from "./old-segments";

/** Entry N has the time 10 N + `shift`. Without `previousMs`, the file is one of cluster level 5. */
type Piece = readonly [first: number, last: number, previousMs?: number, shift?: number];

const WINDOW = {
  cluster: "c",
  level: 6,
  spans: [{ fromMs: 50, toMs: 400, shards: { 1: { lastIndex: 40, lastMs: 400 } } }],
};

async function archiveOf(
  pieces: readonly Piece[],
  bases: readonly number[] = [],
  arrives?: () => Promise<void>,
) {
  const objects = new Map<string, Buffer>();
  const writer = new ArchiveFiles(new MemoryObjects(objects), "s3://b/p");
  await writeWindow(writer, WINDOW, undefined);
  for (const [first, last, previousMs, shift = 0] of pieces) {
    const segment = new Segment({ history: 0, first, previousMs: previousMs ?? 0 });
    for (let index = first; index <= last; index++) {
      const payload = Buffer.alloc(PAYLOAD_HEADER_BYTES);
      const header = { flags: 0, term: 1, routeEpoch: 0, hlcCounter: 0, operationCount: 0, fragment: 0 };
      putPayloadHeader(payload, 0, { ...header, hlcMs: 10 * index + shift });
      segment.add([{ index, term: 1, type: 0, payload }]);
    }
    await (previousMs === undefined ? writeUnlinked(segment, writer) : segment.write(writer, 1));
  }
  for (const last of bases)
    await writer.write(
      fileName(1, "bases", { history: 0, first: 1, last, lastMs: 10 * last }),
      [Buffer.of(1)],
      1,
    );
  return { objects, files: new ArchiveFiles(new MemoryObjects(objects, arrives), "s3://b/p") };
}

const linked = (...ends: number[]): Piece[] =>
  ends.map((last, at) => [(ends[at - 1] ?? 0) + 1, last, 10 * (ends[at - 1] ?? 0)]);
const upTo = (last: number) => Array.from({ length: last }, (_, at) => at + 1);
const problemsOf = async (files: ArchiveFiles) => (await verify(files, () => undefined)).problems;
const namesOf = (objects: Map<string, Buffer>) =>
  [...objects.keys()]
    .map((name) => name.replace(/shard-1\/|0{14}/g, "").replace(/^(\w+\/\d+-\d+)[-\d]*/, "$1"))
    .sort();

async function timesUpTo(files: ArchiveFiles, ms: number, opened = (): Promise<void> => Promise.resolve()) {
  const reader = await ChainReader.open(
    { files, window: WINDOW, span: WINDOW.spans[0]!, moment: { ms, counter: 0 } },
    1,
  );
  await opened();
  const times = [];
  for await (const page of reader.pages())
    times.push(...page.map(({ payload }) => readPayloadHeader(payload).hlcMs / 10));
  return times;
}

async function prune(files: ArchiveFiles, window: ArchiveWindow = WINDOW, horizonMs = 0) {
  const { listing, chains } = await audit(files, window, 1);
  await deleteAll(files, needlessFiles(listing, { ...window, chains, current: 0, horizonMs }));
}

async function joinAll(files: ArchiveFiles, maxFiles: number) {
  const [chain] = (await audit(files, WINDOW, 1)).chains;
  for (const run of joinableRuns(chain!, maxFiles)) await join(files, chain!, run);
  await prune(files);
}

test("segments of several leaders of level 5 may overlap", async () => {
  const { files } = await archiveOf([
    [1, 10],
    [15, 20],
    [8, 30],
    [25, 28],
    [29, 40],
  ]);
  expect(await problemsOf(files)).toEqual([]);
  expect(await timesUpTo(files, 400)).toEqual(upTo(40));
});

test("the files of another log with the same indexes are passed by, and never fill a hole", async () => {
  const strangers: Piece[] = [
    [11, 20, 100, 1],
    [21, 45, 201, 1],
  ];
  expect(await timesUpTo((await archiveOf([...linked(10, 20, 40), ...strangers])).files, 400)).toEqual(
    upTo(40),
  );
  const { files } = await archiveOf([[1, 10, 0], [21, 40, 200], ...strangers]);
  await expect(timesUpTo(files, 400)).rejects.toThrow("lacks the file with the entries 11 to 20");
});

test("a base of another log is named", async () => {
  const { files } = await archiveOf(linked(10, 40));
  await files.write(fileName(1, "bases", { history: 0, first: 1, last: 15, lastMs: 151 }), [Buffer.of(1)], 1);
  expect(await problemsOf(files)).toEqual([
    expect.stringContaining("another history than the file beside it, at entry 15"),
  ]);
});

test.each<[Piece[], string]>([
  [
    [
      [1, 10],
      [21, 40],
    ],
    "11 to 20.",
  ],
  [
    [
      [1, 10],
      [11, 30],
    ],
    "31 to 40.",
  ],
  [[[11, 40]], "1 to 10, or a file in s3://b/p/shard-1/bases that replaces them."],
])("a missing segment is named, also the last one: %#", async (pieces, missing) => {
  expect(await problemsOf((await archiveOf(pieces)).files)).toEqual([
    `s3://b/p/shard-1/segments lacks the file with the entries ${missing}`,
  ]);
});

test("a hole takes only the moments up to the next base", async () => {
  const { files } = await archiveOf(
    [
      [1, 10, 0],
      [21, 40, 200],
    ],
    [25],
  );
  const { losses } = await audit(files, WINDOW, 1);
  expect(timesOf({ ...WINDOW, losses })).toEqual([
    { fromMs: 50, toMs: 99 },
    { fromMs: 251, toMs: 400 },
  ]);
  expect(await timesUpTo(files, 99)).toEqual(upTo(9));
  expect(await timesUpTo(files, 270)).toEqual([26, 27]);
});

test("pruning keeps the base before the window's start and all that follows it, and an unused history until it is old", async () => {
  const { files, objects } = await archiveOf(linked(10, 20, 30, 40), [5, 15, 25]);
  objects.set("shard-1/segments/h0000000000000007-0000000000000009-1-90", Buffer.of(1));
  objects.set("shard-1/segments/notes.txt", Buffer.of(1));
  const window = { ...WINDOW, spans: [{ ...WINDOW.spans[0]!, fromMs: 250 }] };
  await prune(files, window, 90);
  expect(objects.size).toBe(8);
  await prune(files, window, 91);
  expect(namesOf(objects)).toEqual([
    "bases/15-1",
    "bases/25-1",
    "segments/20-11",
    "segments/30-21",
    "segments/40-31",
    "segments/notes.txt",
    "window",
  ]);
});

test("small segments are joined, also under a restore that has listed them", async () => {
  const { files, objects } = await archiveOf(linked(...upTo(40)));
  expect(await timesUpTo(files, 400, () => joinAll(files, 19))).toEqual(upTo(40));
  expect(namesOf(objects)).toEqual([
    "segments/19-1joined",
    "segments/38-20joined",
    "segments/39-39",
    "segments/40-40",
    "window",
  ]);
  expect(await problemsOf(files)).toEqual([]);
  expect(await timesUpTo(files, 205)).toEqual(upTo(20));
});

test("a restore asks for many files at once", async () => {
  let [running, most] = [0, 0];
  const arrives = async () => {
    most = Math.max(most, ++running);
    await new Promise(setImmediate);
    running--;
  };
  expect(await timesUpTo((await archiveOf(linked(...upTo(40)), [], arrives)).files, 400)).toEqual(upTo(40));
  expect(most).toBe(40);
});
