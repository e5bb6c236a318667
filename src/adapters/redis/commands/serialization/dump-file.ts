// Writes all data as a dump file of Redis, from one view of each group.
import type { ByteString } from "../../../../base/index";
import { LOGICAL_DATABASES, isLive, loaded } from "../../../../kv/index";
import type { Page, Reader, ScanLimits, Steps } from "../../../../kv/index";
import {
  Crc64,
  RdbOutput,
  fileEnd,
  fileHead,
  keyHead,
  sectionHead,
  writeLibrary,
} from "../../../../rdb/index";
import {
  Space,
  databaseRange,
  decodeValueHeader,
  hasElementRows,
  keyExpiryOf,
  userKeyOfHeader,
} from "../../../../storage/index";
import { rdbTypeOf, valueToWrite, writeValue } from "./value-writer";

const HEADER_PAGE: ScanLimits = { maxRows: 1000, maxBytes: 256 * 1024 };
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
    for (const reader of readers) yield* writeKeys(reader, reader.database(logical), output, flush);
  }
  pass();
  write(fileEnd(sum));
}

function* countAll(readers: readonly Reader[], logical: number, which: "live" | "lasting"): Steps<number> {
  let count = 0;
  for (const reader of readers) count += yield* reader.countKeys(logical, which);
  return count;
}

function* writeKeys(reader: Reader, database: number, output: RdbOutput, flush: () => void): Steps {
  const { lower, upper } = databaseRange(Space.header, database);
  for (let next: ByteString | undefined = lower; next !== undefined;) {
    const from: ByteString = next;
    const page: Page = yield* loaded(() => reader.scan(from, upper, HEADER_PAGE));
    for (let at = 0; at < page.keys.length; at++) {
      const header = decodeValueHeader(page.values[at]!);
      if (!isLive(reader, header)) continue;
      const key = userKeyOfHeader(page.keys[at]!);
      const value = yield* valueToWrite(reader, { database, key, header });
      keyHead(output, rdbTypeOf(value), key, keyExpiryOf(header));
      yield* writeValue(value, output, flush);
      flush();
      if (hasElementRows(header)) yield "pause";
    }
    next = page.next;
    yield "pause";
  }
}
