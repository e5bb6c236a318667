// The folder of a backup: its manifest, and its files of rows. ../../cluster/control/backups/README.md has the formats.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { BasaltError, errorText } from "../../base/primitives/index";
import { replaceFile, syncFolder } from "../../base/config/index";
import { FRAME_HEAD, FRAME_HEAD_BYTES } from "../../cluster/control/index";
import type { Chunk } from "../../cluster/control/index";
import type { KeyBorders } from "../../database/routing/index";

export interface RowFile {
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
}

export interface Manifest {
  readonly id: string;
  /** The cluster's level. The rows need it. */
  readonly level: number;
  /** The moment of the backup: the highest clock of its shards. */
  readonly clockMs: number;
  readonly clockCounter: number;
  readonly shared: RowFile;
  /** `facts` is in hex. */
  readonly shards: readonly (RowFile & { readonly keys: KeyBorders; readonly facts: string })[];
}

export const MANIFEST = "manifest.json";
const FORMAT = 1;

function digestOf(backup: unknown): string {
  return createHash("sha256").update(JSON.stringify(backup)).digest("hex");
}

/** The manifest makes the backup complete. So it appears in one step, and only when all files are on the disk. */
export function writeManifest(folder: string, backup: Manifest): void {
  syncFolder(folder);
  replaceFile(
    join(folder, MANIFEST),
    `${JSON.stringify({ format: FORMAT, sha256: digestOf(backup), backup })}\n`,
  );
}

/** Reads the manifest, and all files that it names. Throws BasaltError BAD_BACKUP unless the backup is complete and intact. */
export async function checkedManifest(
  folder: string,
  checked: (bytes: number, of: number) => void,
): Promise<Manifest> {
  const manifest = await readManifest(folder);
  const files = [manifest.shared, ...manifest.shards];
  let done = 0;
  for (const { name, bytes } of files) {
    const found = await stat(join(folder, name)).catch(() => undefined);
    if (found === undefined) throw damaged(folder, `${name} is missing`);
    if (found.size !== bytes) throw damaged(folder, `${name} has ${found.size} bytes instead of ${bytes}`);
  }
  for (const { name, sha256 } of files) {
    const hash = createHash("sha256");
    for await (const piece of createReadStream(join(folder, name)) as AsyncIterable<Buffer>) {
      hash.update(piece);
      done += piece.length;
      checked(done, bytesOf(manifest));
    }
    if (hash.digest("hex") !== sha256) throw damaged(folder, `${name} has changed since it was written`);
  }
  return manifest;
}

export function bytesOf({ shared, shards }: Manifest): number {
  return shards.reduce((sum, { bytes }) => sum + bytes, shared.bytes);
}

async function readManifest(folder: string): Promise<Manifest> {
  const text = await readFile(join(folder, MANIFEST), "utf8").catch((error: unknown) => {
    const isAbsent = error instanceof Error && "code" in error && error.code === "ENOENT";
    const problem = isAbsent ? `it has no ${MANIFEST}, which a backup writes last` : errorText(error);
    throw new BasaltError("BAD_BACKUP", `${folder} is no complete backup: ${problem}. Nothing was changed.`);
  });
  let parsed: { readonly format?: unknown; readonly sha256?: unknown; readonly backup?: Manifest } | null;
  try {
    parsed = JSON.parse(text) as typeof parsed;
  } catch {
    throw damaged(folder, `${MANIFEST} is no JSON`);
  }
  if (typeof parsed?.format === "number" && parsed.format > FORMAT) {
    throw new BasaltError(
      "BAD_BACKUP",
      `The backup in ${folder} is from a later release. Nothing was changed.`,
    );
  }
  if (parsed?.format !== FORMAT || parsed.backup === undefined || parsed.sha256 !== digestOf(parsed.backup)) {
    throw damaged(folder, `${MANIFEST} has changed since it was written`);
  }
  return parsed.backup;
}

function damaged(folder: string, problem: string): BasaltError {
  return new BasaltError(
    "BAD_BACKUP",
    `The backup in ${folder} is damaged: ${problem}. Nothing was changed.`,
  );
}

export async function* chunksOf(folder: string, { name, bytes }: RowFile): AsyncGenerator<Chunk> {
  const file = await open(join(folder, name), "r");
  let position = 0;
  const read = async (length: number): Promise<Buffer> => {
    const buffer = Buffer.allocUnsafe(Math.min(length, bytes - position));
    const { bytesRead } = await file.read(buffer, 0, buffer.length, position);
    if (bytesRead < length) throw new BasaltError("BAD_BACKUP", `${join(folder, name)} ends within a chunk.`);
    position += length;
    return buffer;
  };
  try {
    while (position < bytes) {
      const { length, count, checksum } = FRAME_HEAD.ofMessage(await read(FRAME_HEAD_BYTES))!;
      yield { operations: await read(length), count, checksum };
    }
  } finally {
    await file.close();
  }
}
