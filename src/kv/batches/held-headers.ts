// The headers that the scripts of one batch have used, decoded. Each changed one joins the batch once, however often it has changed.
//
// Example: 25 scripts of a task queue each read the queue's settings three times, and add two entries to its stream of events.
// The settings are decoded once, and the stream's header is encoded, indexed and logged once, not 50 times.
//
// These rules keep the data right:
//
// - Only the latest view uses held headers, and only in evaluations that ask for them. Any other evaluation in that view begins by
//   writing them, which ends the holding. So does sealing, and so does a script that uses headers in bulk, as KEYS does.
// - Headers are values that never change. A journal has the earlier ones of the present evaluation, so it can be taken back.
// - A header that was only read is dropped when effects are taken back, because it may show one of them.
import { keyHashOfString } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { ValueHeader } from "../../storage/index";

/** Beyond this estimate, further keys are not held, and the next script begins by writing the others. */
export const HELD_HEADERS_MAX_BYTES = 256 * 1024;
/** A header with a longer `rest` is not held. */
export const HELD_REST_MAX_BYTES = 4096;
/** The estimate for the objects of a key. */
const OBJECT_BYTES = 256;

export interface HeaderWriter {
  putHeader(database: number, userKey: ByteString, header: ValueHeader): void;
  deleteHeader(database: number, userKey: ByteString): void;
}

export class HeldHeader {
  /** null: the key does not exist. undefined: the overlay knows. */
  header: ValueHeader | null | undefined = undefined;
  /** The batch does not have this header yet. */
  isChanged = false;
  /** The header depends on no later batch. */
  sequence = 0;

  constructor(
    readonly database: number,
    readonly key: ByteString,
    readonly keyHash: number,
  ) {}
}

interface Change {
  readonly held: HeldHeader;
  readonly header: ValueHeader | null | undefined;
  readonly isChanged: boolean;
  readonly sequence: number;
  /** False if the header has only left. */
  readonly isEffect: boolean;
}

export class HeldHeaders {
  /** A key is held in one database at most. */
  private readonly byKey = new Map<ByteString, HeldHeader>();
  private journal: Change[] = [];
  private bytes = 0;
  /** The number of headers that the batch does not have yet. */
  changedCount = 0;

  get isFull(): boolean {
    return this.bytes > HELD_HEADERS_MAX_BYTES;
  }

  /** The position in the present evaluation. 0 before its first change. */
  get mark(): number {
    return this.journal.length;
  }

  /** The changes of earlier evaluations stay. */
  begin(): void {
    if (this.journal.length > 0) this.journal = [];
  }

  find(database: number, key: ByteString): HeldHeader | undefined {
    const held = this.byKey.get(key);
    return held?.database === database ? held : undefined;
  }

  /** For a key that `find` has not found. Returns undefined if it cannot be held. */
  add(database: number, key: ByteString): HeldHeader | undefined {
    if (this.isFull || this.byKey.has(key)) return undefined;
    const held = new HeldHeader(database, key, keyHashOfString(key));
    this.byKey.set(key, held);
    this.bytes += OBJECT_BYTES + key.length;
    return held;
  }

  /** Keeps a header that the overlay has. */
  keep(held: HeldHeader, header: ValueHeader | null, sequence: number): void {
    this.set(held, header, false, sequence);
  }

  change(held: HeldHeader, header: ValueHeader | null, sequence: number): void {
    this.note(held, true);
    this.set(held, header, true, sequence);
  }

  /** Leaves the key to the overlay. */
  release(held: HeldHeader, writer: HeaderWriter): void {
    if (held.isChanged) {
      this.note(held, false);
      write(held, writer);
    }
    this.set(held, undefined, false, 0);
  }

  releaseAll(writer: HeaderWriter): void {
    for (const held of this.byKey.values()) this.release(held, writer);
  }

  /** Ends the holding. This cannot be taken back. */
  writeAll(writer: HeaderWriter): void {
    for (const held of this.byKey.values()) if (held.isChanged) write(held, writer);
  }

  /** The caller also takes back the operations of the batch. */
  rollback(mark: number): void {
    for (const { held, header, isChanged, sequence } of this.journal.splice(mark).reverse())
      this.set(held, header, isChanged, sequence);
    for (const held of this.byKey.values()) if (!held.isChanged) this.set(held, undefined, false, 0);
  }

  /** Visits the keys that the present evaluation has changed, in order. */
  eachChanged(visit: (database: number, key: ByteString) => void): void {
    for (const { held, isEffect } of this.journal) if (isEffect) visit(held.database, held.key);
  }

  private note(held: HeldHeader, isEffect: boolean): void {
    const { header, isChanged, sequence } = held;
    this.journal.push({ held, header, isChanged, sequence, isEffect });
  }

  private set(
    held: HeldHeader,
    header: ValueHeader | null | undefined,
    isChanged: boolean,
    sequence: number,
  ): void {
    this.bytes += (header?.rest.length ?? 0) - (held.header?.rest.length ?? 0);
    this.changedCount += Number(isChanged) - Number(held.isChanged);
    held.header = header;
    held.isChanged = isChanged;
    held.sequence = sequence;
  }
}

function write({ database, key, header }: HeldHeader, writer: HeaderWriter): void {
  if (header === null) writer.deleteHeader(database, key);
  else writer.putHeader(database, key, header!);
}
