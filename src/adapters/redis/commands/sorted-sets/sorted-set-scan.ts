// ZSCAN returns a small set whole, like Redis. Of a large one it returns pages in the order of the members' 32-bit hashes.
// The cursor is the hash at which the next page begins, as in HSCAN.
import type { ByteString } from "../../../../base/index";
import { loaded } from "../../../../kv/index";
import type { Page, Steps } from "../../../../kv/index";
import {
  MEMBER_ROWS,
  ValueEncoding,
  ValueType,
  contentInRow,
  getU32String,
  nameInRow,
  u32String,
} from "../../../../storage/index";
import { formatFloat } from "../../../../resp/index";
import { ERR_CURSOR } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { FOUND_MAX_BYTES, FoundItems } from "../keyspace/found-items";
import { cursorOf } from "../keyspace/scan-cursor";
import { scanOptionsOf } from "../keyspace/scan-options";
import type { ScanOptions } from "../keyspace/scan-options";
import { countLookup, isWrongType } from "../lookup";
import { elementsOf } from "../strings/string-values";
import { memberOf, scoreOf } from "./scores";
import { ELEMENTS_A_TURN, TREE_ROWS, viewOf } from "./sorted-set-view";

/** One more than the highest hash. */
const HASHES_END = 0x1_0000_0000;
const PAGE = { maxRows: 1000, maxBytes: 256 * 1024 } as const;

export function* zscan(context: DataContext): Steps {
  const { args, connection, reader, reply } = context;
  const cursor = cursorOf(args.string(2), HASHES_END);
  if (cursor === undefined) return reply.error(ERR_CURSOR);
  const database = reader.database(connection.database);
  const key = args.string(1);
  const header = yield* loaded(() => reader.header(database, key));
  countLookup(context, header !== null);
  if (isWrongType(context, header, ValueType.sortedSet)) return;
  const found = new FoundItems();
  let next = HASHES_END;
  if (header !== null) {
    const options = scanOptionsOf(args, 3);
    if (typeof options === "string") return reply.error(options);
    const add = (members: readonly ByteString[], scores: readonly ByteString[]): void => {
      found.add(matching(members, scores, options));
    };
    if (header.encoding === ValueEncoding.packed) {
      const set = viewOf(reader, { database, key, header });
      const elements = yield* loaded(() => set.slice(0, set.length));
      add(elements.map(memberOf), elements);
    } else {
      if (options.count > ELEMENTS_A_TURN) yield "long";
      const prefix = elementsOf(database, key, header);
      next = yield* findMembers(context, prefix, cursor, options.count, found, add);
    }
  }
  reply.array(2);
  reply.bulk(next >= HASHES_END ? "0" : String(next));
  yield* found.replyWith(reply);
}

/** The members that match the pattern, each with its score. */
function matching(
  members: readonly ByteString[],
  scores: readonly ByteString[],
  { glob }: ScanOptions,
): ByteString[] {
  const items: ByteString[] = [];
  members.forEach((member, i) => {
    if (glob === undefined || glob.matches(member)) items.push(member, formatFloat(scoreOf(scores[i]!)));
  });
  return items;
}

/** Finds about `count` members from a hash on. Returns the hash at which the next page begins. */
function* findMembers(
  { reader }: DataContext,
  prefix: ByteString,
  cursor: number,
  count: number,
  found: FoundItems,
  add: (members: readonly ByteString[], scores: readonly ByteString[]) => void,
): Steps<number> {
  const rowAt = (hash: number): ByteString =>
    prefix + (hash >= HASHES_END ? TREE_ROWS : MEMBER_ROWS + u32String(hash));
  const hashAt = prefix.length + MEMBER_ROWS.length;
  let rowsLeft = count;
  let end = HASHES_END;
  if (cursor >= end) return end;
  let lower = rowAt(cursor);
  for (;;) {
    const maxRows = rowsLeft > 0 ? Math.min(PAGE.maxRows, rowsLeft) : PAGE.maxRows;
    const page: Page = yield* loaded(() => reader.scan(lower, rowAt(end), { ...PAGE, maxRows }));
    add(
      page.keys.map((row, i) => nameInRow(row, hashAt, page.values[i]!)),
      page.keys.map((row, i) => contentInRow(row, hashAt, page.values[i]!)),
    );
    rowsLeft -= page.keys.length;
    if (page.next === undefined) return end;
    lower = page.next;
    // The page is full. Only members with the same hash as the last one still belong to it.
    if (rowsLeft <= 0 || found.bytes >= FOUND_MAX_BYTES) end = getU32String(lower, hashAt) + 1;
    yield "pause";
  }
}
