// SINTER, SUNION and SDIFF, their STORE forms, and SINTERCARD. set-algebra.ts computes the results.
import { loaded } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueType, isLongName } from "../../../../storage/engine/index";
import { ERR_KEY_COUNT, ERR_KEY_COUNT_TOO_HIGH, ERR_LIMIT_NEGATIVE, ERR_SYNTAX } from "../../errors";
import type { DataContext, DataFunction } from "../../table/data-context";
import { NamedBuilder } from "../collections/named-builder";
import { NotificationClass } from "../key-events";
import { FOUND_MAX_BYTES, FoundItems, bulksOf } from "../keyspace/found-items";
import { lookUpAll } from "../lookup";
import { readPinned } from "../pinned-read";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { resultLimit, storeResult } from "../collections/stored-result";
import { COPIED_A_TURN, ELEMENTS_A_TURN, combinedATurn } from "../pace";
import { intersection } from "./set-algebra";
import type { SetOperation } from "./set-algebra";

type Sets = readonly (StoredValue | undefined)[];

function haveManyMembers(sets: Sets, max: number): boolean {
  return sets.some((set) => set !== undefined && set.header.length > max);
}

/**
 * The reply begins with the number of members, so they stay in memory until all are found. If they take too much memory,
 * they are dropped, counted, and found a second time.
 */
export function showing(operation: SetOperation): DataFunction {
  return function* (context) {
    const { args, reader, reply } = context;
    const sets = yield* lookUpAll(context, [ValueType.set], 1, args.count);
    if (sets === undefined) return;
    if (haveManyMembers(sets, COPIED_A_TURN / 2)) yield "long";
    const found = new FoundItems();
    yield* operation(reader, sets, (members) => {
      found.add(members);
      if (found.bytes > FOUND_MAX_BYTES) found.drop();
    });
    if (!found.areDropped) return yield* found.replyWith(reply, "set");
    reply.set(found.count);
    yield* operation(reader, sets, (members) => {
      reply.raw(bulksOf(members));
    });
  };
}

export function storing(operation: SetOperation, event: string): (context: DataContext) => Steps {
  return function* (context) {
    const { args, connection } = context;
    const sets = yield* lookUpAll(context, [ValueType.set], 2, args.count);
    if (sets === undefined) return;
    const isLong = haveManyMembers(sets, combinedATurn(connection));
    if (isLong) yield "long";
    const { session } = context;
    const database = session.database(connection.database);
    const key = args.string(1);
    const version = session.newVersion();
    const builder = new NamedBuilder(
      session,
      ValueType.set,
      elementsOf(database, key, version),
      resultLimit(context),
    );
    const build = (reader: Reader): Steps =>
      operation(reader, sets, (members) => {
        for (const member of members) builder.add(member);
        return builder.length > ELEMENTS_A_TURN || members.some(({ length }) => isLongName(length))
          ? "stage"
          : true;
      });
    yield* isLong ? readPinned(context, build) : build(context.reader);

    const header = yield* loaded(() => session.header(database, key));
    const result = { type: ValueType.set, ...version, length: builder.length, ...builder.finish() };
    storeResult(context, { database, key, header }, result, NotificationClass.set, event);
  };
}

interface CardinalityRequest {
  readonly keys: number;
  readonly limit: number;
}

/** The arguments of SINTERCARD, or the error to reply with. */
function cardinalityRequestOf(args: Arguments): CardinalityRequest | string {
  const keys = args.safeInteger(1) ?? args.bigInteger(1);
  if (keys === undefined || keys < 1) return ERR_KEY_COUNT;
  if (keys > args.count - 2) return ERR_KEY_COUNT_TOO_HIGH;
  let limit = 0;
  for (let i = 2 + Number(keys); i < args.count; i += 2) {
    if (!args.isWord(i, "LIMIT") || i + 1 === args.count) return ERR_SYNTAX;
    const wanted = args.safeInteger(i + 1) ?? args.bigInteger(i + 1);
    if (wanted === undefined || wanted < 0) return ERR_LIMIT_NEGATIVE;
    limit = Number(wanted);
  }
  return { keys: Number(keys), limit: limit === 0 ? Infinity : limit };
}

export function* sintercard(context: DataContext): Steps {
  const { args, reader, reply } = context;
  const request = cardinalityRequestOf(args);
  if (typeof request === "string") return reply.error(request);
  const { keys, limit } = request;
  const sets = yield* lookUpAll(context, [ValueType.set], 2, 2 + keys);
  if (sets === undefined) return;
  let count = 0;
  yield* intersection(reader, sets, (members) => {
    count += members.length;
    return count < limit;
  });
  reply.integer(Math.min(count, limit));
}
