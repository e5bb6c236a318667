// XCLAIM and XAUTOCLAIM give pending entries to another consumer, because the old one has failed or is slow.
import type { ByteString } from "../../../../../base/primitives/index";
import { loaded, notReady } from "../../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../../database/kv/index";
import { storedDeliveries } from "../../../../../formats/rdb/index";
import type { Arguments } from "../../../../../formats/resp/index";
import {
  ERR_COUNT_POSITIVE,
  ERR_STREAM_ID,
  ERR_STREAM_RANGE_START,
  ERR_SYNTAX,
  invalidClaim,
  noKeyOrGroup,
  unknownClaimOption,
} from "../../../errors";
import type { DataContext } from "../../../table/data-context";
import { integerWithin } from "../../integer-arguments";
import { eachInSteps } from "../../many-arguments";
import { ELEMENTS_A_TURN, LookupPace } from "../../pace";
import { leadingIds } from "../removals";
import { LOWEST_ID, idOf, idText, noSuchId, rangeEndOf } from "../stream-ids";
import type { StreamId } from "../stream-ids";
import { StreamView, entryOf } from "../stream-view";
import { openGroup, saveSeen, seeConsumer, storedStream } from "./group-editor";
import type { GroupEditor } from "./group-editor";
import { RELEASED, oneMore } from "./pending-entries";
import type { Delivery } from "./pending-entries";
import { ShownEntries } from "./shown-entries";

const DEFAULT_COUNT = 100;
/** XAUTOCLAIM looks at up to this many entries for each one that it may return. */
const ATTEMPTS_AN_ENTRY = 10;
const HIGHEST_COUNT = 2 ** 63 / 16;

/** How a claimed entry is delivered. */
interface Terms {
  readonly atMs: number;
  /** Undefined if the old number counts. */
  readonly count: number | undefined;
  /** Replies with ids alone, and does not count as a delivery. */
  readonly isIdOnly: boolean;
}

interface ClaimOptions extends Terms {
  readonly ids: readonly StreamId[];
  /** Also claims entries that are not pending. */
  readonly isForced: boolean;
  readonly lastId: StreamId;
}

/** The ids and options of XCLAIM, or the error to reply with. */
function* claimOptionsOf(args: Arguments, nowMs: number): Steps<ClaimOptions | string> {
  const ids = yield* leadingIds(args, 5);
  let [atMs, isForced, isIdOnly, lastId] = [nowMs, false, false, LOWEST_ID];
  let count: number | undefined;
  for (let at = 5 + ids.length; at < args.count; at++) {
    const hasValue = at + 1 < args.count;
    const word = args.string(at).toUpperCase();
    if (word === "FORCE") isForced = true;
    else if (word === "JUSTID") isIdOnly = true;
    else if (hasValue && word === "LASTID") {
      const id = idOf(args.string(++at));
      if (id === undefined) return ERR_STREAM_ID;
      lastId = id;
    } else if (hasValue && (word === "IDLE" || word === "TIME" || word === "RETRYCOUNT")) {
      const value = integerWithin(args, ++at);
      if (value === undefined) return invalidClaim(`${word} option`, "XCLAIM");
      if (word === "RETRYCOUNT") count = value < 0 ? undefined : storedDeliveries(args.bigInteger(at)!);
      else atMs = word === "IDLE" ? nowMs - value : value;
    } else {
      return unknownClaimOption(args.string(at));
    }
  }
  // A time that cannot be right counts as the present.
  if (atMs < 0 || atMs > nowMs) atMs = nowMs;
  return { ids, atMs, count, isForced, isIdOnly, lastId };
}

/** The stream and the group in arguments 1 and 2. Returns undefined after replying with an error. */
export function namedGroup(context: DataContext): GroupEditor | undefined | NotReady {
  const { args, reply, session } = context;
  const value = storedStream(context, 1);
  if (value === notReady || value === undefined) return value;
  const name = args.string(2);
  const group = value === null ? null : openGroup(session, value, name);
  return group ?? void reply.error(noKeyOrGroup(args.string(1), name));
}

function isIdle({ consumer, atMs }: Delivery, nowMs: number, idleMs: number): boolean {
  return idleMs <= 0 || consumer === RELEASED || nowMs - atMs >= idleMs;
}

/** Gives an entry to the consumer in argument 3. */
function* claim(
  context: DataContext,
  group: GroupEditor,
  id: StreamId,
  old: Delivery | undefined,
  { atMs, count, isIdOnly }: Terms,
): Steps {
  const name = context.args.string(3);
  const { number } = yield* loaded(() => seeConsumer(context, group, name));
  const before = old === undefined ? 1 : old.count;
  const delivery = { id, consumer: number, atMs, count: count ?? (isIdOnly ? before : oneMore(before)) };
  yield* loaded(() => group.pending.put(delivery));
  group.serve();
}

/** XCLAIM key group consumer min-idle-time id [id …] [options] */
export function* xclaim(context: DataContext): Steps {
  const { args, reply, session } = context;
  const group = yield* loaded(() => namedGroup(context));
  if (group === undefined) return;
  const stream = new StreamView(session, group.stream);
  const { pending } = group;
  const idleMs = integerWithin(args, 4);
  if (idleMs === undefined) return reply.error(invalidClaim("min-idle-time", "XCLAIM"));
  const options = yield* claimOptionsOf(args, session.nowMs);
  if (typeof options === "string") return reply.error(options);
  if (options.ids.length > ELEMENTS_A_TURN) yield "long";
  let hasChanged = options.lastId > group.lastId;
  if (hasChanged) group.moveTo(options.lastId, group.entriesRead);
  const claimed: ByteString[] = [];
  const shown = new ShownEntries(context, options.isIdOnly);
  const pace = new LookupPace(context.reader);
  for (const id of options.ids) {
    const entry = yield* loaded(() => entryOf(stream, id));
    const old = yield* loaded(() => pending.of(id));
    if (entry === undefined) {
      if (yield* loaded(() => pending.remove(id))) hasChanged = true;
    } else if (old === undefined ? options.isForced : isIdle(old, session.nowMs, idleMs)) {
      yield* claim(context, group, id, old, options);
      claimed.push(shown.keep(entry));
      hasChanged = true;
    }
    if (pace.isSpent()) yield "pause";
  }
  yield* loaded(() => saveSeen(context, group, args.string(3), hasChanged));
  yield* shown.reply(stream, claimed);
}

interface AutoclaimOptions {
  readonly idleMs: number;
  readonly start: StreamId;
  readonly count: number;
  readonly isIdOnly: boolean;
}

/** The options of XAUTOCLAIM, or the error to reply with. */
function autoclaimOptionsOf(args: Arguments): AutoclaimOptions | string {
  const idleMs = integerWithin(args, 4);
  if (idleMs === undefined) return invalidClaim("min-idle-time", "XAUTOCLAIM");
  const start = rangeEndOf(args.string(5), true);
  if (start === undefined) return ERR_STREAM_ID;
  if (start === noSuchId) return ERR_STREAM_RANGE_START;
  let [count, isIdOnly] = [DEFAULT_COUNT, false];
  for (let at = 6; at < args.count; at++) {
    if (args.isWord(at, "COUNT") && at + 1 < args.count) {
      count = integerWithin(args, ++at) ?? 0;
      if (count <= 0 || count > HIGHEST_COUNT) return ERR_COUNT_POSITIVE;
    } else if (args.isWord(at, "JUSTID")) {
      isIdOnly = true;
    } else {
      return ERR_SYNTAX;
    }
  }
  return { idleMs, start, count, isIdOnly };
}

/** XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID] */
export function* xautoclaim(context: DataContext): Steps {
  const { args, reply, session } = context;
  const options = autoclaimOptionsOf(args);
  if (typeof options === "string") return reply.error(options);
  const group = yield* loaded(() => namedGroup(context));
  if (group === undefined) return;
  const stream = new StreamView(session, group.stream);
  const { pending } = group;
  const { idleMs, count, isIdOnly } = options;
  const terms: Terms = { atMs: session.nowMs, count: undefined, isIdOnly };
  if (Math.min(pending.length, count) > ELEMENTS_A_TURN) yield "long";
  const [claimed, deleted]: [ByteString[], StreamId[]] = [[], []];
  const shown = new ShownEntries(context, isIdOnly);
  const pace = new LookupPace(context.reader);
  let at = yield* loaded(() => pending.rankOf(options.start));
  for (let attempts = count * ATTEMPTS_AN_ENTRY; attempts > 0 && at < pending.length; attempts--) {
    if (claimed.length + deleted.length === count) break;
    if (pace.isSpent()) yield "pause";
    const [old] = yield* loaded(() => pending.slice(at, at + 1));
    const { id } = old!;
    const entry = yield* loaded(() => entryOf(stream, id));
    if (entry === undefined) {
      yield* loaded(() => pending.remove(id));
      deleted.push(id);
      continue;
    }
    at++;
    if (!isIdle(old!, session.nowMs, idleMs)) continue;
    yield* claim(context, group, id, old, terms);
    claimed.push(shown.keep(entry));
  }
  const [next] = at < pending.length ? yield* loaded(() => pending.slice(at, at + 1)) : [];
  yield* loaded(() => saveSeen(context, group, args.string(3), claimed.length + deleted.length > 0));
  reply.array(3);
  reply.bulk(idText(next?.id ?? LOWEST_ID));
  yield* shown.reply(stream, claimed);
  reply.array(deleted.length);
  yield* eachInSteps(deleted, (id) => reply.bulk(idText(id)));
}
