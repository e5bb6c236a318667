// XDELEX and XACKDEL delete entries with regard to consumer groups, and answer for each id.
import { loaded } from "../../../../../database/kv/index";
import type { Steps } from "../../../../../database/kv/index";
import type { Arguments } from "../../../../../formats/resp/index";
import { ERR_ID_COUNT, ERR_ID_COUNT_DIFFERS, ERR_STREAM_ID, ERR_SYNTAX } from "../../../errors";
import type { DataContext } from "../../../table/data-context";
import { integerWithin } from "../../integer-arguments";
import { NotificationClass, notify } from "../../key-events";
import { eachInSteps } from "../../many-arguments";
import { ELEMENTS_A_TURN, LookupPace } from "../../pace";
import { leadingIds } from "../removals";
import { openStream } from "../stream-editor";
import type { StreamEditor } from "../stream-editor";
import type { StreamId } from "../stream-ids";
import { openGroup, storedStream } from "./group-editor";
import type { GroupEditor } from "./group-editor";
import { References, ruleAt } from "./references";
import type { ReferenceRule } from "./references";

const [NOT_FOUND, DELETED, STILL_NEEDED] = [-1, 1, 2];

interface Options {
  readonly rule: ReferenceRule;
  readonly idsAt: number;
  readonly count: number;
}

/** The options from argument `at` on, in any order, or the error to reply with. */
function optionsOf(args: Arguments, at: number): Options | string {
  let rule: ReferenceRule | undefined;
  let ids: Omit<Options, "rule"> | undefined;
  while (at < args.count) {
    if (rule === undefined && ruleAt(args, at) !== undefined) rule = ruleAt(args, at++);
    else if (ids === undefined && args.isWord(at, "IDS") && at + 1 < args.count) {
      const count = integerWithin(args, at + 1) ?? 0;
      if (count < 1) return ERR_ID_COUNT;
      if (count > args.count - at - 2) return ERR_ID_COUNT_DIFFERS;
      ids = { idsAt: at + 2, count };
      at += 2 + count;
    } else return ERR_SYNTAX;
  }
  return ids === undefined ? ERR_SYNTAX : { rule: rule ?? "KEEPREF", ...ids };
}

/** XDELEX key [KEEPREF | DELREF | ACKED] IDS count id [id …], or XACKDEL with a group after the key. */
export function deleting(acknowledges: boolean): (context: DataContext) => Steps {
  return function* (context) {
    const { args, reply, session } = context;
    const stored = yield* loaded(() => storedStream(context, 1));
    if (stored === undefined) return;
    const options = optionsOf(args, acknowledges ? 3 : 2);
    if (typeof options === "string") return reply.error(options);
    if (options.count > ELEMENTS_A_TURN) yield "long";
    const group =
      stored && (acknowledges ? yield* loaded(() => openGroup(session, stored, args.string(2))) : undefined);
    let results: readonly number[];
    if (group === null) results = new Array<number>(options.count).fill(NOT_FOUND);
    else {
      const ids = yield* leadingIds(args, options.idsAt);
      if (ids.length < options.count) return reply.error(ERR_STREAM_ID);
      const stream = (yield* loaded(() => openStream(context)))!;
      results = yield* deleteAll(context, stream, ids, options.rule, group);
    }
    reply.array(results.length);
    yield* eachInSteps(results, (result) => reply.integer(result));
  };
}

/** With a group, only its pending entries are deleted. They count as deleted even if the stream has lost them before. */
function* deleteAll(
  context: DataContext,
  stream: StreamEditor,
  ids: readonly StreamId[],
  rule: ReferenceRule,
  group: GroupEditor | undefined,
): Steps<number[]> {
  const references = yield* References.of(context, rule, group);
  const { length } = stream;
  const pace = new LookupPace(context.reader);
  const results: number[] = [];
  for (const id of ids) {
    if (pace.isSpent()) yield "pause";
    if (group !== undefined && !(yield* references.acknowledge(group, id))) results.push(NOT_FOUND);
    else if (!(yield* references.release(id))) results.push(STILL_NEEDED);
    else results.push((yield* loaded(() => stream.remove(id))) || group !== undefined ? DELETED : NOT_FOUND);
  }
  yield* references.save();
  if (stream.length < length) {
    stream.save();
    notify(context, NotificationClass.stream, "xdel", stream.key);
  }
  return results;
}
