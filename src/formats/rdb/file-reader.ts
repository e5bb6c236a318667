// Reads a dump file, or the copy of its data that a Redis server sends to a replica, as a row of records:
//
//   "REDIS0014" or "VALKEY080" ‖ records ‖ ff ‖ CRC-64 of everything before it, or zeros
//
//   fa name value        a fact about the file                    fe n      the following keys belong to database n
//   fb keys expiring     the number of keys in the database       f5 code   a library of functions
//   fc ms ‖ fd seconds   when the next key expires                f8, f9    when and how often the next key was used
//   type key value       a key                                    f3        what modules attach to the next key
//
// Every version is tried, because a type keeps its encoding. A value does not say how long it is, so nothing can be read after one
// of an unknown type.
//
// `push` adds bytes. `next` returns undefined when it needs more of them. The largest value has to fit into memory.
import { BasaltError } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { CRC64_BYTES, Crc64 } from "./crc64";
import { RdbCutShort, RdbUnknownRecord, RdbUnknownValue, damaged, unsupported } from "./errors";
import { FIRST_VALKEY_VERSION, Opcode, expiryOf, typeIn } from "./format";
import { readModuleType, skipModule } from "./module-values";
import { payloadEnd } from "./payload";
import { RdbInput } from "./rdb-input";
import { skipValue } from "./value-end";

export type RdbRecord =
  | { readonly kind: "key"; readonly key: KeyRecord }
  | { readonly kind: "function"; readonly code: ByteString }
  /** A fact about the file, such as redis-ver. */
  | { readonly kind: "fact"; readonly name: ByteString; readonly value: ByteString }
  /** Data that a module has stored beside its keys, or attached to the next key. Only the former have a name. */
  | { readonly kind: "module"; readonly name: string | undefined }
  | { readonly kind: "end" };

export interface KeyRecord {
  readonly database: number;
  readonly name: ByteString;
  /** Milliseconds since the epoch; 0 if the key never expires. */
  readonly expiryMs: number;
  /** As in `RdbType`. */
  readonly type: number;
  /** The value as an argument of RESTORE. */
  readonly payload: Buffer;
}

const HEAD = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/;
export const HEAD_BYTES = 9;
/** Other records than keys count down from 255. One that is unknown must not be read as a key. */
const FIRST_OPCODE = 224;
const MODULE_CLASS_BYTES = 4;
const NO_PAYLOAD = Buffer.alloc(0);
/** From this version on, a file ends with a checksum. */
const FIRST_VERSION_WITH_CHECKSUM = 5;

/** The version that the first bytes of a dump file name. Undefined if they belong to something else. */
export function dumpVersion(head: Buffer): number | undefined {
  const [, ofRedis, ofValkey] = HEAD.exec(head.toString("latin1", 0, HEAD_BYTES)) ?? [];
  return Number(ofRedis ?? ofValkey) || undefined;
}

export class RdbFileReader {
  private readonly input = new RdbInput(Buffer.alloc(0));
  private readonly sum = new Crc64();
  private version = 0;
  private database = 0;
  private expiryMs = 0;
  private hasEnded = false;

  /** With "check", keys have no payloads. That is faster, and finds the same errors. */
  constructor(private readonly purpose: "load" | "check" = "load") {}

  /** Bytes that were pushed but not read. After the end of the file, `rest` returns them. */
  get bufferedBytes(): number {
    return this.input.end - this.input.at;
  }

  get rest(): Buffer {
    return this.input.bytes.subarray(this.input.at, this.input.end);
  }

  /** The bytes must not change afterwards. */
  push(bytes: Buffer): void {
    const { input } = this;
    input.bytes = this.bufferedBytes === 0 ? bytes : Buffer.concat([this.rest, bytes]);
    input.at = 0;
    input.end = input.bytes.length;
  }

  /** Throws BasaltError RDB_DAMAGED, RDB_TOO_LONG or RDB_UNSUPPORTED. */
  next(): RdbRecord | undefined {
    const { input } = this;
    while (!this.hasEnded) {
      const start = input.at;
      try {
        const record = this.version === 0 ? this.head() : this.record();
        if (record?.kind !== "end") this.sum.add(input.bytes, start, input.at);
        if (record !== undefined) return record;
      } catch (error) {
        if (!(error instanceof RdbCutShort)) throw error;
        input.at = start;
        return undefined;
      }
    }
    return undefined;
  }

  private head(): undefined {
    const { input } = this;
    const at = input.skip(HEAD_BYTES);
    const version = dumpVersion(input.bytes.subarray(at));
    if (version === undefined) throw damaged("they do not begin like a dump file of Redis");
    this.version = version;
  }

  /** The next record. Undefined if it only concerns those that follow. */
  private record(): RdbRecord | undefined {
    const { input } = this;
    const opcode = input.byte();
    switch (opcode) {
      case Opcode.expiryMs:
        this.expiryMs = expiryOf(input.int64());
        return undefined;
      case Opcode.expirySeconds:
        this.expiryMs = expiryOf(input.bytes.readInt32LE(input.skip(4)) * 1000);
        return undefined;
      case Opcode.idle:
        input.length();
        return undefined;
      case Opcode.frequency:
        input.byte();
        return undefined;
      case Opcode.database:
        this.database = input.length();
        return undefined;
      case Opcode.resize:
        input.length();
        input.length();
        return undefined;
      case Opcode.slotInfo:
        for (let left = 3; left > 0; left--) input.length();
        return undefined;
      case Opcode.keyMetadata:
        if (this.version >= FIRST_VALKEY_VERSION)
          throw unsupported("A dump that Valkey has written while slots were moving to it");
        for (let left = input.length(); left > 0; left--) {
          input.skip(MODULE_CLASS_BYTES);
          skipModule(input);
        }
        return { kind: "module", name: undefined };
      case Opcode.auxiliary:
        return { kind: "fact", name: input.string(), value: input.string() };
      case Opcode.function:
        return { kind: "function", code: input.string() };
      case Opcode.oldFunction:
        throw unsupported("A function of a release candidate of Redis 7.0");
      case Opcode.moduleAuxiliary: {
        const { name } = readModuleType(input);
        skipModule(input);
        return { kind: "module", name };
      }
      case Opcode.end:
        this.end();
        return { kind: "end" };
      default:
        if (opcode >= FIRST_OPCODE) throw new RdbUnknownRecord(opcode, this.version);
        return { kind: "key", key: this.key(opcode) };
    }
  }

  private key(byte: number): KeyRecord {
    const { input, database, expiryMs } = this;
    const name = input.string();
    const start = input.at;
    const type = typeIn(byte, this.version);
    try {
      skipValue(input, type);
    } catch (error) {
      const isUnknown = error instanceof BasaltError && error.code === "RDB_UNSUPPORTED";
      throw isUnknown ? new RdbUnknownValue(database, name, byte, type, error) : error;
    }
    this.expiryMs = 0;
    if (this.purpose === "check") return { database, name, expiryMs, type, payload: NO_PAYLOAD };
    const value = input.bytes.subarray(start, input.at);
    const head = Buffer.of(byte);
    const end = payloadEnd(new Crc64().add(head).add(value), this.version);
    return { database, name, expiryMs, type, payload: Buffer.concat([head, value, end]) };
  }

  private end(): void {
    const { input } = this;
    if (this.version >= FIRST_VERSION_WITH_CHECKSUM) {
      const at = input.skip(CRC64_BYTES);
      const stored = input.bytes.subarray(at, at + CRC64_BYTES);
      const isOff = stored.every((byte) => byte === 0);
      if (!isOff && !this.sum.add(Buffer.of(Opcode.end)).digest().equals(stored)) {
        throw damaged("the checksum of the whole file is wrong");
      }
    }
    this.hasEnded = true;
  }
}
