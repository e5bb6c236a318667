// The order of syncs when a file is replaced.
import fs from "node:fs";
import { join, relative } from "node:path";
import { makeFolder, replaceFile } from "../../../../src/base/config/index";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

const directory = temporaryDirectory("durable-files");
const path = join(directory.path, "file");
afterEach(() => void jest.restoreAllMocks());
afterAll(() => directory.remove());

test("the bytes are synced before the file gets its name, and the folder afterwards", () => {
  fs.writeFileSync(path, "old");
  const syncs: string[][] = [];
  jest.spyOn(fs, "fsyncSync").mockImplementation((descriptor) => {
    const synced = relative(fs.realpathSync(directory.path), fs.readlinkSync(`/proc/self/fd/${descriptor}`));
    syncs.push([synced, fs.readFileSync(path, "utf8")]);
  });
  replaceFile(path, "new");
  expect(syncs).toEqual([
    [`file.${process.pid}.partial`, "old"],
    ["", "new"],
  ]);
});

test("a failed sync is reported, and leaves the old file alone", () => {
  fs.writeFileSync(path, "old");
  jest.spyOn(fs, "fsyncSync").mockImplementation(() => {
    throw Object.assign(new Error("i/o error"), { code: "EIO" });
  });
  expect(() => replaceFile(path, "new")).toThrow("i/o error");
  expect([fs.readdirSync(directory.path), fs.readFileSync(path, "utf8")]).toEqual([["file"], "old"]);
});

test("each new folder is synced in its parent, and one that cannot be made is refused", () => {
  const syncs: string[] = [];
  jest.spyOn(fs, "fsyncSync").mockImplementation((descriptor) => {
    syncs.push(relative(fs.realpathSync(directory.path), fs.readlinkSync(`/proc/self/fd/${descriptor}`)));
  });
  const folder = join(directory.path, "a", "b");
  expect([makeFolder(folder), makeFolder(folder), syncs]).toEqual([true, false, ["", "a"]]);
  fs.writeFileSync(path, "no folder");
  for (const each of [path, join(path, "below")])
    expect(() => makeFolder(each)).toThrow(/The folder cannot be used: EEXIST/);
  expect(() => makeFolder("/proc/basalt/data")).toThrow(/The folder cannot be used: ENOENT.*basalt'/);
});
