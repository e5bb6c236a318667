// Reads items from CSV, by the rules of DynamoDB's own import: the first line names the attributes, and an empty cell is left out. Keys have
// the types that the table gives them. Other cells are strings, unless their column has a type: `cents:N`.
import { Readable, pipeline } from "node:stream";
import { CsvError, parse } from "csv-parse";
import type { Info } from "csv-parse";
import { BadLine } from "./item-text";
import type { FileItem } from "./item-text";
import type { TableKey, TypedName } from "./table-key";

const MAX_ROW_BYTES = 16 * 1024 * 1024;
const DELIMITERS = [",", ";", "\t", "|"];
/** Excel reads and writes such a line before the names. */
const DELIMITER_LINE = /^"?sep=(.)"?[\r\n]/;
const TYPED_COLUMN = /^(.+):(S|N|B|BOOL)$/s;
const MISTAKES: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: "a quote is not closed",
  CSV_INVALID_CLOSING_QUOTE: 'a cell goes on after its closing quote. Inside quotes, write a quote as ""',
  INVALID_OPENING_QUOTE:
    'a cell has a quote, but does not begin with one. Put the cell in quotes, and write the quote as ""',
  CSV_MAX_RECORD_SIZE: "the row is longer than any item",
};

/** `start` is the beginning of `text`. */
export async function* csvItems(
  text: AsyncIterable<string>,
  start: string,
  key: TableKey,
): AsyncGenerator<FileItem> {
  const named = DELIMITER_LINE.exec(start)?.[1];
  const delimiter = named ?? delimiterOf(start, key);
  const [, ...laterNames] = /^.*/.exec(start.trimStart())![0].split(delimiter);
  const parser = parse({
    delimiter,
    // In "id, name", the space belongs to the delimiter.
    ltrim: laterNames.length > 0 && laterNames.every((name) => name.startsWith(" ")),
    record_delimiter: ["\r\n", "\n", "\r"],
    from_line: named === undefined ? 1 : 2,
    relax_column_count: true,
    max_record_size: MAX_ROW_BYTES,
    info: true,
  });
  // An error destroys the parser, and so reaches the loop.
  const rows = pipeline(Readable.from(text), parser, () => undefined);
  let columns: readonly TypedName[] | undefined;
  let nextLine = named === undefined ? 1 : 2;
  try {
    for await (const { record, info } of rows as AsyncIterable<{ record: string[]; info: Info }>) {
      const line = nextLine;
      nextLine = info.lines + 1;
      if (record.every((cell) => cell.trim() === "")) continue;
      if (columns === undefined) columns = columnsOf(record, key, line);
      else yield { line, item: itemOf(record, columns, line) };
    }
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    throw new BadLine(parser.info.lines, MISTAKES[error.code] ?? `it is not valid CSV (${error.code})`);
  }
}

/** The most frequent one in the first line. Names in quotes and those of the key may have any character. */
function delimiterOf(start: string, { defined }: TableKey): string {
  const names = /^.*/.exec(start.replace(/"[^"]*"/g, "").trimStart())![0];
  const rest = defined.reduce((line, { name }) => line.replace(name, ""), names);
  const countOf = (delimiter: string): number => rest.split(delimiter).length;
  return DELIMITERS.reduce((best, each) => (countOf(each) > countOf(best) ? each : best));
}

function columnsOf(cells: readonly string[], { primary, defined }: TableKey, line: number): TypedName[] {
  const columns = cells.map((cell) => {
    const [, name = cell.trim(), type] = TYPED_COLUMN.exec(cell.trim()) ?? [];
    return { name, type: type ?? defined.find((each) => each.name === name)?.type ?? "S" };
  });
  const names = columns.map(({ name }) => name).filter((name) => name !== "");
  const missing = primary.find(({ name }) => !names.includes(name));
  if (missing !== undefined) {
    const found = JSON.stringify(names).slice(1, -1).slice(0, 200);
    throw new BadLine(
      line,
      `the first row of CSV must name the columns, and the key "${missing.name}" is not among ${found}`,
    );
  }
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw new BadLine(line, `two columns are named "${twice}"`);
  return columns;
}

function itemOf(cells: readonly string[], columns: readonly TypedName[], line: number): object {
  if (cells.every((cell, at) => cell.trim().replace(TYPED_COLUMN, "$1") === columns[at]?.name))
    throw new BadLine(line, "it repeats the names of the columns. Remove it");
  const unnamed = cells.findIndex((cell, at) => cell !== "" && (columns[at]?.name ?? "") === "");
  if (unnamed >= 0)
    throw new BadLine(
      line,
      `column ${unnamed + 1} has a value, but no name. If a cell has the delimiter, put it in quotes`,
    );
  if (columns.slice(cells.length).some(({ name }) => name !== ""))
    throw new BadLine(line, `it has only ${cells.length} of the ${columns.length} columns`);
  return Object.fromEntries(
    cells.flatMap((cell, at) =>
      cell === "" ? [] : [[columns[at]!.name, valueOf(cell, columns[at]!, line)]],
    ),
  );
}

function valueOf(cell: string, { name, type }: TypedName, line: number): object {
  if (type !== "BOOL") return { [type]: type === "S" ? cell : cell.trim() };
  const word = cell.trim().toLowerCase();
  if (word !== "true" && word !== "false") throw new BadLine(line, `"${name}" must be true or false`);
  return { BOOL: word === "true" };
}
