// The values of modules. Each has an id, and then parts that follow the number of their kind:
//
//   07 ‖ id ‖ (kind ‖ part) … ‖ 0
//
// The id is the name of the type, in nine letters of six bits, and ten bits for the version of its encoding.
import type { ByteString } from "../../base/primitives/index";
import { damaged, tooLong, unsupported } from "./errors";
import type { LzfDecoder } from "./lzf";
import { RdbInput } from "./rdb-input";
import type { ByteRange } from "./rdb-input";
import { RdbOutput } from "./rdb-output";

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const Part = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const;

export interface ModuleType {
  readonly name: string;
  readonly version: number;
}

/** A JSON document, in Redis and in Valkey. From version 2 on, its first part is its text. Version 0 is a tree. */
export const JSON_MODULE: ModuleType = { name: "ReJSON-RL", version: 3 };
const FIRST_JSON_TEXT_VERSION = 2;
const JSON_TREE_VERSION = 0;
/** In a tree, each value follows its tag. A container has its length and then its members. Those of an object begin with `pair` and a name. */
const Tag = {
  null: 1,
  string: 2,
  double: 4,
  integer: 8,
  boolean: 16,
  object: 32,
  array: 64,
  pair: 128,
} as const;
/** Bounds the recursion. The parser of the text has a lower limit. */
const MAX_TREE_DEPTH = 256;
/** About a millisecond of work. */
const TREE_STEP_BYTES = 8 * 1024;

/** Begins the names of Basalt's filters, sketches and time series. Those of Redis have other hash functions or chunks, so neither can use the other's. */
export const SKETCH_MODULE_PREFIX = "Basalt-";

export function readModuleType(input: RdbInput): ModuleType {
  const id = input.length64();
  const letters = Array.from({ length: 9 }, (_, at) => LETTERS[Number((id >> BigInt(58 - 6 * at)) & 63n)]);
  return { name: letters.join(""), version: Number(id & 1023n) };
}

/** The name of the type of a payload with `RdbType.module`. */
export function moduleNameAt(payload: Buffer): string {
  return readModuleType(new RdbInput(payload, 1)).name;
}

/** `writeParts` writes what lies between the id and the end. */
export function* writeModuleValue<Step>(
  output: RdbOutput,
  type: ModuleType,
  writeParts: () => Generator<Step, void, void>,
): Generator<Step, void, void> {
  output.length(idOf(type));
  yield* writeParts();
  output.length(Part.end);
}

function idOf({ name, version }: ModuleType): bigint {
  const letters = [...name].reduce((id, letter) => (id << 6n) | BigInt(LETTERS.indexOf(letter)), 0n);
  return (letters << 10n) | BigInt(version);
}

/** The bytes with which the id of each type with `SKETCH_MODULE_PREFIX` begins: the byte of a long number, and 40 of the prefix's 42 bits. */
export function ownModuleMark(): Buffer {
  const output = new RdbOutput(false);
  output.length(idOf({ name: `${SKETCH_MODULE_PREFIX}AA`, version: 0 }));
  return output.take().subarray(0, 6);
}

/** The bytes follow. */
export function beginModuleString(output: RdbOutput, length: number): void {
  output.length(Part.string);
  output.length(length);
}

/** The next part, which must be a string; undefined after the last one. */
export function nextModuleString(input: RdbInput): ByteString | undefined {
  const kind = input.length();
  if (kind !== Part.end && kind !== Part.string) throw damaged("a part of a module's value is no string");
  return kind === Part.end ? undefined : input.string();
}

/** Reads a whole value of `JSON_MODULE`, and returns its text, which is not checked. That of a tree may have `maxBytes`. */
export function* jsonModuleText(
  input: RdbInput,
  maxBytes: number,
): Generator<"pause", ByteRange | LzfDecoder, void> {
  const { version } = readModuleType(input);
  if (version === JSON_TREE_VERSION) {
    const output = new RdbOutput(false);
    let pauseAt = TREE_STEP_BYTES;
    for (const piece of treePieces(input, 0)) {
      if (output.size + piece.length > maxBytes) throw tooLong("A JSON document", maxBytes);
      output.raw(piece);
      if (output.size < pauseAt) continue;
      pauseAt = output.size + TREE_STEP_BYTES;
      yield "pause";
    }
    nextPart(input, Part.end);
    const bytes = output.take();
    return { bytes, start: 0, end: bytes.length };
  }
  if (version < FIRST_JSON_TEXT_VERSION || version > JSON_MODULE.version)
    throw unsupported(`A JSON document in the encoding ${version}`);
  const text = nextPart(input, Part.string).blob();
  skipModule(input);
  return text;
}

function* treePieces(input: RdbInput, depth: number): Generator<ByteString, void, void> {
  const number = (): number => nextPart(input, Part.unsigned).length();
  const string = (): ByteString => JSON.stringify(nextPart(input, Part.string).string());
  const tag = number();
  if (tag === Tag.null) yield "null";
  else if (tag === Tag.string) yield string();
  else if (tag === Tag.boolean) yield String(string() === '"1"');
  // Servers write a signed integer as a part of the unsigned kind.
  else if (tag === Tag.integer) yield String(BigInt.asIntN(64, nextPart(input, Part.unsigned).length64()));
  else if (tag === Tag.double) {
    const value = nextPart(input, Part.double).double();
    yield Object.is(value, -0) ? "-0.0" : value.toExponential();
  } else if (tag === Tag.array || tag === Tag.object) {
    if (depth === MAX_TREE_DEPTH) throw unsupported(`A JSON document with more than ${depth} levels`);
    yield tag === Tag.array ? "[" : "{";
    const length = number();
    for (let at = 0; at < length; at++) {
      if (at > 0) yield ",";
      if (tag === Tag.object) {
        if (number() !== Tag.pair) throw damaged("a member of a JSON object has no name");
        yield `${string()}:`;
      }
      yield* treePieces(input, depth + 1);
    }
    yield tag === Tag.array ? "]" : "}";
  } else throw damaged("a JSON value has an unknown tag");
}

/** Reads the kind of a part, which must be this one. */
function nextPart(input: RdbInput, kind: number): RdbInput {
  if (input.length() !== kind) throw damaged("a part of a JSON document has the wrong kind");
  return input;
}

/** Reads all parts of any module's value, and their end. Each comes with its kind, and a number comes as text. */
export function* moduleParts(input: RdbInput): Generator<[kind: number, part: ByteString], void, void> {
  for (let kind = input.length(); kind !== Part.end; kind = input.length()) {
    if (kind === Part.signed || kind === Part.unsigned) yield [kind, String(input.length64())];
    else if (kind === Part.float || kind === Part.double) {
      const start = input.at;
      input.skip(kind === Part.float ? 4 : 8);
      yield [kind, input.bytes.toString("hex", start, input.at)];
    } else if (kind === Part.string) yield [kind, input.string()];
    else throw unsupported(`The part ${kind} of a module's data`);
  }
}

/** Passes over all parts, and their end. */
export function skipModule(input: RdbInput): void {
  for (let kind = input.length(); kind !== Part.end; kind = input.length()) {
    if (kind === Part.signed || kind === Part.unsigned) input.length64();
    else if (kind === Part.float) input.skip(4);
    else if (kind === Part.double) input.skip(8);
    else if (kind === Part.string) input.skipString();
    else throw unsupported(`The part ${kind} of a module's data`);
  }
}
