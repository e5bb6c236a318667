// Writes all data as a dump file of Redis, from one view of each group.
import type { ByteString } from "../../../../base/primitives/index";
import { LOGICAL_DATABASES, counted, liveHashOf, loaded } from "../../../../database/kv/index";
import type { LiveHash, Reader, Steps } from "../../../../database/kv/index";
import {
  Crc64,
  RdbOutput,
  fileEnd,
  fileHead,
  keyHead,
  sectionHead,
  writeLibrary,
} from "../../../../formats/rdb/index";
import { hasElementRows, keyExpiryOf } from "../../../../storage/engine/index";
import { ROW_PAGE, eachLiveValue } from "../pages";
import { definitionOf } from "../types/value-types";
import type { StoredValue } from "../types/stored-value";

const PART_BYTES = 64 * 1024;

export interface DumpFileOptions {
  readonly compresses: boolean;
  /** The facts in the header of the file. */
  readonly facts: readonly (readonly [ByteString, ByteString])[];
  /** The code of all function libraries. */
  readonly libraries: Iterable<ByteString>;
  /** Whether the file contains the keys. */
  readonly hasKeys: boolean;
  /** Receives the file in parts. */
  readonly write: (part: Buffer) => void;
}

export function* writeDumpFile(
  readers: readonly Reader[],
  { compresses, facts, hasKeys, libraries, write }: DumpFileOptions,
): Steps {
  const output = new RdbOutput(compresses);
  const sum = new Crc64();
  const pass = (): void => {
    const part = output.take();
    sum.add(part);
    write(part);
  };
  const flush = (): void => {
    if (output.size >= PART_BYTES) pass();
  };
  fileHead(output, facts);
  for (const code of libraries) writeLibrary(output, code);
  for (let logical = 0; hasKeys && logical < LOGICAL_DATABASES; logical++) {
    const keys = yield* countAll(readers, logical, "live");
    if (keys === 0) continue;
    const lasting = yield* countAll(readers, logical, "lasting");
    sectionHead(output, logical, keys, Math.max(0, keys - lasting));
    for (const reader of readers) yield* writeKeys(reader, logical, output, flush);
  }
  pass();
  write(fileEnd(sum));
}

function* countAll(readers: readonly Reader[], logical: number, which: "live" | "lasting"): Steps<number> {
  let count = 0;
  for (const reader of readers) count += yield* reader.countKeys(logical, which);
  return count;
}

function writeKeys(reader: Reader, logical: number, output: RdbOutput, flush: () => void): Steps {
  return eachLiveValue(reader, logical, ROW_PAGE.maxRows, function* (stored) {
    const { key, header } = stored;
    const type = definitionOf(header);
    const value = yield* valueToWrite(reader, stored);
    keyHead(output, type.rdbType(value.stored), key, keyExpiryOf(header));
    yield* type.serialize(value, output, flush);
    flush();
    if (hasElementRows(header)) yield "pause";
  });
}

/** A value of any type, without the fields that have expired. */
export function* valueToWrite(reader: Reader, value: StoredValue): Steps<LiveHash> {
  return yield* counted(yield* loaded(() => liveHashOf(reader, value)));
}
