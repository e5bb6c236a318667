// The formats of an archive, and what a reader says about damage.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  ArchiveFiles,
  Segment,
  existingWindow,
  filesOf,
  pagesOf,
  prune,
  verify,
  writeWindow,
} from "../../../src/archive/index";
import { fileName } from "../../../src/archive/file-names";
import { CHAIN_ROW, SETTING_ROW } from "../../../src/cluster/archive/archive-rows";
import { MemoryObjects } from "../../sim/storage/memory-objects";
import { textOf, vectorsFolder } from "../vectors";

const VECTORS = JSON.parse(readFileSync(join(vectorsFolder(), "archive.json"), "utf8")) as Record<
  "plain" | "encrypted",
  Record<string, string>
> &
  Record<"setting" | "chain", { row: never; hex: string }> & { key: string };
const KEY = { key: Buffer.from(VECTORS.key), randomBytes: (length: number) => Buffer.alloc(length, 7) };
const SEGMENT = Object.keys(VECTORS.plain)[1]!;

function archiveOf(files: Record<string, string>, key?: typeof KEY) {
  const store = new MemoryObjects(
    new Map(Object.entries(files).map(([name, hex]) => [name, Buffer.from(hex, "hex")])),
  );
  return { objects: store.objects, files: new ArchiveFiles(store, "s3://b/p", key) };
}

async function problemsOf(files: ArchiveFiles) {
  return (await verify(files, () => undefined)).problems;
}

describe.each([
  ["plain", undefined],
  ["encrypted", KEY],
] as const)("%s files", (kind, key) => {
  test("are read and written as the vectors say", async () => {
    const { files } = archiveOf(VECTORS[kind], key);
    const copy = archiveOf({}, key);
    await writeWindow(copy.files, await existingWindow(files));
    for await (const file of filesOf(files, 1, "segments")) {
      const segment = new Segment(file.first);
      for await (const page of pagesOf(files, file)) segment.add(page);
      await segment.write(copy.files, 1);
    }
    expect(
      Object.fromEntries([...copy.objects].map(([name, bytes]) => [name, bytes.toString("hex")])),
    ).toEqual(VECTORS[kind]);
    expect(copy.objects.get(SEGMENT)!.includes("foo")).toBe(key === undefined);
  });

  test("show every flipped byte and every cut", async () => {
    const { files, objects } = archiveOf(VECTORS[kind], key);
    const intact = objects.get(SEGMENT)!;
    for (let at = 0; at < intact.length; at++) {
      const flipped = Buffer.from(intact);
      flipped[at]! ^= 0x10;
      for (const damaged of [flipped, intact.subarray(0, at)]) {
        objects.set(SEGMENT, damaged);
        expect(await problemsOf(files)).toEqual([expect.stringContaining(`s3://b/p/${SEGMENT} `)]);
      }
    }
  });

  test("cannot stand in for one another", async () => {
    const { files } = archiveOf({ ...VECTORS[kind], [SEGMENT]: VECTORS[kind]["window"]! }, key);
    expect(await problemsOf(files)).toEqual([`s3://b/p/${SEGMENT} is damaged: a checksum is wrong.`]);
  });
});

test.each([
  ["encrypted", undefined, "is encrypted. Give its key"],
  ["encrypted", { ...KEY, key: Buffer.alloc(32) }, "was encrypted with another key"],
  ["plain", KEY, "is not encrypted"],
] as const)("a wrong key is not called damage: %#", async (kind, key, problem) => {
  await expect(existingWindow(archiveOf(VECTORS[kind], key).files)).rejects.toThrow(problem);
});

test("the rows have fixed formats", () => {
  expect(SETTING_ROW.encode(VECTORS.setting.row)).toBe(textOf(VECTORS.setting.hex));
  expect(SETTING_ROW.decode(textOf(VECTORS.setting.hex))).toEqual(VECTORS.setting.row);
  expect(CHAIN_ROW.encode(VECTORS.chain.row)).toBe(textOf(VECTORS.chain.hex));
  expect(CHAIN_ROW.decode(textOf(VECTORS.chain.hex))).toEqual(VECTORS.chain.row);
});

describe("chains", () => {
  const SPANS = [{ fromMs: 500, toMs: 900, shards: { 1: { lastIndex: 40 } } }];

  /** A base is given by its last entry and its time. */
  async function chainOf(
    segments: readonly (readonly [number, number])[],
    bases: readonly (readonly [number, number])[] = [],
  ) {
    const archive = archiveOf({});
    await writeWindow(archive.files, { cluster: "c", level: 5, spans: SPANS });
    for (const [first, last] of segments) {
      const segment = new Segment(first);
      segment.add(
        Array.from({ length: last - first + 1 }, (_, at) => ({
          index: first + at,
          term: 1,
          type: 0,
          payload: Buffer.alloc(0),
        })),
      );
      await segment.write(archive.files, 1);
    }
    for (const [last, lastMs] of bases)
      await archive.files.write(fileName(1, "bases", { first: 1, last, lastMs }), [Buffer.of(1)], 1);
    return archive;
  }

  test("segments of several leaders may overlap", async () => {
    const { files } = await chainOf([
      [1, 10],
      [15, 20],
      [8, 30],
      [25, 28],
      [29, 40],
    ]);
    expect(await problemsOf(files)).toEqual([]);
  });

  test.each([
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
  ] as const)("a missing segment is named, also the last one: %#", async (segments, missing) => {
    expect(await problemsOf((await chainOf(segments)).files)).toEqual([
      `s3://b/p/shard-1/segments lacks the file with the entries ${missing}`,
    ]);
  });

  test("pruning keeps the base before the window's start, and all that follows it", async () => {
    const { files, objects } = await chainOf(
      [
        [1, 10],
        [11, 20],
        [21, 30],
        [31, 40],
      ],
      [
        [5, 100],
        [15, 499],
        [25, 500],
      ],
    );
    objects.set("shard-2/segments/0000000000000009-1-7", Buffer.of(1));
    objects.set("shard-1/segments/notes.txt", Buffer.of(1));
    const shards = [1, 2].map((id) => ({ id, isRemoved: id === 2 }));
    expect(await prune(files, SPANS, shards)).toBe(3);
    expect([...objects.keys()].map((name) => name.replace(/shard-1\/|0{14}/g, "")).sort()).toEqual([
      "bases/15-1-499",
      "bases/25-1-500",
      "segments/20-11-0",
      "segments/30-21-0",
      "segments/40-31-0",
      "segments/notes.txt",
      "window",
    ]);
    expect(await problemsOf(files)).toEqual([]);
  });
});
