// SRANDMEMBER returns random members, and SPOP removes them, too. collections/random-elements.ts explains the choice, and
// collections/random-pools.ts how it is prepared.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { ValueEncoding, ValueType } from "../../../../storage/engine/index";
import { ERR_NOT_POSITIVE, ERR_SYNTAX } from "../../errors";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import type { DataContext } from "../../table/data-context";
import { removePresent } from "../collections/named-elements";
import { randomCountOf } from "../collections/random-count";
import { ElementLottery, MAX_IN_RUNS, eachOfRandomElements } from "../collections/random-elements";
import { NotificationClass, notify } from "../key-events";
import { isWrongType, lookUpOr } from "../lookup";
import { ELEMENTS_A_TURN, Pace } from "../pace";
import { isWorthRebuilding } from "../prepared-write";
import type { StoredValue } from "../types/stored-value";
import { popByRebuilding } from "./many-pops";

/** SPOP takes up to this many members from a prepared pool. */
const MEMBERS_FROM_POOL = 100;

export function* srandmember(context: DataContext): Steps {
  const { args, connection, reader, reply } = context;
  if (args.count > 3) return reply.error(ERR_SYNTAX);
  if (args.count === 2) {
    const set = yield* loaded(() => lookUpOr(context, ValueType.set, (to) => to.null()));
    if (set !== undefined) reply.bulk(yield* drawnMember(context, set));
    return;
  }
  const count = randomCountOf(args);
  if (typeof count === "string") return reply.error(count);
  const set = yield* loaded(() => lookUpOr(context, ValueType.set, (to) => to.array(0)));
  if (set === undefined) return;
  const members = count < 0 ? -count : Math.min(count, set.header.length);
  if (members > ELEMENTS_A_TURN) yield "long";
  reply.array(members);
  if (count >= 0) {
    return yield* eachOfRandomElements(reader, set, members, connection.random, (member) =>
      reply.bulk(member),
    );
  }
  const lottery = new ElementLottery(reader, set, connection.random);
  const pace = new Pace();
  for (let i = 1; i <= members; i++) {
    const member = yield* lottery.draw();
    reply.bulk(member);
    if (pace.isSpentByItem(member.length)) yield "pause";
  }
}

function* drawnMember({ connection, reader, server }: DataContext, set: StoredValue): Steps<ByteString> {
  const { evaluator, random } = connection;
  if (set.header.length > MAX_IN_RUNS) {
    const member = yield* server.randomPools.draw(reader, set, evaluator.leadershipTerm, random);
    if (member !== undefined) return member;
  }
  return yield* new ElementLottery(reader, set, random).draw();
}

/** The set that SPOP takes from. If there is none, replies by `absent`. */
function* poppedSet(context: DataContext, absent: () => void): Steps<StoredValue | undefined> {
  const { args, connection } = context;
  const database = context.session.database(connection.database);
  const key = args.string(1);
  const header = yield* loaded(() => context.session.header(database, key));
  if (header === null) absent();
  return header === null || isWrongType(context, header, ValueType.set)
    ? undefined
    : { database, key, header };
}

/** Chooses members that SPOP will remove. */
function* chosenMembers(context: DataContext, set: StoredValue, count: number): Steps<ByteString[]> {
  const { connection, server, session } = context;
  const { random } = connection;
  if (set.header.encoding === ValueEncoding.elements && count <= MEMBERS_FROM_POOL) {
    const { leadershipTerm } = connection.evaluator;
    const members = yield* server.randomPools.take(session, set, count, leadershipTerm, random);
    if (members !== undefined) return members;
  }
  const members: ByteString[] = [];
  yield* eachOfRandomElements(session, set, count, random, (member) => void members.push(member));
  return members;
}

/** The usual case: one member of a large set whose pool is prepared. */
export function spopShort(context: DataContext): void | NotReady | UseSteps {
  const { args, connection, reply, server, session } = context;
  if (args.count !== 2) return useSteps;
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (header?.type !== ValueType.set || header.encoding !== ValueEncoding.elements) return useSteps;
  const set = { database, key, header };
  const members = server.randomPools.takePrepared(session, set, 1, connection.evaluator.leadershipTerm);
  if (members === notReady) return notReady;
  if (members === undefined) return useSteps;
  reply.bulk(members[0]!);
  take(context, set, members);
}

export function* spop(context: DataContext): Steps {
  const { args, reply } = context;
  if (args.count > 3) return reply.error(ERR_SYNTAX);
  if (args.count === 2) {
    const set = yield* poppedSet(context, () => reply.null());
    if (set === undefined) return;
    const members = yield* chosenMembers(context, set, 1);
    reply.bulk(members[0]!);
    return take(context, set, members);
  }
  const wanted = args.safeInteger(2) ?? args.bigInteger(2);
  if (wanted === undefined || wanted < 0) return reply.error(ERR_NOT_POSITIVE);
  const set = yield* poppedSet(context, () => reply.set(0));
  if (set === undefined) return;
  const count = Math.min(Number(wanted), set.header.length);
  if (count > ELEMENTS_A_TURN) yield "long";
  if (count === 0) return reply.set(0);
  const rebuilds = isWorthRebuilding(context, count, set.header.length);
  const members = yield* (rebuilds ? popByRebuilding : chosenMembers)(context, set, count);
  reply.set(count);
  for (const member of members) reply.bulk(member);
  if (rebuilds) notify(context, NotificationClass.set, "spop", set.key);
  else take(context, set, members);
}

/** Removes the members that the reply shows. */
function take(context: DataContext, set: StoredValue, members: readonly ByteString[]): void {
  const { key, header } = set;
  const isEmpty = members.length === header.length;
  if (isEmpty) context.session.removeHeader(set.database, key, header);
  else removePresent(context.session, set, new Set(members));
  notify(context, NotificationClass.set, "spop", key);
  if (isEmpty) notify(context, NotificationClass.generic, "del", key);
}
