// Encodes the inputs and results of operations for other nodes: format u8 (1), then packed strings, one for each field in the order
// of its table. Numbers are decimal digits, and a list begins with its length.
//
// Example: with record({ key: text, limit: integer }), { key: "a", limit: 10 } is 01 0161 023130.
//
// The library of protobuf is not used here, because every node registers the operations at its start, and loading it takes time.
import { BasaltError, byteString, bytesOf } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import type { Codec } from "../../../../dispatch/index";
import { PackedCursor, packString } from "../../../../storage/index";

export interface Format<T> {
  write(value: T): ByteString;
  read(from: PackedCursor): T;
}

const VERSION = "\x01";

export const text: Format<ByteString> = {
  write: packString,
  read(from) {
    if (!from.next()) throw malformed();
    return from.text;
  },
};

export const integer: Format<number> = {
  write: (value) => packString(String(value)),
  read(from) {
    const digits = text.read(from);
    if (!/^\d{1,15}$/.test(digits)) throw malformed();
    return Number(digits);
  },
};

export const flag: Format<boolean> = {
  write: (value) => integer.write(value ? 1 : 0),
  read: (from) => integer.read(from) !== 0,
};

export function oneOf<const Word extends string>(...words: readonly Word[]): Format<Word> {
  return {
    write: packString,
    read(from) {
      const found = text.read(from);
      const word = words.find((each) => each === found);
      if (word === undefined) throw malformed();
      return word;
    },
  };
}

export function list<T>(element: Format<T>): Format<readonly T[]> {
  return {
    write: (values) => integer.write(values.length) + values.map((value) => element.write(value)).join(""),
    read(from) {
      const values: T[] = [];
      for (let left = integer.read(from); left > 0; left--) values.push(element.read(from));
      return values;
    },
  };
}

/** A list of one element at most. */
export function nullable<T>(element: Format<T>): Format<T | null> {
  return {
    write: (value) => (value === null ? flag.write(false) : flag.write(true) + element.write(value)),
    read: (from) => (flag.read(from) ? element.read(from) : null),
  };
}

export function record<T extends object>(fields: { readonly [Name in keyof T]: Format<T[Name]> }): Format<T> {
  const names = Object.keys(fields) as (keyof T)[];
  return {
    write(value) {
      let packed = "";
      for (const name of names) packed += fields[name].write(value[name]);
      return packed;
    },
    read(from) {
      const value: Partial<T> = {};
      for (const name of names) value[name] = fields[name].read(from);
      return value as T;
    },
  };
}

export function codecOf<In, Out>(input: Format<In>, output: Format<Out>): Codec<In, Out> {
  return {
    encodeInput: (value) => encode(input, value),
    decodeInput: (bytes) => decode(input, bytes),
    encodeOutput: (value) => encode(output, value),
    decodeOutput: (bytes) => decode(output, bytes),
  };
}

function encode<T>(format: Format<T>, value: T): Buffer {
  return bytesOf(VERSION + format.write(value));
}

function decode<T>(format: Format<T>, bytes: Buffer): T {
  if (bytes[0] !== VERSION.charCodeAt(0)) throw malformed();
  return format.read(new PackedCursor(byteString(bytes, 1, bytes.length)));
}

function malformed(): BasaltError {
  return new BasaltError(
    "BAD_MESSAGE",
    "Another node has sent an operation on ordered keys that cannot be decoded.",
  );
}
