// Reads a dump file that comes in pieces, from a file or from a live server. An import reads it twice: first to check it, then
// to store its keys. So a dump that is damaged, cut short or too new changes nothing in Basalt.
import { setImmediate as nextTurn } from "node:timers/promises";
import { BasaltError } from "../../base/index";
import { RdbFileReader } from "../../rdb/index";
import type { RdbRecord } from "../../rdb/index";
import type { KeyLoader } from "./key-loader";
import { perSecond } from "./load-report";
import type { LoadReport } from "./load-report";
import { count } from "./progress-line";
import type { ProgressLine } from "./progress-line";
import type { SpillQueue } from "./spill-queue";

/**
 * Returns the next bytes, or undefined at the end. A value that did not fit is read again from its start, so a piece should
 * have `wantedBytes` if that many are left.
 */
export type Pieces = (wantedBytes: number) => Promise<Buffer | undefined>;

export interface CheckedDump {
  readonly keys: number;
  /** The bytes of the last piece that follow the dump. */
  readonly rest: Buffer;
}

export interface DumpLoad {
  readonly loader: KeyLoader;
  readonly report: LoadReport;
  readonly progress: ProgressLine;
  /** The times at which the keys are to expire, by those of the dump. */
  readonly expiryOf?: (expiryMs: number) => number;
}

export function piecesOf(queue: SpillQueue): Pieces {
  return async (wantedBytes) => {
    // Sockets and signals are served between the pieces.
    await nextTurn();
    const parts: Buffer[] = [];
    for (let bytes = 0; bytes <= wantedBytes;) {
      const part = queue.take();
      if (part === undefined) break;
      parts.push(part);
      bytes += part.length;
    }
    return parts.length > 1 ? Buffer.concat(parts) : parts[0];
  };
}

/** The same pieces. They also go to `kept`, for the second reading. */
export function keptIn(kept: SpillQueue, pieces: Pieces): Pieces {
  return async (wantedBytes) => {
    const piece = await pieces(wantedBytes);
    if (piece !== undefined) kept.push(piece);
    return piece;
  };
}

/** Throws a BasaltError if the dump cannot be read to its end. */
export async function checkDump(pieces: Pieces, progress: ProgressLine): Promise<CheckedDump> {
  progress.postpone();
  let keys = 0;
  const rest = await eachRecord(pieces, new RdbFileReader("check"), (record) => {
    if (record.kind === "key") keys++;
    progress.show(undefined, () => `Checking the data: ${count(keys)} keys`);
  });
  return { keys, rest };
}

/** Resolves when Basalt has answered for every key. */
export async function loadDump(pieces: Pieces, { keys }: CheckedDump, load: DumpLoad): Promise<void> {
  const { expiryOf, loader, progress, report } = load;
  await eachRecord(pieces, new RdbFileReader("load"), async (record) => {
    if (record.kind === "key") {
      const { key } = record;
      await loader.load(expiryOf === undefined ? key : { ...key, expiryMs: expiryOf(key.expiryMs) });
    } else if (record.kind === "function") await loader.loadFunctions(record.code);
    else if (record.kind === "module")
      report.refuse({ database: 0, name: "", error: "the data of a module" });
    const { stored } = loader;
    progress.show(stored / Math.max(1, keys), () => `${count(stored)} keys, ${perSecond(stored, progress)}`);
  });
  await loader.settle();
}

/** Returns the bytes of the last piece that follow the dump. */
async function eachRecord(
  pieces: Pieces,
  reader: RdbFileReader,
  visit: (record: RdbRecord) => Promise<void> | void,
): Promise<Buffer> {
  for (;;) {
    const piece = await pieces(reader.bufferedBytes);
    if (piece === undefined) throw new BasaltError("RDB_CUT_SHORT", "The dump file ends too early.");
    reader.push(piece);
    for (let record = reader.next(); record !== undefined; record = reader.next()) {
      if (record.kind === "end") return reader.rest;
      await visit(record);
    }
  }
}
