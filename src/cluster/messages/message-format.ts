// Writes and reads messages by a table of their fields. Messages on the hottest paths (Raft, forwarded commands) have code of their
// own, which is faster.
//
//   const KEY = new MessageFormat<Key>({ database: integer(1), userKey: text(2) });
import { Reader, Writer } from "protobufjs/minimal";
import {
  bytes,
  double,
  nameOfValue,
  readBytes,
  readInteger,
  readNested,
  readText,
  readUnsigned64,
  skipField,
  varint,
  writeInteger,
  writeTextField,
  writeUnsigned64,
} from "./fields";

export interface Field<T> {
  readonly tag: number;
  /** The value of a message without this field. */
  readonly absent: T;
  /** Proto3 does not write such a value. */
  isAbsent(this: void, value: T): boolean;
  write(this: void, writer: Writer, value: T): void;
  /** `before` is the value so far. A repeated field adds to it. */
  read(this: void, reader: Reader, before: T): T;
}

/** The type of a format's messages. */
export type Decoded<Format extends { decode(bytes: Buffer): unknown }> = Readonly<
  ReturnType<Format["decode"]>
>;

type Fields<T> = { readonly [Name in keyof Required<T>]: Field<T[Name]> };

export class MessageFormat<T extends object> {
  private readonly names: readonly (keyof T)[];
  private readonly byTag: ReadonlyMap<number, keyof T>;
  /** The message without any field. */
  private readonly empty: Partial<T>;

  constructor(private readonly fields: Fields<T>) {
    this.names = Object.keys(fields) as (keyof T)[];
    this.byTag = new Map(this.names.map((name) => [fields[name].tag, name]));
    // After many assignments, V8 would keep it as a hash table, which is slow to copy.
    this.empty = Object.fromEntries(this.names.map((name) => [name, fields[name].absent])) as Partial<T>;
  }

  write(writer: Writer, message: Partial<T>): void {
    for (const name of this.names) {
      const value = message[name];
      if (value === undefined) continue;
      const field = this.fields[name];
      if (!field.isAbsent(value)) field.write(writer, value);
    }
  }

  /** Reads until `reader.len`. Every field has a value then. */
  read(reader: Reader): T {
    const message = { ...this.empty };
    while (reader.pos < reader.len) {
      const tag = readInteger(reader);
      const name = this.byTag.get(tag);
      if (name === undefined) {
        skipField(reader, tag);
        continue;
      }
      const field = this.fields[name];
      message[name] = field.read(reader, message[name] ?? field.absent);
    }
    return message as T;
  }

  encode(message: Partial<T>): Uint8Array {
    const writer = Writer.create();
    this.write(writer, message);
    return writer.finish();
  }

  /** Throws if the bytes are invalid. */
  decode(bytes: Buffer): T {
    return this.read(Reader.create(bytes));
  }
}

function scalar<T>(tag: number, absent: T, write: Field<T>["write"], read: (reader: Reader) => T): Field<T> {
  return { tag, absent, isAbsent: (value) => value === absent, write, read };
}

export function integer(number: number): Field<number> {
  const tag = varint(number);
  return scalar(tag, 0, (writer, value) => writeInteger(writer.uint32(tag), value), readInteger);
}

/** An integer that needs all its 64 bits, such as a timestamp. */
export function unsigned64(number: number): Field<bigint> {
  const tag = varint(number);
  return scalar(tag, 0n, (writer, value) => writeUnsigned64(writer.uint32(tag), value), readUnsigned64);
}

/** A number with a fraction. */
export function decimal(number: number): Field<number> {
  const tag = double(number);
  const read = (reader: Reader): number => reader.double();
  return scalar(tag, 0, (writer, value) => void writer.uint32(tag).double(value), read);
}

export function flag(number: number): Field<boolean> {
  const { tag, write } = integer(number);
  const read = (reader: Reader): boolean => readInteger(reader) !== 0;
  return scalar(tag, false, (writer, value) => write(writer, value ? 1 : 0), read);
}

/** An enum, with its names in the order of their numbers. The first one stands for an absent field. */
export function choice<T extends string>(number: number, names: readonly [T, ...T[]]): Field<T> {
  const { tag, write } = integer(number);
  const read = (reader: Reader): T => nameOfValue(names, readInteger(reader));
  return scalar(tag, names[0], (writer, value) => write(writer, names.indexOf(value)), read);
}

const NO_BYTES: Buffer = Buffer.alloc(0);

export function binary(number: number): Field<Buffer> {
  const tag = bytes(number);
  return {
    tag,
    absent: NO_BYTES,
    isAbsent: (value) => value.length === 0,
    write: (writer, value) => void writer.uint32(tag).bytes(value),
    read: readBytes,
  };
}

/** Bytes as a string, in which each character stands for one byte. */
export function text(number: number): Field<string> {
  const tag = bytes(number);
  return scalar(tag, "", (writer, value) => writeTextField(writer, tag, value), readText);
}

export function utf8(number: number): Field<string> {
  return converted(
    binary(number),
    (value) => Buffer.from(value),
    (encoded) => encoded.toString(),
  );
}

/** An enum to which later versions may add values. Its names begin with number 1, and any other number stands for undefined. */
export function openChoice<T extends string>(number: number, names: readonly T[]): Field<T | undefined> {
  return converted<T | undefined, number>(
    integer(number),
    (name) => names.indexOf(name!) + 1,
    (value) => names[value - 1],
  );
}

/** A field whose values have another form in the code. */
export function converted<T, Stored>(
  field: Field<Stored>,
  store: (value: T) => Stored,
  load: (stored: Stored) => T,
): Field<T> {
  return {
    tag: field.tag,
    absent: load(field.absent),
    isAbsent: (value) => field.isAbsent(store(value)),
    write: (writer, value) => field.write(writer, store(value)),
    read: (reader) => load(field.read(reader, field.absent)),
  };
}

/** A nested message that may be missing. */
export function maybe<T extends object>(number: number, format: MessageFormat<T>): Field<T | undefined> {
  return converted<T | undefined, T | null>(
    optional(nested(number, format)),
    (value) => value ?? null,
    (value) => value ?? undefined,
  );
}

/** An optional field, which may be empty without being absent. */
export function optional<T>(field: Field<T>): Field<T | null> {
  return {
    tag: field.tag,
    absent: null,
    isAbsent: (value) => value === null,
    write: (writer, value) => void (value !== null && field.write(writer, value)),
    read: (reader) => field.read(reader, field.absent),
  };
}

export function nested<T extends object>(number: number, format: MessageFormat<T>): Field<T> {
  const tag = bytes(number);
  return {
    tag,
    absent: format.read(Reader.create(NO_BYTES)),
    isAbsent: () => false,
    write(writer, value) {
      writer.uint32(tag).fork();
      format.write(writer, value);
      writer.ldelim();
    },
    read: (reader) => readNested(reader, (inner) => format.read(inner)),
  };
}

export function repeated<T>(field: Field<T>, maxLength = Infinity): Field<readonly T[]> {
  return {
    tag: field.tag,
    absent: [],
    isAbsent: (values) => values.length === 0,
    write(writer, values) {
      for (const value of values) field.write(writer, value);
    },
    read(reader, before) {
      // Only the empty list is shared by several messages.
      const values = before.length === 0 ? [] : (before as T[]);
      if (values.length >= maxLength) throw new RangeError(`a list has more than ${maxLength} elements`);
      values.push(field.read(reader, field.absent));
      return values;
    },
  };
}
