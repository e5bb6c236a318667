// XNACK takes pending entries from their consumers, so that others can claim them at once.
import { loaded } from "../../../../../database/kv/index";
import type { Steps } from "../../../../../database/kv/index";
import { HIGHEST_DELIVERIES, storedDeliveries } from "../../../../../formats/rdb/index";
import type { Arguments } from "../../../../../formats/resp/index";
import { ERR_NOT_INTEGER, ERR_STREAM_ID, unknownReleaseOption } from "../../../errors";
import type { DataContext } from "../../../table/data-context";
import { integerWithin } from "../../integer-arguments";
import { ELEMENTS_A_TURN, LookupPace } from "../../pace";
import { extend } from "../idempotence";
import { leadingIds } from "../removals";
import { StreamView, entryOf } from "../stream-view";
import { namedGroup } from "./claims";
import { RELEASED } from "./pending-entries";

/** How each mode changes the number of deliveries. */
const MODES = Object.entries({
  SILENT: (count: number) => Math.max(0, count - 1),
  FAIL: (count: number) => count,
  FATAL: () => HIGHEST_DELIVERIES,
});

interface Options {
  readonly recount: (count: number) => number;
  /** Also releases entries that are not pending. */
  readonly isForced: boolean;
  readonly idsAt: number;
  readonly count: number;
}

/** The mode and the options, or the error to reply with. */
function optionsOf(args: Arguments): Options | string {
  let recount = MODES.find(([word]) => args.isWord(3, word))?.[1];
  if (recount === undefined) return "ERR mode must be SILENT, FAIL, or FATAL";
  let [isForced, idsAt, count] = [false, 0, 0];
  for (let at = 4; at < args.count; at++) {
    const hasValue = at + 1 < args.count;
    if (args.isWord(at, "FORCE")) isForced = true;
    else if (hasValue && args.isWord(at, "IDS")) {
      count = integerWithin(args, at + 1) ?? 0;
      idsAt = at + 2;
      if (count < 1) return "ERR numids must be a positive integer";
      if (count > args.count - idsAt) return "ERR number of IDs doesn't match numids";
      at += 1 + count;
    } else if (hasValue && args.isWord(at, "RETRYCOUNT")) {
      const wanted = args.bigInteger(++at);
      if (wanted === undefined) return ERR_NOT_INTEGER;
      if (wanted < 0n) return "ERR Invalid RETRYCOUNT value, must be >= 0";
      recount = () => storedDeliveries(wanted);
    } else return unknownReleaseOption(args.string(at));
  }
  return count === 0 ? "ERR syntax error, expected IDS keyword" : { recount, isForced, idsAt, count };
}

/** XNACK key group SILENT | FAIL | FATAL IDS count id [id …] [RETRYCOUNT count] [FORCE] */
export function* xnack(context: DataContext): Steps {
  const { args, reply, session } = context;
  const group = yield* loaded(() => namedGroup(context));
  if (group === undefined) return;
  const options = optionsOf(args);
  if (typeof options === "string") return reply.error(options);
  if (options.count > ELEMENTS_A_TURN) yield "long";
  const ids = yield* leadingIds(args, options.idsAt);
  if (ids.length < options.count) return reply.error(ERR_STREAM_ID);
  const { pending } = group;
  const stream = new StreamView(session, group.stream);
  const pace = new LookupPace(context.reader);
  const firstPlace = yield* loaded(() => pending.nextPlace());
  let released = 0;
  for (const id of ids) {
    if (pace.isSpent()) yield "pause";
    const old = yield* loaded(() => pending.of(id));
    if (old === undefined && !(options.isForced && (yield* loaded(() => entryOf(stream, id))) !== undefined))
      continue;
    const delivery = {
      id,
      consumer: RELEASED,
      atMs: firstPlace + released++,
      count: options.recount(old?.count ?? 0),
    };
    yield* loaded(() => pending.put(delivery));
  }
  if (released > 0) {
    group.save();
    // The header also wakes the consumers that wait with CLAIM.
    session.withoutWatches(() => extend(context, group.stream));
  }
  reply.integer(released);
}
