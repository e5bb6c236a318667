// The names of a few rows with a common prefix, such as the consumer groups of a stream. Reading the rows by name is far cheaper than a scan.
//
// The caller has an *edition*: a number in the data that rises whenever such a row is added. So names stay true for their edition, and writes
// need not tell this cache of anything. A name whose row was deleted is simply not found.
//
// Names come only from committed rows, and only sessions use them: an older snapshot may still have a row that was deleted before they were listed.
// They lie in the table of nodes, as the only node of their prefix.
import type { ByteString } from "../../../base/primitives/index";
import { getU32String, packString, u32String, unpackStrings } from "../../../storage/engine/index";
import type { NodeTable } from "./node-table";

/** Beyond this number of rows, a scan costs no more. */
const MAX_NAMES = 32;
const EDITION_BYTES = 4;

export function knownNames(nodes: NodeTable, prefix: ByteString, edition: number): ByteString[] | undefined {
  const known = nodes.use(prefix)?.nodes.get(0)?.value;
  if (known === undefined || getU32String(known, 0) !== edition) return undefined;
  return unpackStrings(known.slice(EDITION_BYTES));
}

/** `keys` are those of all rows with the prefix. */
export function keepNames(
  nodes: NodeTable,
  prefix: ByteString,
  edition: number,
  keys: readonly ByteString[],
): void {
  if (keys.length > MAX_NAMES) return;
  // `join` makes one flat string. Pieces would keep the page in memory.
  const value = [u32String(edition), ...keys.map((key) => packString(key.slice(prefix.length)))].join("");
  nodes.replace(prefix, 0, { value, sequence: 0 });
}
