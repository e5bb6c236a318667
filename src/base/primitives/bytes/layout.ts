// Describes a binary format once, for writing and for reading. Numbers are big-endian. Hot paths have code of their own, which is faster.
//
//   const MEMBER = Layout.of({ node: Layout.u64, index: Layout.u32 });
//   const ROW = MEMBER.list(Layout.u16).format(1);      01 ‖ count u16 ‖ node u64 ‖ index u32 ‖ node u64 ‖ …
import { ByteReader, bytesOf, putU16, putU32, putU48, putU64, putVarint } from "./bytes";
import type { ByteString } from "./bytes";
import { BasaltError } from "../errors";
import { textOf } from "./short-bytes";

export type LaidOut<L extends { read(reader: ByteReader): unknown }> = ReturnType<L["read"]>;
type Fields<T> = { readonly [Name in keyof T]: Layout<T[Name]> };

const SCRATCH = Buffer.alloc(10);

export class Layout<T> {
  static readonly u8 = new Layout<number>(
    (value) => String.fromCharCode(value),
    (reader) => reader.u8(),
  );
  static readonly u16 = Layout.fixed(2, putU16, (reader) => reader.u16());
  static readonly u32 = Layout.fixed(4, putU32, (reader) => reader.u32());
  static readonly u48 = Layout.fixed(6, putU48, (reader) => reader.u48());
  static readonly u64 = Layout.fixed(8, putU64, (reader) => reader.u64());
  static readonly replicaId = Layout.fixed(8, putU64, (reader) => reader.replicaId());
  static readonly varint = new Layout<number>(
    (value) => textOf(SCRATCH, 0, putVarint(SCRATCH, 0, value)),
    (reader) => reader.varint(),
  );
  static readonly flag = Layout.u8.choice([false, true]);

  /** `read` sets `reader.failed` if the bytes are invalid. Its result then means nothing. */
  constructor(
    readonly encode: (value: T) => ByteString,
    readonly read: (reader: ByteReader) => T,
  ) {}

  private static fixed(length: number, put: typeof putU32, read: Layout<number>["read"]): Layout<number> {
    return new Layout((value) => {
      put(SCRATCH, 0, value);
      return textOf(SCRATCH, 0, length);
    }, read);
  }

  /** The fields in their order. */
  static of<T extends object>(fields: Fields<T>): Layout<Readonly<T>> {
    const names = Object.keys(fields) as (keyof T)[];
    return new Layout(
      (value) => names.reduce((bytes, name) => bytes + fields[name].encode(value[name]), ""),
      (reader) => {
        const value: Partial<T> = {};
        for (const name of names) value[name] = fields[name].read(reader);
        return value as T;
      },
    );
  }

  /** Without a length, all remaining bytes. */
  static bytes(length?: number): Layout<ByteString> {
    return new Layout(
      (bytes) => bytes,
      (reader) => take(reader, length ?? reader.remaining),
    );
  }

  /** Bytes after their length. */
  static text(length: Layout<number>): Layout<ByteString> {
    return new Layout(
      (bytes) => length.encode(bytes.length) + bytes,
      (reader) => take(reader, length.read(reader)),
    );
  }

  static utf8(length: Layout<number>): Layout<string> {
    return Layout.text(length).as(
      (text) => Buffer.from(text).toString("latin1"),
      (bytes) => bytesOf(bytes).toString(),
    );
  }

  /** Further fields. */
  and<U extends object>(fields: Fields<U>): Layout<T & Readonly<U>> {
    return this.andIf(() => true, fields) as Layout<T & Readonly<U>>;
  }

  /** Further fields, if the earlier ones say so. */
  andIf<U extends object>(isPresent: (before: T) => boolean, fields: Fields<U>): Layout<T & Partial<U>> {
    const next = Layout.of(fields);
    return new Layout(
      (value) => this.encode(value) + (isPresent(value) ? next.encode(value as object as U) : ""),
      (reader) => {
        const before = this.read(reader) as T & Partial<U>;
        return isPresent(before) ? Object.assign(before, next.read(reader)) : before;
      },
    );
  }

  /** Further fields that are bits of one number. Unknown bits are ignored. */
  andBits<U extends object>(
    word: Layout<number>,
    masks: U,
  ): Layout<T & { readonly [Name in keyof U]: boolean }> {
    type Bits = Record<keyof U, boolean>;
    const bits = Object.entries(masks) as [keyof U, number][];
    return new Layout(
      (value) =>
        this.encode(value) +
        word.encode(bits.reduce((all, [name, bit]) => (value[name] ? all | bit : all), 0)),
      (reader) => {
        const [value, all] = [this.read(reader) as T & Bits, word.read(reader)];
        for (const [name, bit] of bits) (value as Bits)[name] = (all & bit) !== 0;
        return value;
      },
    );
  }

  /** Elements after their count. Without a count, they fill the remaining bytes. */
  list(count?: Layout<number>): Layout<readonly T[]> {
    return new Layout(
      (values) => (count?.encode(values.length) ?? "") + values.map((value) => this.encode(value)).join(""),
      (reader) => {
        const length = count?.read(reader);
        const values: T[] = [];
        while (!reader.failed && (length === undefined ? reader.remaining > 0 : values.length < length))
          values.push(this.read(reader));
        return values;
      },
    );
  }

  /** Another form in the code. `load` returns undefined for an invalid value. */
  as<U>(store: (value: U) => T, load: (stored: T) => U | undefined): Layout<U> {
    return new Layout(
      (value) => this.encode(store(value)),
      (reader) => {
        const value = load(this.read(reader));
        if (value === undefined) reader.failed = true;
        return value as U;
      },
    );
  }

  /** One of these values, by its number. */
  choice<const U>(this: Layout<number>, values: readonly U[], first = 0): Layout<U> {
    return this.as(
      (value) => values.indexOf(value) + first,
      (number) => values[number - first],
    );
  }

  /** These bytes come first. They name the format, or the kind of a message. */
  format(...bytes: readonly number[]): Layout<T> {
    return new Layout(
      (value) => String.fromCharCode(...bytes) + this.encode(value),
      (reader) => {
        if (!bytes.every((byte) => reader.u8() === byte)) reader.failed = true;
        return this.read(reader);
      },
    );
  }

  /** undefined unless the bytes are exactly one value. */
  decode(bytes: ByteString): T | undefined {
    const reader = new ByteReader(bytesOf(bytes));
    const value = this.read(reader);
    return reader.failed || reader.remaining > 0 ? undefined : value;
  }

  toMessage(value: T): Buffer {
    return bytesOf(this.encode(value));
  }

  /** undefined for any other message. Later releases may add bytes at the end, so those are skipped. */
  ofMessage(message: Buffer): T | undefined {
    const reader = new ByteReader(message);
    const value = this.read(reader);
    return reader.failed ? undefined : value;
  }
}

/** A layout of stored bytes. If these are invalid, they are damaged. */
export class StoredFormat<T> {
  /** `subject` begins the message of the error. */
  constructor(
    private readonly layout: Layout<T>,
    private readonly subject: string,
    private readonly code = "CORRUPT_ROW",
    private readonly advice = "Restore this node from another copy.",
  ) {}

  encode(value: T): ByteString {
    return this.layout.encode(value);
  }

  /** Throws a BasaltError. */
  decode(bytes: ByteString): T {
    const value = this.layout.decode(bytes);
    if (value !== undefined) return value;
    throw new BasaltError(this.code, `${this.subject} cannot be decoded. ${this.advice}`.trimEnd());
  }
}

function take(reader: ByteReader, length: number): ByteString {
  const at = reader.skip(length);
  // `decode` and `ofMessage` read from Buffers.
  return at < 0 ? "" : textOf(reader.bytes as Buffer, at, at + length);
}
