// Lists of suggestions, which complete what a user has begun to type. A list is a sorted set whose scores are all 0. So its members are in the
// order of their bytes, and it is stored, moved and dumped like any other. A member is
//
//   text in lower case ‖ 00 ‖ text ‖ 00 ‖ score in decimal, and perhaps ‖ 00 ‖ payload

import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import {
  Words,
  editDistance,
  firstOf,
  foldedCase,
  fromUtf8,
  lowerCase,
  refusal,
  toUtf8,
} from "../../../../database/search/index";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { writeReply } from "../nested-replies";
import { memberOf, scoreBytes } from "../sorted-sets/scores";
import { openSortedSet, saveShortened } from "../sorted-sets/sorted-set-editor";
import { readSortedSet } from "../sorted-sets/sorted-set-view";
import type { SortedSetView } from "../sorted-sets/sorted-set-view";
import { wordsFrom } from "./search-context";

const ZERO = scoreBytes(0);
const MAX = { textBytes: 1024, payloadBytes: 16 * 1024, results: 1000 };
/** Folded letters, and how a member may spell them in lower case. */
const SPELLINGS = Object.entries({ i: ["i", "ı", "i\u0307"], s: ["s"], ss: ["ß"], σ: ["σ", "ς"] }).flatMap(
  ([folded, all]) => all.map((spelling) => [toUtf8(folded), toUtf8(spelling)] as const),
);

type Ranks = readonly [from: number, to: number];

interface Suggestion {
  readonly lower: ByteString;
  readonly text: ByteString;
  readonly score: number;
  readonly payload: ByteString | null;
}

/** undefined if ZADD has added the member. */
function suggestionOf(member: ByteString): Suggestion | undefined {
  const [lower = "", text = "", score] = member.split("\0", 3);
  if (score === undefined || !Number.isFinite(Number(score))) return undefined;
  const payloadAt = lower.length + text.length + score.length + 3;
  return {
    lower,
    text,
    score: Number(score),
    payload: payloadAt > member.length ? null : member.slice(payloadAt),
  };
}

function textIn({ args }: DataContext): ByteString {
  const text = args.string(2);
  if (text.length > MAX.textBytes || text.includes("\0"))
    throw refusal(`A suggestion has at most ${MAX.textBytes} bytes, and no zero byte`);
  return text;
}

/** Of the members that begin with `start`. */
function* ranksOf(set: SortedSetView, start: ByteString): Steps<Ranks> {
  return [
    yield* loaded(() => set.countBefore(ZERO + start)),
    yield* loaded(() => set.countBefore(prefixEnd(ZERO + start)!)),
  ];
}

/** Of the members that begin with any spelling of `lower`, in order and each once. Only spellings that the list has are followed. */
function* ranksOfSpellings(set: SortedSetView, lower: ByteString): Steps<readonly Ranks[]> {
  const found = [yield* ranksOf(set, lower)];
  const begun: (readonly [spelled: ByteString, rest: ByteString])[] = [["", foldedCase(lower)]];
  for (const [spelled, rest] of begun) {
    if (spelled === lower && rest === "") continue;
    const ranks = spelled === "" ? undefined : yield* ranksOf(set, spelled);
    if (ranks !== undefined && ranks[0] === ranks[1]) continue;
    if (rest === "") found.push(ranks ?? found[0]!);
    else begun.push(...nextSpellings(rest).map(([more, after]) => [spelled + more, after] as const));
  }
  let end = 0;
  return found
    .sort((one, other) => one[0] - other[0])
    .flatMap(([from, to]) => {
      const start = Math.max(from, end);
      end = Math.max(end, to);
      return start < to ? [[start, to] as const] : [];
    });
}

/** The spellings of a folded text up to its first letter that has several, each with the rest of the text. */
function nextSpellings(text: ByteString): (readonly [spelled: ByteString, rest: ByteString])[] {
  const at = text.search(/[is]|\xcf\x83/);
  if (at < 0) return [[text, ""]];
  const rest = text.slice(at);
  return SPELLINGS.filter(([folded]) => rest.startsWith(folded) || folded.startsWith(rest)).map(
    ([folded, spelling]) => [text.slice(0, at) + spelling, rest.slice(folded.length)],
  );
}

function headOf(text: ByteString): ByteString {
  return `${lowerCase(text)}\0${text}\0`;
}

function* memberWith(set: SortedSetView, text: ByteString): Steps<ByteString | undefined> {
  const [from, to] = yield* ranksOf(set, headOf(text));
  return from === to ? undefined : memberOf((yield* loaded(() => set.slice(from, from + 1)))[0]!);
}

export function* add(context: DataContext): Steps {
  const [text, words] = [textIn(context), new Words(wordsFrom(context.args, 3))];
  const score = words.number("the score", -1e100, 1e100);
  const given: { increments?: boolean; payload?: ByteString } = {};
  words.options({
    INCR: () => {
      given.increments = true;
    },
    PAYLOAD: (option) => {
      given.payload = words.next(option);
    },
  });
  if ((given.payload?.length ?? 0) > MAX.payloadBytes)
    throw refusal(`A payload has at most ${MAX.payloadBytes} bytes`);
  const set = yield* loaded(() => openSortedSet(context));
  if (set === undefined) return;
  const oldMember = yield* memberWith(set, text);
  const old = suggestionOf(oldMember ?? "");
  const payload = given.payload ?? old?.payload ?? null;
  const member = `${headOf(text)}${score + (given.increments === true ? (old?.score ?? 0) : 0)}${payload === null ? "" : `\0${payload}`}`;
  if (member !== oldMember) {
    const stored = yield* loaded(() => set.scoreOf(member));
    yield* loaded(() => set.put(member, stored, 0));
    if (oldMember !== undefined) yield* loaded(() => set.remove(oldMember, ZERO));
    set.save();
    notify(context, NotificationClass.sortedSet, "zadd", set.key);
  }
  context.reply.integer(set.length);
}

export function* remove(context: DataContext): Steps {
  const text = textIn(context);
  const set = yield* loaded(() => openSortedSet(context));
  if (set === undefined) return;
  const member = yield* memberWith(set, text);
  if (member !== undefined) {
    yield* loaded(() => set.remove(member, ZERO));
    saveShortened(context, set, "zrem");
  }
  context.reply.integer(Number(member !== undefined));
}

export function* count(context: DataContext): Steps {
  const set = yield* loaded(() => readSortedSet(context));
  if (set !== undefined) context.reply.integer(set?.length ?? 0);
}

/** A short completion ranks higher than a long one, and one that needs a correction has half its score. FUZZY reads the whole list. */
export function* get(context: DataContext): Steps {
  const { args, reply } = context;
  const [start, words] = [lowerCase(textIn(context)), new Words(wordsFrom(args, 3))];
  const folded = foldedCase(start);
  const [flags, characters] = [new Set<string>(), fromUtf8(folded).length];
  const note = (option: string): unknown => flags.add(option);
  let most = 5;
  words.options({
    FUZZY: note,
    WITHSCORES: note,
    WITHPAYLOADS: note,
    MAX: (option) => {
      most = words.integer(option, 1, MAX.results);
    },
  });
  const isNear = (lower: ByteString): boolean =>
    [-1, 0, 1].some(
      (more) => editDistance(toUtf8(fromUtf8(lower).slice(0, characters + more)), folded, 1) <= 1,
    );
  const ranked = (element: ByteString): Suggestion | [] => {
    const found = suggestionOf(memberOf(element));
    if (found === undefined) return [];
    const own = foldedCase(found.lower);
    const share = found.lower.startsWith(start) || own.startsWith(folded) ? 1 : isNear(own) ? 0.5 : 0;
    return share === 0
      ? []
      : {
          ...found,
          score: (share * found.score) / Math.sqrt(1 + Math.abs(found.lower.length - start.length)),
        };
  };
  const set = yield* loaded(() => readSortedSet(context));
  if (set === undefined) return;
  let best: Suggestion[] = [];
  if (set !== null) {
    const all = yield* ranksOfSpellings(set, flags.has("FUZZY") ? "" : start);
    if (all.reduce((sum, [from, to]) => sum + to - from, 0) > MAX.results) yield "long";
    for (const [from, to] of all)
      yield* set.eachPage(from, to, false, (elements) => {
        best = firstOf([...best, ...elements.flatMap(ranked)], most, (one, other) => other.score - one.score);
      });
  }
  writeReply(
    reply,
    best.flatMap(({ text, score, payload }) => [
      text,
      ...(flags.has("WITHSCORES") ? [() => reply.double(score)] : []),
      ...(flags.has("WITHPAYLOADS") ? [payload] : []),
    ]),
  );
}
