// ZADD, ZINCRBY and ZREM. They cost O(log N) for each given member.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_NOT_FLOAT,
  ERR_SCORE_NAN,
  ERR_SYNTAX,
  ERR_ZADD_GT_LT,
  ERR_ZADD_INCR,
  ERR_ZADD_NX_XX,
} from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { refusesNames } from "../collections/long-names";
import { NotificationClass, notify } from "../key-events";
import { ELEMENTS_A_TURN, LookupPace } from "../pace";
import { scoreOf } from "./scores";
import { openSortedSet, saveChanged, saveShortened } from "./sorted-set-editor";
import type { SortedSetEditor } from "./sorted-set-editor";

const OPTIONS = ["NX", "XX", "GT", "LT", "CH", "INCR"] as const;
const OPTION_MAX_BYTES = 4;
export type Option = (typeof OPTIONS)[number];

/** The members that a command adds to a sorted set. */
interface Given {
  readonly options: ReadonlySet<Option>;
  /** The position of the first member. */
  readonly membersAt: number;
  /** The distance from one member to the next. */
  readonly memberStep: number;
}

interface Additions extends Given {
  readonly scores: readonly number[];
}

/** The score of the member in this argument, or the error to reply with. */
type ScoreReader = (memberAt: number, args: Arguments) => number | string;

export const ZADD: ReadonlySet<Option> = new Set();
export const ZINCRBY: ReadonlySet<Option> = new Set(["INCR"]);

/** The arguments behind the key, or the error to reply with. Like Redis, ZINCRBY takes the options of ZADD. */
function givenOf(args: Arguments, implied: ReadonlySet<Option>): Given | string {
  let options = implied;
  let at = 2;
  for (; at < args.count && args.length(at) <= OPTION_MAX_BYTES; at++) {
    const option = OPTIONS.find((word) => args.isWord(at, word));
    if (option === undefined) break;
    options = new Set([...options, option]);
  }
  const words = args.count - at;
  if (words === 0 || words % 2 !== 0) return ERR_SYNTAX;
  if (options.size > 0) {
    const [nx, gt, lt] = [options.has("NX"), options.has("GT"), options.has("LT")];
    if (nx && options.has("XX")) return ERR_ZADD_NX_XX;
    if ((nx && (gt || lt)) || (gt && lt)) return ERR_ZADD_GT_LT;
    if (options.has("INCR") && words > 2) return ERR_ZADD_INCR;
  }
  return { options, membersAt: at + 1, memberStep: 2 };
}

const scoreBefore: ScoreReader = (memberAt, args) =>
  args.safeInteger(memberAt - 1) ?? args.float(memberAt - 1) ?? ERR_NOT_FLOAT;

/** The new score of a member; undefined if the options leave it alone. `old` is null for a new member. */
function resultOf(options: ReadonlySet<Option>, old: number | null, given: number): number | undefined {
  if (options.size === 0) return given;
  if (old === null) return options.has("XX") ? undefined : given;
  const score = options.has("INCR") ? old + given : given;
  const isLeftAlone =
    options.has("NX") || (options.has("GT") && score <= old) || (options.has("LT") && score >= old);
  return isLeftAlone ? undefined : score;
}

/** One run of ZADD. */
class Adding {
  private added = 0;
  private changed = 0;
  private last: number | undefined;

  constructor(
    private readonly context: DataContext,
    private readonly set: SortedSetEditor,
    private readonly additions: Additions,
  ) {}

  /** Adds the member with this number. */
  add(index: number): void | NotReady {
    const { set, additions } = this;
    const member = this.member(index);
    const oldBytes = set.scoreOf(member);
    if (oldBytes === notReady) return notReady;
    const old = oldBytes === null ? null : scoreOf(oldBytes);
    const score = resultOf(additions.options, old, additions.scores[index]!);
    // A member alone can become NaN, because INCR takes one. `reply` reports it.
    if (score !== undefined && score !== old && !Number.isNaN(score)) {
      if (set.put(member, oldBytes, score) === notReady) return notReady;
      if (old === null) this.added++;
      else this.changed++;
    }
    this.last = score;
  }

  private member(index: number): ByteString {
    const { membersAt, memberStep } = this.additions;
    return this.context.args.string(membersAt + memberStep * index);
  }

  /** Asks for the rows of the members from `index` on, so that missing ones are loaded together. */
  request(index: number): NotReady {
    const end = Math.min(this.additions.scores.length, index + ELEMENTS_A_TURN);
    for (let i = index; i < end; i++) this.set.scoreOf(this.member(i));
    return notReady;
  }

  reply(): void {
    const { added, changed, context, last, set } = this;
    const { options } = this.additions;
    const { reply } = context;
    const increments = options.has("INCR");
    if (last !== undefined && Number.isNaN(last)) return reply.error(ERR_SCORE_NAN);
    if (added + changed > 0) {
      saveChanged(context, set);
      notify(context, NotificationClass.sortedSet, increments ? "zincr" : "zadd", set.key);
    }
    if (!increments) reply.integer(options.has("CH") ? added + changed : added);
    else if (last === undefined) reply.null();
    else reply.double(last);
  }
}

export function adding(implied: ReadonlySet<Option>): DataFunction {
  return (context) => {
    const given = givenOf(context.args, implied);
    return typeof given === "string" ? context.reply.error(given) : addGiven(context, given, scoreBefore);
  };
}

/** Adds members to the sorted set in argument 1, and replies. All scores are read first, because a wrong one must change nothing. */
export function addGiven(context: DataContext, given: Given, read: ScoreReader): void | NotReady | Steps {
  const { args, reply } = context;
  const { options, membersAt, memberStep } = given;
  if (args.count - membersAt > ELEMENTS_A_TURN * memberStep) return addMany(context, given, read);
  const scores: number[] = [];
  for (let at = membersAt; at < args.count; at += memberStep) {
    const score = read(at, args);
    if (typeof score === "string") return reply.error(score);
    scores.push(score);
  }
  const run = addingOf(context, { options, membersAt, memberStep, scores });
  if (run === notReady || run === undefined) return run;
  for (let i = 0; i < scores.length; i++) if (run.add(i) === notReady) return run.request(i);
  run.reply();
}

/** Returns undefined after replying with an error. */
function addingOf(context: DataContext, additions: Additions): Adding | undefined | NotReady {
  const set = openSortedSet(context);
  if (set === notReady) return notReady;
  if (set === undefined || refusesNames(context, additions.membersAt, additions.memberStep)) return;
  return new Adding(context, set, additions);
}

function* addMany(context: DataContext, given: Given, read: ScoreReader): Steps {
  const { args, reply } = context;
  yield "long";
  const scores: number[] = [];
  for (let at = given.membersAt; at < args.count; at += given.memberStep) {
    const score = read(at, args);
    if (typeof score === "string") return reply.error(score);
    if (scores.push(score) % ELEMENTS_A_TURN === 0) yield "pause";
  }
  const run = yield* loaded(() => addingOf(context, { ...given, scores }));
  if (run === undefined) return;
  const pace = new LookupPace(context.reader);
  for (let i = 0; i < scores.length; i++) {
    yield* loaded(() => (run.add(i) === notReady ? run.request(i) : undefined));
    if (pace.isSpent()) yield "pause";
  }
  run.reply();
}

export function zrem(context: DataContext): void | NotReady | Steps {
  const { args, reply } = context;
  const set = openSortedSet(context);
  if (set === notReady) return notReady;
  if (set === undefined) return;
  if (!set.exists) return reply.integer(0);
  if (args.count > ELEMENTS_A_TURN) return removeMany(context, set);
  const { length } = set;
  for (let i = 2; i < args.count && set.length > 0; i++) {
    if (removeOne(set, args.string(i)) === notReady) {
      for (let later = i; later < args.count; later++) set.scoreOf(args.string(later));
      return notReady;
    }
  }
  removed(context, set, length);
}

function* removeMany(context: DataContext, set: SortedSetEditor): Steps {
  const { args } = context;
  yield "long";
  const { length } = set;
  const pace = new LookupPace(context.reader);
  for (let i = 2; i < args.count && set.length > 0; i++) {
    yield* loaded(() => removeOne(set, args.string(i)));
    if (pace.isSpent()) yield "pause";
  }
  removed(context, set, length);
}

function removeOne(set: SortedSetEditor, member: ByteString): void | NotReady {
  const score = set.scoreOf(member);
  if (score === notReady) return notReady;
  if (score !== null) return set.remove(member, score);
}

function removed(context: DataContext, set: SortedSetEditor, lengthBefore: number): void {
  const count = lengthBefore - set.length;
  if (count > 0) saveShortened(context, set, "zrem");
  context.reply.integer(count);
}
