// Reads keys and the elements of a collection piece by piece, and fills a page from the pieces.
import type { Binary, Param } from "../../../client/index";
import { ESCAPED_BYTE, isNamed, shown, unescaped } from "./values";

export interface Piece<Row> {
  readonly rows: readonly Row[];
  /** null at the end. */
  readonly next: string | null;
}

export interface ElementRow {
  /** Its index in a list. */
  readonly at: number;
  readonly cells: readonly unknown[];
  /** Only for a field of a hash that expires. */
  readonly ttlMs?: number;
}

interface Wish {
  readonly cursor: string | undefined;
  /** How many to look at, and how many the page still needs. */
  readonly count: number;
  readonly needed: number;
  /** The search; empty for everything. */
  readonly text: string;
}

/** Runs a command whose $1 is the key, and resolves with the rows of its reply. */
export type KeyCommand = (command: string, ...params: readonly Param[]) => Promise<readonly unknown[]>;
export type Pieces = (run: KeyCommand, wish: Wish) => Promise<Piece<ElementRow>>;

const WIDEST = 5000;

/** The slow log leaves out a scan with this first option. The next MATCH replaces it. */
export const OWN_SCAN = ["MATCH", "basalt-console"] as const;

/** A text without the signs of a pattern may stand anywhere in a name. */
export function patternOf(text: string): string | Binary {
  // As in Redis, "**" would miss the empty name.
  if (text === "") return "*";
  return unescaped(/[*?[\\]/.test(text.replace(ESCAPED_BYTE, "")) ? text : `*${text}*`);
}

/** Hears what a search has found so far. If it returns false, the page ends there. */
export type GoesOn<Row> = (rows: readonly Row[], lookedAt: number) => boolean;

/** Looks at more and more at once, so that a rare match needs few requests. A page can be longer than `size`. */
export async function fullPage<Row>(
  size: number,
  start: string | undefined,
  goesOn: GoesOn<Row>,
  read: (wish: Omit<Wish, "text">) => Promise<Piece<Row>>,
): Promise<Piece<Row>> {
  const rows: Row[] = [];
  for (let [cursor, count, lookedAt] = [start, size, 0]; ;) {
    const { rows: found, next } = await read({ cursor, count, needed: size - rows.length });
    rows.push(...found);
    lookedAt += count;
    if (next === null || rows.length >= size || !goesOn(rows, lookedAt)) return { rows, next };
    cursor = next;
    if (found.length * 4 < size) count = Math.min(WIDEST, count * 4);
  }
}

export function rowsOf(elements: readonly unknown[], width: number, first = 0): ElementRow[] {
  return Array.from({ length: elements.length / width }, (_, at) => ({
    at: first + at,
    cells: elements.slice(at * width, (at + 1) * width),
  }));
}

/** A reply that has names and values in turn. */
export function fieldsOf(reply: unknown): ReadonlyMap<unknown, unknown> {
  return new Map(rowsOf(reply as unknown[], 2).map(({ cells }) => [cells[0], cells[1]]));
}

/** A search first runs `lookUp` for the exact name, which a scan may reach last. With a width of 1, it answers 1 or 0. */
export function byScan(command: string, width: number, lookUp: string): Pieces {
  return async (run, { cursor, count, text }) => {
    if (cursor === undefined && text !== "") {
      const name = unescaped(text);
      const [value = null] = await run(`${lookUp} $1 $2`, name);
      const exists = width === 1 ? value === 1 : value !== null;
      return { rows: exists ? rowsOf([name, value].slice(0, width), width) : [], next: "0" };
    }
    const words = [cursor ?? "0", patternOf(text), count];
    const [next, found] = await run(`${command} $1 $2 ${OWN_SCAN.join(" ")} MATCH $3 COUNT $4`, ...words);
    const rows = rowsOf(found as unknown[], width).filter(
      ({ cells }) => text === "" || !isNamed(cells[0], text),
    );
    return { rows, next: next === "0" ? null : (next as string) };
  };
}

/** $2 and $3 are the first and the last index. */
export function byIndex(command: string, width: number): Pieces {
  return async (run, wish) => {
    const first = Number(wish.cursor ?? 0);
    const rows = rowsOf((await run(command, first, first + wish.count)).flat(), width, first);
    return matching(rows, wish, ({ at }) => String(at));
  };
}

export const newestFirst: Pieces = async (run, wish) => {
  const entries = await run("XREVRANGE $1 $2 - COUNT $3", wish.cursor ?? "+", wish.count + 1);
  return matching(rowsOf(entries.flat(), 2), wish, ({ cells }) => cells[0] as string);
};

/** No command searches a list or a stream. `rows` has one more than `count`, unless it reaches the end. */
function matching(
  rows: readonly ElementRow[],
  { count, needed, text }: Wish,
  cursorOf: (row: ElementRow) => string,
): Piece<ElementRow> {
  const matches = ({ cells }: ElementRow): boolean =>
    text === "" || cells.flat().some((cell) => shown(cell, Infinity).includes(text));
  const found = rows.slice(0, count).filter(matches);
  const next = found[needed] ?? rows[count];
  return { rows: found.slice(0, needed), next: next === undefined ? null : cursorOf(next) };
}
