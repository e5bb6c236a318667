// `basalt import dump.rdb`: reads a dump file of Redis and stores its keys while the server runs.
import { open } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { BasaltError, errorText } from "../../base/index";
import { checkDump, keptIn, loadDump, piecesOf } from "./dump-reading";
import type { Pieces } from "./dump-reading";
import { KeyLoader } from "./key-loader";
import type { LoaderOptions } from "./key-loader";
import { LoadReport, storedKeys } from "./load-report";
import { ProgressLine } from "./progress-line";
import type { Output } from "./progress-line";
import { SpillQueue } from "./spill-queue";

const READ_BYTES = 1024 * 1024;
/** `redis-cli --rdb -` leaves the mark with which a server ends the dump for a replica. */
const MARK = /^[0-9a-f]{40}$/;

/** Returns whether Basalt has everything that the file holds. */
export async function importFile(
  path: string,
  options: Omit<LoaderOptions, "refused">,
  output: Output,
): Promise<boolean> {
  const file = await open(path).catch(unreadable(path));
  const progress = new ProgressLine(output);
  const report = new LoadReport(progress);
  /** A pipe can be read only once. */
  const kept = new SpillQueue();
  let loader: KeyLoader | undefined;
  try {
    const found = await file.stat();
    if (found.isDirectory()) throw notAFile(path);
    loader = await KeyLoader.open({ ...options, refused: (refusal) => report.refuse(refusal) });
    const isPipe = !found.isFile();
    const first = filePieces(file, path, isPipe);
    const dump = await checkDump(isPipe ? keptIn(kept, first) : first, progress);
    const rest = Buffer.concat([dump.rest, (await first(0)) ?? Buffer.alloc(0)]);
    if (rest.length > 0 && !MARK.test(rest.toString("latin1", 0, READ_BYTES))) throw goesOn(path);
    await loadDump(isPipe ? piecesOf(kept) : filePieces(file, path, false), dump, {
      loader,
      report,
      progress,
    });
  } catch (error) {
    const stored = loader?.stored ?? 0;
    if (stored > 0) progress.say(`${storedKeys(stored)}. The import can be repeated.`);
    throw error;
  } finally {
    loader?.close();
    kept.clear();
    await file.close();
  }
  report.finish(loader.stored);
  return report.refusals === 0;
}

function filePieces(file: FileHandle, path: string, isPipe: boolean): Pieces {
  let position = 0;
  return async (wantedBytes) => {
    const buffer = Buffer.allocUnsafe(Math.max(READ_BYTES, wantedBytes));
    let filled = 0;
    while (filled < buffer.length) {
      const bytes = Math.min(READ_BYTES, buffer.length - filled);
      const { bytesRead } = await file
        .read(buffer, filled, bytes, isPipe ? null : position)
        .catch(unreadable(path));
      if (bytesRead === 0) break;
      filled += bytesRead;
      position += bytesRead;
    }
    return filled === 0 ? undefined : buffer.subarray(0, filled);
  };
}

function unreadable(path: string): (error: unknown) => never {
  return (error) => {
    throw new BasaltError("BAD_OPTION", `The file ${path} cannot be read: ${errorText(error)}.`);
  };
}

function notAFile(path: string): BasaltError {
  return new BasaltError(
    "BAD_OPTION",
    `${path} is a folder. Name a dump file, such as ${join(path, "dump.rdb")}. ` +
      "A checkpoint is not imported: start a node on a copy of it (docs/backup.md).",
  );
}

function goesOn(path: string): BasaltError {
  return new BasaltError(
    "RDB_DAMAGED",
    `The file ${path} goes on after the end of its dump, so nothing was imported. If it is an append-only file, let Redis load it, and import the file that SAVE writes.`,
  );
}
