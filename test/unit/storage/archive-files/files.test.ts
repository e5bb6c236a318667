// The formats of an archive, and what a reader says about damage.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  ArchiveFiles,
  Segment,
  existingWindow,
  listingOf,
  pagesOf,
  restOf,
  verify,
  writeBase,
  writeWindow,
} from "../../../../src/storage/archive-files/index";
import { crc32c } from "../../../../src/base/primitives/index";
import {
  CHAIN_ROW,
  MORE_UNMARKED_ROW,
  SETTING_ROW,
  UNMARKED_ROW,
} from "../../../../src/cluster/control/archive/archive-rows";
import { MemoryObjects } from "../../../sim/storage/memory-objects";
import { textOf, vectorsFolder } from "../../vectors";
import { writeUnlinked } from "./old-segments";

const VECTORS = JSON.parse(readFileSync(join(vectorsFolder(), "archive.json"), "utf8")) as Record<
  "plain" | "encrypted" | "named" | "fenced",
  Record<string, string>
> &
  Record<"setting" | "chain" | "namedChain", { row: never; hex: string }> & {
    key: string;
    unmarkedKey: string;
  };
const KEY = { key: Buffer.from(VECTORS.key), randomBytes: (length: number) => Buffer.alloc(length, 7) };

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
  ["named", undefined],
] as const)("%s files", (kind, key) => {
  const SEGMENT = Object.keys(VECTORS[kind])[1]!;

  test("are read and written as the vectors say", async () => {
    const { files } = archiveOf(VECTORS[kind], key);
    const copy = archiveOf({}, key);
    await writeWindow(copy.files, (await existingWindow(files)).window, undefined);
    for (const file of (await listingOf(files, 1)).segments) {
      const segment = new Segment({ ...file, previousMs: file.link?.previousMs ?? 0 });
      for await (const page of pagesOf(files, file)) segment.add(page);
      await (file.link === undefined ? writeUnlinked(segment, copy.files) : segment.write(copy.files, 1));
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

test("the window's rest, mark, successor and bans have fixed names", async () => {
  const { window } = await existingWindow(archiveOf(VECTORS.fenced).files);
  const [ban] = window.bans!;
  expect([restOf(window), window.keeper!.hasStopped, window.successor]).toEqual([9000, true, "c0de"]);
  expect([ban!.node, ban!.incarnation]).toEqual([3, 1798466578000]);
  const copy = archiveOf({});
  await writeWindow(copy.files, window, undefined);
  expect(copy.objects.get("window")!.toString("hex")).toBe(VECTORS.fenced["window"]);
});

test("the rows have fixed formats", () => {
  expect(UNMARKED_ROW.key).toBe(textOf(VECTORS.unmarkedKey));
  expect(UNMARKED_ROW.encode(VECTORS.setting.row)).toBe(textOf(VECTORS.setting.hex));
  const { row, hex } = VECTORS.setting;
  expect([MORE_UNMARKED_ROW.key, MORE_UNMARKED_ROW.encode([row, row])]).toEqual([
    textOf("003802"),
    textOf(hex) + textOf(hex).slice(1),
  ]);
  expect(SETTING_ROW.encode(VECTORS.setting.row)).toBe(textOf(VECTORS.setting.hex));
  expect(SETTING_ROW.decode(textOf(VECTORS.setting.hex))).toEqual(VECTORS.setting.row);
  expect(CHAIN_ROW.encode(VECTORS.namedChain.row)).toBe(textOf(VECTORS.namedChain.hex));
  for (const { row, hex } of [VECTORS.chain, VECTORS.namedChain]) {
    const chain = { history: 0, lastMs: 0, ...(row as object) } as never;
    expect(CHAIN_ROW.decode(CHAIN_ROW.encode(chain))).toEqual(chain);
    expect(CHAIN_ROW.decode(textOf(hex))).toEqual(chain);
  }
});

test("a base is not stored if the disk has changed its bytes since the export", async () => {
  const { files, objects } = archiveOf({});
  const table = Buffer.alloc(1_500_000, "rows");
  const description = {
    group: 1,
    id: 1,
    applied: { index: 5, term: 1, hlcMs: 1000, hlcCounter: 0 },
    files: [{ family: 1, bytes: table.length, checksum: crc32c(table) }],
  };
  const upload = (stored: Buffer): Promise<number> =>
    writeBase(
      files,
      { readChunk: (_id, _file, offset, bytes, done) => done(stored.subarray(offset, offset + bytes)) },
      description,
      0,
      (read) => read(),
    );
  for (const stored of [Buffer.from(table).fill(0, 7, 8), table.subarray(0, 1000)])
    await expect(upload(stored)).rejects.toMatchObject({ code: "SNAPSHOT_DAMAGED" });
  expect(objects.size).toBe(0);
  expect([await upload(table), objects.size]).toEqual([table.length, 1]);
});
