// Random uses of SCAN, HSCAN, SSCAN and ZSCAN, from the first cursor to the last.
import type { ByteString, SeededRandom } from "../../src/base/primitives/index";
import { itemsOf, render } from "./typed-client";
import type { TypedClient } from "./typed-client";

export interface WholeScan {
  /** The command up to its cursor. */
  readonly begin: readonly ByteString[];
  readonly options: readonly ByteString[];
  readonly tags: readonly string[];
}

/** The command that scans a value, by the value's type. */
const SCANS: ReadonlyMap<string, string> = new Map([
  ["hash", "HSCAN"],
  ["set", "SSCAN"],
  ["zset", "ZSCAN"],
]);

/** Scans the value of `key`, which has this type, or all keys. */
export function randomScan(random: SeededRandom, key: ByteString, type: string): WholeScan {
  const scan = SCANS.get(type);
  const begin = scan !== undefined && random.chance(0.6) ? [scan, key] : ["SCAN"];
  const name = begin[0]!;
  const options: ByteString[] = [];
  const tags = [name];
  const add = (...words: ByteString[]): void => {
    options.push(...words);
    tags.push(`${name} ${words[0]!}`);
  };
  const patterns =
    name === "SCAN" ? ["*", "n*", "[sh]:*", "*1", "nothing"] : ["*", "f*", "m1*", "[f7]*", "", "nothing"];
  if (random.chance(0.5)) add("MATCH", random.pick(patterns));
  if (random.chance(0.5)) add("COUNT", random.pick(["1", "2", "7", "100", "9223372036854775807"]));
  if (name === "SCAN" && random.chance(0.5))
    add("TYPE", random.pick(["string", "HASH", "zset", "list", "stream", "nothing"]));
  return { begin, options, tags };
}

/** The keys of SCAN, the members of SSCAN, or the items of HSCAN and ZSCAN in pairs. */
export async function scanAll(client: TypedClient, { begin, options }: WholeScan): Promise<string[]> {
  const found = new Set<string>();
  const width = begin[0] === "HSCAN" || begin[0] === "ZSCAN" ? 2 : 1;
  for (let cursor = "0"; ;) {
    const reply = await client.call(...begin, cursor, ...options);
    // Valkey refuses an unknown type. The others find no key of it.
    if (render(reply).startsWith("-ERR unknown type name")) return [];
    const [next, page] = itemsOf(reply);
    // The difference "zscan-scores".
    const isScore = (index: number): boolean => begin[0] === "ZSCAN" && index % 2 === 1;
    const items = itemsOf(page!).map((item, i) => (isScore(i) ? String(Number(item.value)) : render(item)));
    for (let i = 0; i < items.length; i += width) found.add(items.slice(i, i + width).join(" = "));
    cursor = String(next!.value);
    if (cursor === "0") return [...found].sort();
  }
}
