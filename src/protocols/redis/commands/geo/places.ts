// GEOADD, GEODIST, GEOHASH and GEOPOS: places are members of a sorted set, and their scores are cells of a grid (grid.ts).
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { ERR_SYNTAX, ERR_UNIT } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { addGiven } from "../sorted-sets/additions";
import type { Option } from "../sorted-sets/additions";
import { replyToEachMember } from "../sorted-sets/lookups";
import { scoreOf } from "../sorted-sets/scores";
import { readSortedSet } from "../sorted-sets/sorted-set-view";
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

/** GEODIST key member1 member2 [M | KM | FT | MI] */
export function geodist(context: DataContext): void | NotReady {
  const { args, reply } = context;
  if (args.count > 5) return reply.error(ERR_SYNTAX);
  const metersPerUnit = args.count === 5 ? unitAt(args, 4) : 1;
  if (metersPerUnit === undefined) return reply.error(ERR_UNIT);
  const set = readSortedSet(context);
  if (set === notReady || set === undefined) return set;
  const [a, b] = [2, 3].map((at) => set?.scoreOf(args.string(at)) ?? null);
  if (a === notReady || b === notReady) return notReady;
  if (!a || !b) return reply.null();
  replyDistance(reply, distanceM(positionOf(scoreOf(a)), positionOf(scoreOf(b))) / metersPerUnit);
}

export function replyDistance(reply: ReplyWriter, distance: number): void {
  reply.bulk(distance.toFixed(DISTANCE_DIGITS));
}

export function geopos(context: DataContext): void | NotReady | Steps {
  const { reply } = context;
  return replyToEachMember(context, (score) =>
    score === null ? reply.nullArray() : replyPosition(reply, positionOf(score)),
  );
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
  return replyToEachMember(context, (score) =>
    score === null ? reply.null() : reply.bulk(geohashOf(positionOf(score))),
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
