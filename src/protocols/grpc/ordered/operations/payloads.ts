// Encodes the inputs and results of operations for other nodes: format u8 (1), then packed strings, one for each field in the order
// of its table. Numbers are decimal digits, and a list begins with its length.
//
// Example: with Layout.of({ key: text, limit: integer }), { key: "a", limit: 10 } is 01 0161 023130.
//
// The library of protobuf is not used here, because every node registers the operations at its start, and loading it takes time.
import { BasaltError, Layout } from "../../../../base/primitives/index";
import type { Codec } from "../../../../database/dispatch/index";
import { packString } from "../../../../storage/engine/index";

export const text = new Layout(packString, Layout.text(Layout.varint).read);
export const integer = text.as<number>(String, (digits) =>
  /^\d{1,15}$/.test(digits) ? Number(digits) : undefined,
);
export const flag = integer.choice<boolean>([false, true]);

export function oneOf<const Word extends string>(...words: readonly Word[]): Layout<Word> {
  return text.as(
    (word) => word,
    (found) => words.find((word) => word === found),
  );
}

/** A list of one element at most. */
export function nullable<T>(element: Layout<T>): Layout<T | null> {
  return element.list(integer).as(
    (value) => (value === null ? [] : [value]),
    ([value = null]) => value,
  );
}

export function codecOf<In, Out>(inputFields: Layout<In>, outputFields: Layout<Out>): Codec<In, Out> {
  const [input, output] = [inputFields.format(1), outputFields.format(1)];
  return {
    encodeInput: (value) => input.toMessage(value),
    decodeInput: (bytes) => decode(input, bytes),
    encodeOutput: (value) => output.toMessage(value),
    decodeOutput: (bytes) => decode(output, bytes),
  };
}

function decode<T>(layout: Layout<T>, bytes: Buffer): T {
  const value = layout.ofMessage(bytes);
  if (value !== undefined) return value;
  throw new BasaltError(
    "BAD_MESSAGE",
    "Another node has sent an operation on ordered keys that cannot be decoded.",
  );
}
