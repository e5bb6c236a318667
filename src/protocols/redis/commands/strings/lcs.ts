// LCS: the longest common subsequence of two strings. Redis refuses strings for which its table would be too large.
// Basalt refuses the same strings, although it needs less memory.
import { loaded, notReady } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import {
  ERR_LCS_LENGTH_AND_INDEXES,
  ERR_LCS_NO_STRINGS,
  ERR_LCS_TOO_LARGE,
  ERR_NOT_INTEGER,
  ERR_SYNTAX,
} from "../../errors";
import type { DataContext } from "../../table/data-context";
import { integerWithin } from "../integer-arguments";
import { areHeadersReady, countLookup } from "../lookup";
import type { StoredValue } from "../types/stored-value";
import { writeReply } from "../nested-replies";
import { commonSubsequence, isTooLarge } from "./common-subsequence";
import type { CommonSubsequence } from "./common-subsequence";
import { eachPart } from "./string-chunks";

/** The number of byte comparisons that fit into one turn. */
const CELLS_AT_ONCE = 4 * 1024 * 1024;

interface Options {
  readonly wants: "text" | "length" | "indexes";
  readonly minMatchLength: number;
  readonly withMatchLength: boolean;
}

/** The options, or the error to reply with. */
function optionsOf({ args }: DataContext): Options | string {
  let wantsIndexes = false;
  let wantsLength = false;
  let withMatchLength = false;
  let minMatchLength = 0;
  for (let i = 3; i < args.count; i++) {
    if (args.isWord(i, "IDX")) wantsIndexes = true;
    else if (args.isWord(i, "LEN")) wantsLength = true;
    else if (args.isWord(i, "WITHMATCHLEN")) withMatchLength = true;
    else if (args.isWord(i, "MINMATCHLEN") && i + 1 < args.count) {
      const length = integerWithin(args, ++i);
      if (length === undefined) return ERR_NOT_INTEGER;
      minMatchLength = Math.max(0, length);
    } else return ERR_SYNTAX;
  }
  if (wantsIndexes && wantsLength) return ERR_LCS_LENGTH_AND_INDEXES;
  const wants = wantsIndexes ? "indexes" : wantsLength ? "length" : "text";
  return { wants, minMatchLength, withMatchLength };
}

/** The options and lengths if the two values can be compared. Otherwise the error to reply with. */
function check(
  context: DataContext,
  headers: readonly (ValueHeader | null)[],
): { options: Options; lengths: readonly number[] } | string {
  if (headers.some((header) => header !== null && header.type !== ValueType.string)) {
    return ERR_LCS_NO_STRINGS;
  }
  const options = optionsOf(context);
  if (typeof options === "string") return options;
  const lengths = headers.map((header) => header?.length ?? 0);
  const { maxBulkBytes } = context.server.settings;
  return isTooLarge(lengths[0]!, lengths[1]!, maxBulkBytes) ? ERR_LCS_TOO_LARGE : { options, lengths };
}

export function* lcs(context: DataContext): Steps {
  const { args, connection, reader, reply } = context;
  const database = reader.database(connection.database);
  yield* loaded(() => areHeadersReady(context, database, 1, 3) || notReady);
  const headers: (ValueHeader | null)[] = [];
  for (const at of [1, 2]) {
    const header = yield* loaded(() => reader.header(database, args.string(at)));
    countLookup(context, header !== null, at);
    headers.push(header);
  }
  const checked = check(context, headers);
  if (typeof checked === "string") return reply.error(checked);
  const { options, lengths } = checked;
  if ((lengths[0]! + 1) * (lengths[1]! + 1) > CELLS_AT_ONCE) yield "long";

  // If one string is empty, the other one need not be read.
  const isEmpty = lengths.includes(0);
  const texts: Buffer[] = [];
  for (const [i, header] of headers.entries()) {
    const string = header === null || isEmpty ? undefined : { database, key: args.string(i + 1), header };
    texts.push(string === undefined ? Buffer.alloc(0) : yield* bytesOf(reader, string));
  }
  write(context, options, yield* commonSubsequence(texts[0]!, texts[1]!, options.wants !== "length"));
}

function* bytesOf(reader: Reader, string: StoredValue): Steps<Buffer> {
  const { length } = string.header;
  const bytes = Buffer.allocUnsafe(length);
  yield* eachPart(reader, string, 0, length, (part, start) => bytes.set(part, start));
  return bytes;
}

function write(
  { reply }: DataContext,
  { wants, minMatchLength, withMatchLength }: Options,
  found: CommonSubsequence,
): void {
  if (wants === "text") return reply.bulk(found.text);
  if (wants === "length") return reply.integer(found.length);
  const ranges = found.ranges.filter(({ length }) => length >= minMatchLength);
  const matches = ranges.map(({ aStart, bStart, length }) => [
    ...[aStart, bStart].map((start) => [start, start + length - 1]),
    ...(withMatchLength ? [length] : []),
  ]);
  writeReply(reply, { matches, len: found.length });
}
