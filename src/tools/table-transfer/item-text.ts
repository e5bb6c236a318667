// Turns a file of items into text, piece by piece. It may be gzipped, and in UTF-8 or UTF-16.
import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import { pipeline } from "node:stream";
import type { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { wideEncodingOf } from "../../base/config/index";

/** A mistake in a file. Its message continues the sentence "… cannot be imported: ". */
export class BadLine extends Error {
  constructor(
    readonly line: number,
    why: string,
  ) {
    super(why);
  }
}

export interface FileItem {
  /** The line on which it begins. */
  readonly line: number;
  /** In DynamoDB's JSON. */
  readonly item: object;
}

const GZIP = Buffer.from([0x1f, 0x8b]);
const NOT_TEXT: readonly (readonly [RegExp, string])[] = [
  [/^PK\x03\x04/, "it is a ZIP archive or a workbook. Unpack it, or save the sheet as CSV"],
  [/^\x28\xb5\x2f\xfd/, "it is compressed with zstd. Unpack it first"],
  [/^(REDIS|VALKEY)\d{3}/, "it is a dump of Redis. Leave out --table"],
];

/** `read` gets the number of bytes of each piece of the file. A byte order mark is left out. */
export async function* textOf(file: string, read: (bytes: number) => void): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let line = 1;
  const decoded = (chunk?: Buffer): string => {
    try {
      return decoder?.decode(chunk, { stream: chunk !== undefined }) ?? "";
    } catch {
      throw new BadLine(line + validLinesIn(chunk), "it is not in UTF-8. Save the file in that encoding");
    }
  };
  for await (const chunk of (await contentOf(file, read)) as AsyncIterable<Buffer>) {
    if (decoder === undefined) {
      const other = NOT_TEXT.find(([start]) => start.test(chunk.toString("latin1", 0, 16)));
      if (other !== undefined) throw new Error(other[1]);
      decoder = new TextDecoder(wideEncodingOf(chunk) ?? "utf-8", { fatal: true });
    }
    const text = decoded(chunk);
    for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) line++;
    yield text;
  }
  yield decoded();
}

function validLinesIn(chunk: Buffer = Buffer.alloc(0)): number {
  // The piece may begin in the middle of a character.
  const lines = chunk
    .toString("latin1")
    .replace(/^[\x80-\xbf]{1,3}/, "")
    .split("\n");
  return Math.max(
    0,
    lines.findIndex((line) => !isUtf8(Buffer.from(line, "latin1"))),
  );
}

async function contentOf(file: string, read: (bytes: number) => void): Promise<Readable> {
  const handle = await open(file);
  const { buffer } = await handle
    .read(Buffer.alloc(GZIP.length), 0, GZIP.length, 0)
    .finally(() => handle.close());
  const stream = createReadStream(file).pause();
  stream.on("data", (chunk) => read(chunk.length));
  // An error destroys the last stream, and so reaches its reader.
  return buffer.equals(GZIP) ? pipeline(stream, createGunzip(), () => undefined) : stream;
}
