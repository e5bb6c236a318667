// Reads the files of a backup. Each holds dumps, commands, or first the one and then the other:
//
//   dump.rdb                        a dump            `cat a.rdb b.rdb`               two dumps
//   appendonly.aof                  commands          the same, with a preamble       a dump, and commands
import { BasaltError } from "../../../base/primitives/index";
import { HEAD_BYTES, dumpVersion } from "../../../formats/rdb/index";
import { ChangeReader } from "../changes/change-reader";
import { checkDump } from "../dump-reading";
import type { Pieces } from "../dump-reading";
import { count } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import type { BackupFile } from "./backup-files";
import { FilePieces } from "./file-pieces";

/** A dump may be followed by the mark with which a server ends it for a replica (`redis-cli --rdb -`), or by padding. */
const FILLER = /^(?:[0-9a-f]{40}|[\0\r\n]+)/;
const FILLER_BYTES = 4096;
const COMMANDS = /^(?:\*(?:\d|$)|#[A-Z]+:)/;

export interface BackupVisitor {
  /** Reads a dump, and returns the bytes of the last piece that follow it. */
  dump(pieces: Pieces): Promise<Buffer>;
  /** Reads to the end of the file. */
  commands?(pieces: Pieces, file: BackupFile): Promise<void>;
}

export interface CheckedBackup {
  /** In dumps. */
  readonly keys: number;
  readonly commands: number;
}

export async function readBackup(files: readonly BackupFile[], visitor: BackupVisitor): Promise<void> {
  for (const file of files) {
    const pieces = new FilePieces(file);
    try {
      await readFile(file, pieces, visitor);
    } finally {
      await pieces.close();
    }
  }
}

async function readFile(file: BackupFile, pieces: FilePieces, visitor: BackupVisitor): Promise<void> {
  for (let dumps = 0; ;) {
    const bytes = (await pieces.next(FILLER_BYTES)) ?? Buffer.alloc(0);
    if (bytes.length === 0) return;
    const head = bytes.toString("latin1", 0, FILLER_BYTES);
    const filler = dumps > 0 ? (FILLER.exec(head)?.[0].length ?? 0) : 0;
    pieces.putBack(bytes.subarray(filler));
    if (filler > 0) continue;
    if (COMMANDS.test(head)) return visitor.commands?.(pieces.next, file);
    const isCutShort = bytes.length < HEAD_BYTES && /^(REDIS|VALKEY)/.test(head);
    if (dumpVersion(bytes) === undefined && !isCutShort) {
      const problem =
        dumps > 0
          ? "goes on after its dump with bytes that are no commands"
          : "is neither a dump file nor an append-only file of Redis";
      throw new BasaltError("UNKNOWN_FORMAT", `Nothing was imported: ${file.name} ${problem}.`);
    }
    pieces.putBack(await visitor.dump(pieces.next));
    dumps++;
  }
}

/** Throws a BasaltError unless all files can be read to their ends. */
export async function checkBackup(
  files: readonly BackupFile[],
  progress: ProgressLine,
): Promise<CheckedBackup> {
  let [dumps, keys, commands] = [0, 0, 0];
  let cut: { readonly name: string; readonly bytes: number } | undefined;
  await readBackup(files, {
    async dump(pieces) {
      if (commands > 0)
        throw new BasaltError("UNKNOWN_FORMAT", "Nothing was imported: a dump follows after commands.");
      const dump = await checkDump(pieces, progress);
      dumps++;
      keys += dump.keys;
      return dump.rest;
    },
    async commands(pieces, { name }) {
      if (cut !== undefined)
        throw damaged(cut.name, "it ends in the middle of a command, but another file follows");
      const found = await checkCommands(pieces, name, progress);
      commands += found.commands;
      if (found.restBytes > 0) cut = { name, bytes: found.restBytes };
    },
  });
  if (dumps + commands === 0 && files.length <= 1)
    throw new BasaltError(
      "UNKNOWN_FORMAT",
      `Nothing was imported: ${files[0]?.name ?? "the manifest"} is empty.`,
    );
  // A server that was killed leaves such a file, and loads it in the same way.
  if (cut !== undefined)
    progress.say(
      `Warning: ${cut.name} ends in the middle of a command or transaction. Its last ${count(cut.bytes)} bytes are left out.`,
    );
  return { keys, commands };
}

async function checkCommands(
  pieces: Pieces,
  name: string,
  progress: ProgressLine,
): Promise<{ readonly commands: number; readonly restBytes: number }> {
  const reader = new ChangeReader(0, 0, "check");
  let [commands, bytes, offset] = [0, 0, 0];
  for (let piece = await pieces(0); piece !== undefined; piece = await pieces(0)) {
    reader.push(piece);
    bytes += piece.length;
    try {
      for (let change = reader.next(); change !== undefined; change = reader.next()) {
        commands += change.commands.length;
        offset = change.offset;
      }
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      throw damaged(
        name,
        `something else follows after ${count(commands)} commands. redis-check-aof can repair it`,
        error,
      );
    }
    progress.show(undefined, () => `Checking the data: ${count(commands)} commands`);
  }
  return { commands, restBytes: bytes - offset };
}

function damaged(name: string, reason: string, cause?: unknown): BasaltError {
  return new BasaltError("AOF_DAMAGED", `Nothing was imported, because ${name} is damaged: ${reason}.`, {
    cause,
  });
}
