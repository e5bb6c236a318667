// The values of modules. Each has an id, and then parts that follow the number of their kind:
//
//   07 ‖ id ‖ (kind ‖ part) … ‖ 0
//
// The id is the name of the type, in nine letters of six bits, and ten bits for the version of its encoding.
import type { ByteString } from "../base/index";
import { damaged, unsupported } from "./errors";
import type { LzfDecoder } from "./lzf";
import { RdbInput } from "./rdb-input";
import type { ByteRange } from "./rdb-input";
import type { RdbOutput } from "./rdb-output";

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const Part = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const;

export interface ModuleType {
  readonly name: string;
  readonly version: number;
}

/** A JSON document, in Redis and in Valkey. From version 2 on, its first part is its text. */
export const JSON_MODULE: ModuleType = { name: "ReJSON-RL", version: 3 };
const FIRST_JSON_TEXT_VERSION = 2;

/** Begins the names of Basalt's filters and sketches. Those of Redis have other hash functions, so neither can use the other's. */
export const SKETCH_MODULE_PREFIX = "Basalt-";

export function readModuleType(input: RdbInput): ModuleType {
  const id = input.length64();
  const letters = Array.from({ length: 9 }, (_, at) => LETTERS[Number((id >> BigInt(58 - 6 * at)) & 63n)]);
  return { name: letters.join(""), version: Number(id & 1023n) };
}

/** The name of the type of a payload with `RdbType.module`, whose value begins at `at`. */
export function moduleNameAt(bytes: Buffer, at = 1): string {
  return readModuleType(new RdbInput(bytes, at)).name;
}

/** `writeParts` writes what lies between the id and the end. */
export function* writeModuleValue<Step>(
  output: RdbOutput,
  { name, version }: ModuleType,
  writeParts: () => Generator<Step, void, void>,
): Generator<Step, void, void> {
  output.length(
    ([...name].reduce((id, letter) => (id << 6n) | BigInt(LETTERS.indexOf(letter)), 0n) << 10n) |
      BigInt(version),
  );
  yield* writeParts();
  output.length(Part.end);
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

/** Reads a whole value of `JSON_MODULE`, and returns its text. */
export function jsonModuleText(input: RdbInput): ByteRange | LzfDecoder {
  const { version } = readModuleType(input);
  if (version < FIRST_JSON_TEXT_VERSION || version > JSON_MODULE.version)
    throw unsupported(`A JSON document in the encoding ${version}`);
  if (input.length() !== Part.string) throw damaged("a JSON document has no text");
  const text = input.blob();
  skipModule(input);
  return text;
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
