// Finds the files that hold the items of a table, and reads them as JSON or CSV. For an export, AWS writes this folder:
//
//   manifest-summary.json     the format, and the number of items
//   manifest-files.json
//   data/….json.gz
import { readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { errorText } from "../../base/primitives/index";
import type { BasaltError } from "../../base/primitives/index";
import { badOption, decodeText, filesBelow } from "../../base/config/index";
import { csvItems } from "./csv-items";
import { BadLine, textOf } from "./item-text";
import type { FileItem } from "./item-text";
import { jsonItems } from "./json-items";
import type { TableKey } from "./table-key";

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
}

export interface ReadListener {
  /** Gets the number of bytes of each piece of a file. */
  read(bytes: number): void;
  warn(sentence: string): void;
}

interface Summary {
  readonly outputFormat?: string;
  readonly exportType?: string;
  readonly itemCount?: number;
}

const JSON_FILE = /\.(json|jsonl|ndjson)(\.gz)?$/i;
const CSV_FILE = /\.[ct]sv(\.gz)?$/i;

function unreadable(place: string, why: string): BasaltError {
  return badOption(`${place} cannot be imported: ${why}. Nothing was changed.`);
}

/** `path` is one file, or a folder with an export. */
export function exportAt(path: string): Export {
  try {
    const found = path === "-" ? undefined : statSync(path);
    const isFolder = found?.isDirectory() === true;
    if (!isFolder && found?.isFile() !== true)
      throw new Error("items are read twice, which a pipe does not allow. Save them to a file");
    // macOS adds a file ._NAME for each file that it copies to another file system.
    const names = isFolder ? filesBelow(path).filter((name) => !basename(name).startsWith("._")) : [];
    const all = names.map((name) => join(path, name)).sort();
    const summaries = all.filter((file) => basename(file) === "manifest-summary.json");
    if (summaries.length > 1) throw new Error("it has several exports, so name the folder of one");
    const summary =
      summaries[0] === undefined ? {} : (JSON.parse(decodeText(readFileSync(summaries[0])).text) as Summary);
    if (summary.outputFormat === "ION" || summary.exportType === "INCREMENTAL_EXPORT")
      throw new Error("only a full export in the format DYNAMODB_JSON can be read");
    const json = all.filter((file) => JSON_FILE.test(file) && !basename(file).startsWith("manifest-"));
    const files = !isFolder ? [path] : json.length > 0 ? json : all.filter((file) => CSV_FILE.test(file));
    if (files.length === 0) throw new Error("it has no files that end in .json or .csv, with or without .gz");
    return {
      files,
      bytes: files.reduce((sum, file) => sum + statSync(file).size, 0),
      items: summary.itemCount,
    };
  } catch (error) {
    throw unreadable(path, errorText(error));
  }
}

/** Throws BasaltError BAD_OPTION. */
export async function* itemsOf(
  { files }: Export,
  key: TableKey,
  listener?: ReadListener,
): AsyncGenerator<ExportLine> {
  for (const file of files) {
    try {
      for await (const { line, item } of await readerOf(file, key, listener))
        yield { place: `${file}, line ${line}`, item };
    } catch (error) {
      throw unreadable(error instanceof BadLine ? `${file}, line ${error.line},` : file, errorText(error));
    }
  }
}

/** If the name does not tell the format, the first character does. */
async function readerOf(
  file: string,
  key: TableKey,
  listener?: ReadListener,
): Promise<AsyncIterable<FileItem>> {
  let start = "";
  for await (start of textOf(file, () => undefined)) if (start.trim() !== "") break;
  const text = textOf(file, (bytes) => listener?.read(bytes));
  const isJson = JSON_FILE.test(file) || (!CSV_FILE.test(file) && /^\s*[[{]/.test(start));
  return isJson
    ? jsonItems(text, (sentence) => listener?.warn(`Warning: ${file} ${sentence}`))
    : csvItems(text, start, key);
}
