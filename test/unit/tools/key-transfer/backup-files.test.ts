// Finds and unpacks the files of a backup of Redis.
import { execFileSync } from "node:child_process";
import { ReadStream, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { withBackupFiles } from "../../../../src/tools/key-transfer/files/backup-files";
import { through, unpacked } from "../../../../src/tools/key-transfer/files/unpacking";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

const directory = temporaryDirectory("backup-files");
afterAll(() => directory.remove());

function written(name: string, content: string | Buffer = name): string {
  const path = join(directory.path, name);
  writeFileSync(path, content);
  return path;
}

function tarOf(names: readonly string[]): Buffer {
  for (const name of names) written(name);
  return execFileSync("tar", ["-cf", "-", ...names], { cwd: directory.path });
}

/** The contents of the files that an import would read, or its refusal. */
function found(path: string): Promise<string> {
  return withBackupFiles(path, (files) =>
    Promise.resolve(files.map((file) => readFileSync(file.path, "utf8")).join()),
  ).catch((error: Error) => error.message);
}

test.each([
  [["backup"], /^backup$/],
  [["redis.conf", "dump.rdb", "temp-1.rdb", "._dump.rdb"], /^dump\.rdb$/],
  [["one.rdb", "other.rdb"], /holds several backups/],
  [["redis.conf", "notes"], /holds no dump/],
])("an archive of %j", async (names, expected) => {
  expect(await found(written("archive", tarOf(names)))).toMatch(expected);
});

test("the checksum of a compressed archive counts, although tar ends before it", async () => {
  const padded = Buffer.concat([tarOf(["log.aof"]), Buffer.alloc(4 << 20)]);
  const archive = gzipSync(padded, { level: 0 });
  expect(await found(written("intact", archive))).toBe("log.aof");
  archive.write("damaged", archive.lastIndexOf("log.aof"));
  expect(await found(written("damaged", archive))).toMatch(/^gzip cannot unpack/);
});

test("a part of an append-only file is taken only if it has no manifest", async () => {
  const part = written("log.1.incr.aof");
  expect(await found(part)).toBe("log.1.incr.aof");
  written("log.manifest");
  expect(await found(part)).toMatch(/is only a part of an append-only file/);
});

test("a missing file is named", async () => {
  expect(await found(join(directory.path, "absent"))).toMatch(/^The file .*absent cannot be read: .*ENOENT/);
});

test.each([
  ["is missing", join(directory.path, "no-program"), /^dump needs the program .* cannot be started/],
  ["ends without reading", "false", /^false cannot unpack dump/],
])("a program that %s fails the reading", async (_, program, expected) => {
  const input = Readable.from([Buffer.alloc(1 << 20)]);
  await expect(text(through(program, [], input, "dump"))).rejects.toThrow(expected);
});

test("an input that fails does not look like a shorter file", async () => {
  const input = new Readable({ read: () => void input.destroy(new Error("a bad sector")) });
  await expect(text(through("cat", [], input, "dump"))).rejects.toThrow("a bad sector");
});

test("an archive needs room in TMPDIR", async () => {
  const archive = written("archive", tarOf(["dump.rdb"]));
  process.env["TMPDIR"] = join(directory.path, "absent");
  expect(await found(archive)).toMatch(/^The input cannot be stored in .*absent: /);
});

test("a compressed file whose disk fails is reported as unreadable", async () => {
  const path = written("failing.gz", gzipSync("content"));
  jest.spyOn(ReadStream.prototype, "_read").mockImplementationOnce(function (this: ReadStream) {
    this.destroy(new Error("bad sector"));
  });
  await expect(text(unpacked(path, "dump"))).rejects.toThrow("The file dump cannot be read: bad sector.");
});
