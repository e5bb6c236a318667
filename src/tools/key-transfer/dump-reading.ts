// Reads a dump file that comes in pieces, from a file or from a live server. An import reads it twice: first to check it, then
// to store its keys. So a dump that is damaged or cut short changes nothing in Basalt.
import { setImmediate as nextTurn } from "node:timers/promises";
import { seriesIn } from "../../protocols/redis/index";
import { BasaltError } from "../../base/primitives/index";
import {
  COMPACT_HASH_VERSION,
  RdbFileReader,
  RdbUnknownRecord,
  RdbUnknownValue,
  isCompactHash,
} from "../../formats/rdb/index";
import type { KeyRecord, RdbRecord } from "../../formats/rdb/index";
import { KeyLoader } from "./key-loader";
import type { Refusal, TargetOptions } from "./key-loader";
import { KeySpool } from "./key-spool";
import { count, duration, shownName } from "../terminal/index";
import type { ProgressLine } from "../terminal/index";
import type { SpillQueue } from "./spill-queue";

const FOR_COMPACT_HASHES =
  "An import from a running server, without --follow, copies such hashes field by field.";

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
    // The second reading would fail only after the old data are deleted.
    kept.check();
    return piece;
  };
}

/** Throws a BasaltError if the dump cannot be read to its end. */
export async function checkDump(pieces: Pieces, progress: ProgressLine): Promise<CheckedDump> {
  progress.postpone();
  let keys = 0;
  try {
    const rest = await eachRecord(pieces, new RdbFileReader("check"), (record) => {
      if (record.kind === "key") keys++;
      progress.show(undefined, () => `Checking the data: ${count(keys)} keys`);
    });
    return { keys, rest };
  } catch (error) {
    if (!(error instanceof RdbUnknownValue || error instanceof RdbUnknownRecord)) throw error;
    throw new BasaltError("UNKNOWN_VALUE", whyUnreadable(error), { cause: error });
  }
}

function whyUnreadable(error: RdbUnknownValue | RdbUnknownRecord): string {
  const end = "and a dump cannot be read past it.";
  if (error instanceof RdbUnknownRecord) {
    const hint = ` Redis 8.10 writes one for the templates of compact hashes (types 29 to 32), which Basalt cannot read. ${FOR_COMPACT_HASHES}`;
    return `The dump has a record of the unknown type ${error.opcode}, ${end}${error.version === COMPACT_HASH_VERSION ? hint : ""}`;
  }
  const { database, key, typeByte, type } = error;
  const subject = `The key ${shownName(key)} in database ${database}`;
  return isCompactHash(type)
    ? `${subject} is a compact hash of Redis 8.10 (type ${typeByte}), ${end} ${FOR_COMPACT_HASHES}`
    : `${subject} has a value of the unknown type ${typeByte}, ${end}`;
}

/**
 * Stores the records of one or more dumps, and shows the progress.
 *
 * Clients may write meanwhile, and a new sample ends a rule whose destination is missing. So time series with rules come after all other keys.
 */
export class DumpLoad {
  private readonly withRules = new KeySpool();
  private readonly modules = new Set<string | undefined>();
  private readonly loader: KeyLoader;
  private expectedKeys = 0;
  refusals = 0;

  /** `change` returns the key as it is to be stored, or undefined to skip it. If it throws a BasaltError, the key is refused. */
  constructor(
    target: TargetOptions,
    private readonly progress: ProgressLine,
    private readonly change = (key: KeyRecord): KeyRecord | undefined => key,
  ) {
    this.loader = new KeyLoader({
      ...target,
      refused: (refusal) => this.refuse(refusal),
      warn: (sentence) => progress.say(`Warning: ${sentence}`),
    });
  }

  /** Throws if Basalt cannot be reached. Call `close` in any case. */
  connect(): Promise<unknown> {
    return this.loader.connect();
  }

  /** Such as "2 keys are stored". */
  get storedText(): string {
    return this.stored === 1 ? "1 key is stored" : `${count(this.stored)} keys are stored`;
  }

  refuse({ database, name, error }: Refusal): void {
    this.refusals++;
    this.progress.say(`Not stored: ${shownName(name)} in database ${database}: ${error}`);
  }

  get stored(): number {
    return this.loader.stored;
  }

  /** With the number of keys, the progress has a bar. */
  expect({ keys }: { readonly keys: number }): void {
    this.expectedKeys += keys;
  }

  /** Returns the bytes of the last piece that follow the dump. Its keys replace those of the dumps before. */
  async addDump(pieces: Pieces): Promise<Buffer> {
    const rest = await eachRecord(pieces, new RdbFileReader("load"), (record) => this.add(record));
    await this.settle();
    return rest;
  }

  /** Resolves when there is room for another record. */
  async add(record: RdbRecord): Promise<void> {
    const { expectedKeys, loader, progress, stored } = this;
    if (record.kind === "key") {
      const key = this.changed(record.key);
      if (key !== undefined) await loader.load(key);
    } else if (record.kind === "function") await loader.loadFunctions(record.code);
    else if (record.kind === "module") this.warnOfModule(record.name);
    const share = expectedKeys === 0 ? undefined : stored / expectedKeys;
    const perSecond = (): number => Math.round(stored / Math.max(progress.seconds, 0.001));
    progress.show(share, () => `${count(stored)} keys, ${count(perSecond())} per second`);
  }

  /** Waits until Basalt has answered for every key, and prints the result. Returns whether all were stored. */
  async finish(): Promise<boolean> {
    await this.settle();
    const { progress, refusals } = this;
    const rest = refusals === 0 ? "" : ` ${count(refusals)} ${refusals === 1 ? "was" : "were"} not stored.`;
    progress.say(`${this.storedText}, after ${duration(progress.seconds)}.${rest}`);
    return refusals === 0;
  }

  close(): void {
    this.loader.close();
    this.withRules.clear();
  }

  private async settle(): Promise<void> {
    await this.loader.settle();
    for (const key of this.withRules.take()) await this.loader.load(key);
    await this.loader.settle();
  }

  /** This is no failure: the modules that come with Redis 8 may save their state even if nobody uses them. */
  private warnOfModule(name: string | undefined): void {
    if (this.modules.has(name)) return;
    this.modules.add(name);
    const what =
      name === undefined
        ? "that modules have attached to keys"
        : `that the module type ${name} keeps beside its keys`;
    this.progress.say(`Warning: The data ${what} are left out.`);
  }

  /** Undefined if the key is not to be stored now. */
  private changed(key: KeyRecord): KeyRecord | undefined {
    try {
      const changed = this.change(key);
      if (changed === undefined || (seriesIn(changed)?.settings.rules.length ?? 0) === 0) return changed;
      this.withRules.push(changed);
      return undefined;
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      this.refuse({ ...key, error: error.message });
      return undefined;
    }
  }
}

/** Returns the bytes of the last piece that follow the dump. */
export async function eachRecord(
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
