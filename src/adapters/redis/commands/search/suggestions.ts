// Lists of suggestions, which complete what a user has begun to type. A list is a sorted set whose scores are all 0. So its members are in the
// order of their bytes, and it is stored, moved and dumped like any other. A member is
//
//   text in lower case ‖ 00 ‖ text ‖ 00 ‖ score in decimal, and perhaps ‖ 00 ‖ payload

import { prefixEnd } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { loaded } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import { Words, editDistance, firstOf, fromUtf8, lowerCase, refusal, toUtf8 } from "../../../../search/index";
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
function* ranksOf(set: SortedSetView, start: ByteString): Steps<readonly [from: number, to: number]> {
  return [
    yield* loaded(() => set.countBefore(ZERO + start)),
    yield* loaded(() => set.countBefore(prefixEnd(ZERO + start)!)),
  ];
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
    INCR: () => (given.increments = true),
    PAYLOAD: (option) => (given.payload = words.next(option)),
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
  const [flags, characters] = [new Set<string>(), fromUtf8(start).length];
  const note = (option: string): unknown => flags.add(option);
  let most = 5;
  words.options({
    FUZZY: note,
    WITHSCORES: note,
    WITHPAYLOADS: note,
    MAX: (option) => (most = words.integer(option, 1, MAX.results)),
  });
  const isNear = (lower: ByteString): boolean =>
    [-1, 0, 1].some(
      (more) => editDistance(toUtf8(fromUtf8(lower).slice(0, characters + more)), start, 1) <= 1,
    );
  const ranked = (element: ByteString): Suggestion | [] => {
    const found = suggestionOf(memberOf(element));
    const share = found === undefined ? 0 : found.lower.startsWith(start) ? 1 : isNear(found.lower) ? 0.5 : 0;
    return share === 0
      ? []
      : {
          ...found!,
          score: (share * found!.score) / Math.sqrt(1 + Math.abs(found!.lower.length - start.length)),
        };
  };
  const set = yield* loaded(() => readSortedSet(context));
  if (set === undefined) return;
  let best: Suggestion[] = [];
  if (set !== null) {
    const [from, to] = yield* ranksOf(set, flags.has("FUZZY") ? "" : start);
    if (to - from > MAX.results) yield "long";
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
