// Reads the files of a DynamoDB export: lines of `{"Item": …}` in DynamoDB's JSON, usually gzipped. AWS writes this folder:
//
//   manifest-summary.json     the format, and the number of items
//   manifest-files.json
//   data/….json.gz
import { createReadStream, readFileSync, readdirSync, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { basename, join } from "node:path";
import { pipeline } from "node:stream";
import type { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { BasaltError, errorText } from "../../base/index";

export interface Export {
  readonly files: readonly string[];
  readonly bytes: number;
  /** By the manifest, if there is one. */
  readonly items: number | undefined;
}

export interface ExportLine {
  /** Such as "data/a.json.gz, line 7". */
  readonly place: string;
  readonly item: object;
  readonly bytes: number;
}

interface Summary {
  readonly outputFormat?: string;
  readonly exportType?: string;
  readonly itemCount?: number;
}

/** No request can carry more. */
const MAX_LINE_BYTES = 16 * 1024 * 1024;
const GZIP = Buffer.from([0x1f, 0x8b]);
const NEWLINE = 0x0a;

function unreadable(place: string, why: string): BasaltError {
  return new BasaltError("BAD_OPTION", `${place} cannot be imported: ${why}. Nothing was changed.`);
}

/** `path` is one file, or a folder with an export. */
export function exportAt(path: string): Export {
  try {
    const isFolder = statSync(path).isDirectory();
    const all = isFolder
      ? readdirSync(path, { recursive: true, encoding: "utf8" }).map((name) => join(path, name))
      : [];
    const summaries = all.filter((file) => basename(file) === "manifest-summary.json");
    if (summaries.length > 1) throw new Error("it has several exports, so name the folder of one");
    const summary =
      summaries[0] === undefined ? {} : (JSON.parse(readFileSync(summaries[0], "utf8")) as Summary);
    if (summary.outputFormat === "ION" || summary.exportType === "INCREMENTAL_EXPORT")
      throw new Error("only a full export in the format DYNAMODB_JSON can be read");
    const isData = (file: string): boolean =>
      /\.json(\.gz)?$/.test(file) && !basename(file).startsWith("manifest-");
    const files = isFolder ? all.filter(isData).sort() : [path];
    if (files.length === 0) throw new Error("it has no files that end in .json or .json.gz");
    return {
      files,
      bytes: files.reduce((sum, file) => sum + statSync(file).size, 0),
      items: summary.itemCount,
    };
  } catch (error) {
    throw unreadable(path, errorText(error));
  }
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

async function* linesOf(content: Readable): AsyncGenerator<string> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of content as AsyncIterable<Buffer>) {
    const from = rest.length;
    rest = Buffer.concat([rest, chunk]);
    for (let end = rest.indexOf(NEWLINE, from); end >= 0; end = rest.indexOf(NEWLINE)) {
      yield rest.toString("utf8", 0, end);
      rest = rest.subarray(end + 1);
    }
    if (rest.length > MAX_LINE_BYTES) throw new Error("the line is longer than any item");
  }
  yield rest.toString();
}

/** `read` gets the number of bytes of each piece of a file. Throws BasaltError BAD_OPTION. */
export async function* itemsOf({ files }: Export, read: (bytes: number) => void): AsyncGenerator<ExportLine> {
  for (const file of files) {
    let number = 1;
    try {
      for await (const line of linesOf(await contentOf(file, read))) {
        if (line.trim() !== "") {
          const item = (JSON.parse(line) as { readonly Item?: unknown } | null)?.Item;
          if (typeof item !== "object" || item === null) throw new Error('a line must be {"Item": {…}}');
          yield { place: `${file}, line ${number}`, item, bytes: Buffer.byteLength(line) };
        }
        number++;
      }
    } catch (error) {
      throw unreadable(`${file}, line ${number},`, errorText(error));
    }
  }
}
