// Writes the parts of a dump file beside the values themselves. file-reader.ts shows how they follow one another.
import type { ByteString } from "../../base/primitives/index";
import type { Crc64 } from "./crc64";
import { damaged } from "./errors";
import { Opcode, WRITTEN_VERSION } from "./format";
import type { RdbInput } from "./rdb-input";
import type { RdbOutput } from "./rdb-output";

/** The beginning of the file. `facts` are pairs of names and values, such as redis-ver. */
export function fileHead(output: RdbOutput, facts: readonly (readonly [ByteString, ByteString])[]): void {
  output.raw(`REDIS${String(WRITTEN_VERSION).padStart(4, "0")}`);
  for (const [name, value] of facts) {
    output.byte(Opcode.auxiliary);
    output.string(name);
    output.string(value);
  }
}

/** The beginning of a database. */
export function sectionHead(output: RdbOutput, database: number, keys: number, expiring: number): void {
  output.byte(Opcode.database);
  output.length(database);
  output.byte(Opcode.resize);
  output.length(keys);
  output.length(expiring);
}

/** Everything of a key that precedes its value. */
export function keyHead(output: RdbOutput, type: number, name: ByteString, expiryMs: number): void {
  if (expiryMs !== 0) {
    output.byte(Opcode.expiryMs);
    output.int64(expiryMs);
  }
  output.byte(type);
  output.string(name);
}

/** The end of the file. `sum` has seen all bytes before it. */
export function fileEnd(sum: Crc64): Buffer {
  const end = Buffer.of(Opcode.end);
  return Buffer.concat([end, sum.add(end).digest()]);
}

/** FUNCTION DUMP and dump files have libraries in the same form: f5 ‖ code, one after another. */
export function writeLibrary(output: RdbOutput, code: ByteString): void {
  output.byte(Opcode.function);
  output.string(code);
}

/** The code of all libraries up to the end of the input. */
export function readLibraries(input: RdbInput): ByteString[] {
  const codes: ByteString[] = [];
  while (input.at < input.end) {
    if (input.byte() !== Opcode.function) throw damaged("something else than a function was found");
    codes.push(input.string());
  }
  return codes;
}
