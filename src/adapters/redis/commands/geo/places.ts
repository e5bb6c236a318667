// GEOADD, GEODIST, GEOHASH and GEOPOS: places are members of a sorted set, and their scores are cells of a grid (grid.ts).
import { notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";
import { ERR_SYNTAX, ERR_UNIT } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { eachPart } from "../many-arguments";
import { addGiven } from "../sorted-sets/additions";
import type { Option } from "../sorted-sets/additions";
import { scoreOf } from "../sorted-sets/scores";
import { readSortedSet } from "../sorted-sets/sorted-set-view";
import type { SortedSetView } from "../sorted-sets/sorted-set-view";
import { distanceM } from "./distances";
import type { Position } from "./distances";
import { FINEST, cellAt, positionOf, scoreAt, scoresOf } from "./grid";
import { positionAt, unitAt } from "./search-options";

const OPTIONS = ["NX", "XX", "CH"] as const;
const DISTANCE_DIGITS = 4;
const POSITION_DIGITS = 17;

/** GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member …] */
export function geoadd(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const options = new Set<Option>();
  let at = 2;
  for (; at < args.count; at++) {
    const option = OPTIONS.find((word) => args.isWord(at, word));
    if (option === undefined) break;
    options.add(option);
  }
  const isWhole = at < args.count && (args.count - at) % 3 === 0;
  if (!isWhole || (options.has("NX") && options.has("XX"))) return reply.error(ERR_SYNTAX);
  return addGiven(context, { options, membersAt: at + 2, memberStep: 3 }, (memberAt) => {
    const position = positionAt(args, memberAt - 2);
    return typeof position === "string" ? position : scoreAt(position);
  });
}

/** The positions of the members in the arguments [from, to); null for a member that does not exist. */
function positionsOf(
  context: DataContext,
  set: SortedSetView | null,
  from: number,
  to: number,
): readonly (Position | null)[] | NotReady {
  const positions: (Position | null)[] = [];
  let isReady = true;
  for (let i = from; i < to; i++) {
    const score = set === null ? null : set.scoreOf(context.args.string(i));
    if (score === notReady) isReady = false;
    else positions.push(score === null ? null : positionOf(scoreOf(score)));
  }
  return isReady ? positions : notReady;
}

/** GEODIST key member1 member2 [M | KM | FT | MI] */
export function geodist(context: DataContext): void | NotReady {
  const { args, reply } = context;
  if (args.count > 5) return reply.error(ERR_SYNTAX);
  const metersPerUnit = args.count === 5 ? unitAt(args, 4) : 1;
  if (metersPerUnit === undefined) return reply.error(ERR_UNIT);
  const set = readSortedSet(context);
  if (set === notReady || set === undefined) return set;
  const positions = positionsOf(context, set, 2, 4);
  if (positions === notReady) return notReady;
  const [a, b] = positions;
  if (a === null || b === null) reply.null();
  else replyDistance(reply, distanceM(a!, b!) / metersPerUnit);
}

export function replyDistance(reply: ReplyWriter, distance: number): void {
  reply.bulk(distance.toFixed(DISTANCE_DIGITS));
}

export function geopos(context: DataContext): void | NotReady | Steps {
  const { reply } = context;
  return replyToEach(context, (position) =>
    position === null ? reply.nullArray() : replyPosition(reply, position),
  );
}

/** Replies with an array that has an element for each member in the arguments. */
function replyToEach(
  context: DataContext,
  write: (position: Position | null) => void,
): void | NotReady | Steps {
  const { args, reply } = context;
  const set = readSortedSet(context);
  if (set === notReady || set === undefined) return set;
  return eachPart(context, 2, (from, to): void | NotReady => {
    const positions = positionsOf(context, set, from, to);
    if (positions === notReady) return notReady;
    if (from === 2) reply.array(args.count - 2);
    for (const position of positions) write(position);
  });
}

export function replyPosition(reply: ReplyWriter, { longitude, latitude }: Position): void {
  reply.array(2);
  for (const degrees of [longitude, latitude]) {
    const text = degrees.toFixed(POSITION_DIGITS).replace(/\.?0+$/, "");
    if (reply.protocol === 3) reply.raw(`,${text}\r\n`);
    else reply.bulk(text);
  }
}

/** The digits of a geohash, without letters that look like digits or like one another. */
const GEOHASH_DIGITS = "0123456789bcdefghjkmnpqrstuvwxyz";
/** The last of the 11 digits is always 0, because a score has 2 × 26 bits and not 55. */
const GEOHASH_LENGTH = 11;
const DIGIT_VALUES = 32;

/** GEOHASH key [member …]: strings that other software understands. Their grid covers the poles, too. */
export function geohash(context: DataContext): void | NotReady | Steps {
  const { reply } = context;
  return replyToEach(context, (position) =>
    position === null ? reply.null() : reply.bulk(geohashOf(position)),
  );
}

function geohashOf(position: Position): string {
  const { from: bits } = scoresOf(cellAt(position, FINEST, 90));
  let text = "";
  for (let digit = 1; digit < GEOHASH_LENGTH; digit++) {
    const value = Math.floor(bits / 2 ** (2 * FINEST - 5 * digit)) % DIGIT_VALUES;
    text += GEOHASH_DIGITS[value]!;
  }
  return `${text}0`;
}
