// Finds the files of a backup, in the order in which they are read. The user may name:
//
//   a file          a dump or an append-only file, compressed or not
//   -, or a pipe    the same. It is stored in TMPDIR first, because an import reads twice
//   a manifest      of the append-only files of Redis 7 and later, or the folder that holds it
//   a tar archive   of one of these. It is unpacked in TMPDIR
import { createReadStream, createWriteStream } from "node:fs";
import { lstat, mkdtemp, readFile, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { bytesOf, errorText } from "../../../base/primitives/index";
import { badOption, filesBelow } from "../../../base/config/index";
import { Arguments, splitInline } from "../../../formats/resp/index";
import { FilePieces } from "./file-pieces";
import { through, unpacked, unreadable } from "./unpacking";

export const STANDARD_INPUT = "-";
const MANIFEST = /(?:^|\/)(?!temp-|\._)[^/]*\.manifest$/;
const DATA_FILE = /(?:^|\/)(?!temp-|\._)[^/]*\.(?:rdb|aof)(?:\.\w+)?$/;
const TAR_MAGIC = { at: 257, text: "ustar" } as const;

export interface BackupFile {
  readonly path: string;
  /** For messages. */
  readonly name: string;
}

/** Temporary files last until `use` has ended. */
export async function withBackupFiles<T>(
  path: string,
  use: (files: readonly BackupFile[]) => Promise<T>,
): Promise<T> {
  const folders: string[] = [];
  const newFolder = async (): Promise<string> => {
    const folder = await mkdtemp(join(tmpdir(), "basalt-import-")).catch(noRoom);
    folders.push(folder);
    return folder;
  };
  try {
    return await use(await filesAt(path, newFolder));
  } finally {
    for (const folder of folders) await rm(folder, { recursive: true, force: true });
  }
}

async function filesAt(path: string, newFolder: () => Promise<string>): Promise<BackupFile[]> {
  const found = path === STANDARD_INPUT ? undefined : await stat(path).catch(failing(path));
  if (found?.isDirectory()) return filesInFolder(path);
  if (MANIFEST.test(path)) return filesInManifest({ path, name: path });
  let file = { path, name: found === undefined ? "the standard input" : path };
  if (found?.isFile()) await checkIsWhole(path);
  else {
    file = { ...file, path: join(await newFolder(), "input") };
    const input = found === undefined ? process.stdin : createReadStream(path);
    await pipeline(input, createWriteStream(file.path, { mode: 0o600 })).catch(noRoom);
  }
  return (await isArchive(file)) ? filesInArchive(file, await newFolder()) : [file];
}

async function filesInFolder(folder: string): Promise<BackupFile[]> {
  const names = await readdir(folder).catch(failing(folder));
  const manifests = names.filter((name) => MANIFEST.test(name)).map((name) => join(folder, name));
  if (manifests.length === 1) return filesInManifest({ path: manifests[0]!, name: manifests[0]! });
  if (manifests.length > 1) throw badOption(`Name one of these: ${manifests.join(", ")}.`);
  const other = names.includes("appendonlydir") ? `, or ${join(folder, "appendonlydir")}` : "";
  throw badOption(
    `${folder} is a folder. Name a dump file, such as ${join(folder, "dump.rdb")}${other}. ` +
      "A checkpoint is not imported: start a node on a copy of it (docs/backup.md).",
  );
}

/** Each line is "file NAME seq NUMBER type b|i|h": the base, a file with later commands, or one that is no longer needed. */
async function filesInManifest(manifest: BackupFile): Promise<BackupFile[]> {
  const text = await readFile(manifest.path, "latin1").catch(failing(manifest.name));
  const lines = text.split("\n").filter((line) => !/^\s*(#|$)/.test(line));
  const entries = lines.map((line) => {
    const words = wordsOf(line);
    const valueOf = (key: string): string =>
      words.find((_, at) => at % 2 === 1 && words[at - 1] === key) ?? "";
    const [file, type] = [bytesOf(valueOf("file")).toString("utf8"), valueOf("type")];
    if (file === "" || file !== basename(file) || !/^[bih]$/.test(type))
      throw badOption(`${manifest.name} is no manifest of append-only files.`);
    return { type, path: join(dirname(manifest.path), file), name: join(dirname(manifest.name), file) };
  });
  return [...entries.filter(({ type }) => type === "b"), ...entries.filter(({ type }) => type === "i")];
}

/** Empty if its quotes are wrong. */
function wordsOf(line: string): string[] {
  const args = new Arguments();
  if (!splitInline(bytesOf(line), 0, line.length, args)) return [];
  return Array.from({ length: args.count }, (_, at) => args.string(at));
}

/** The commands in one part of an append-only file make no sense without the parts before it. */
async function checkIsWhole(path: string): Promise<void> {
  const manifest = path.replace(/\.\d+\.incr\.aof$/, ".manifest");
  if (manifest === path || (await stat(manifest).catch(() => undefined)) === undefined) return;
  throw badOption(`${path} is only a part of an append-only file. Name ${manifest}.`);
}

async function isArchive(file: BackupFile): Promise<boolean> {
  const { at, text } = TAR_MAGIC;
  const pieces = new FilePieces(file);
  const head = await pieces.peek(at + text.length).finally(() => pieces.close());
  // A value in a dump or in a command may have the same letters. In an archive, the first name is followed by zeros.
  return (
    head.toString("latin1", at, at + text.length) === text &&
    /^[^\0\r]+\0*$/.test(head.toString("latin1", 0, 100))
  );
}

/** Like a server, this prefers append-only files to a dump beside them. */
async function filesInArchive(archive: BackupFile, folder: string): Promise<BackupFile[]> {
  const input = Readable.from(unpacked(archive.path, archive.name));
  await through("tar", ["-xf", "-", "--no-same-owner", "-C", folder], input, archive.name).next();
  const files: BackupFile[] = [];
  for (const entry of filesBelow(folder)) {
    const path = join(folder, entry);
    if ((await lstat(path)).isFile()) files.push({ path, name: join(archive.name, entry) });
  }
  const manifests = files.filter(({ path }) => MANIFEST.test(path));
  const candidates =
    manifests.length > 0 ? manifests : files.filter(({ path }) => files.length === 1 || DATA_FILE.test(path));
  if (candidates.length === 1) return manifests.length > 0 ? filesInManifest(manifests[0]!) : candidates;
  const content =
    candidates.length === 0
      ? "no dump and no append-only file"
      : "several backups. Unpack it, and name one of them";
  throw badOption(`The archive ${archive.name} holds ${content}.`);
}

function failing(name: string): (error: unknown) => never {
  return (error) => {
    throw unreadable(name, error);
  };
}

function noRoom(cause: unknown): never {
  throw badOption(`The input cannot be stored in ${tmpdir()}: ${errorText(cause)}.`, cause);
}
