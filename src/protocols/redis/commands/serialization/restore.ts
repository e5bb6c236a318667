// RESTORE creates a key from a serialized value, which comes from DUMP or from a dump file of Redis.
import { BasaltError } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import {
  PAYLOAD_END_BYTES,
  RdbInput,
  RdbType,
  moduleNameAt,
  payloadType,
} from "../../../../formats/rdb/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ValueEncoding, ValueType, withKeyExpiry } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { ERR_TOO_LARGE } from "../../dispatch-errors";
import {
  ERR_BAD_DATA,
  ERR_BUSY_KEY,
  ERR_FREQUENCY,
  ERR_IDLE_TIME,
  ERR_NOT_INTEGER,
  ERR_PAYLOAD,
  ERR_SYNTAX,
  ERR_TTL_NEGATIVE,
  resultTooLarge,
} from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify, tellsEvents } from "../key-events";
import { expiryTime } from "../keys/expiry-time";
import { STEP_BYTES } from "../pace";
import { elementsOf } from "../strings/string-values";
import type { RestoreTarget, RestoredValue } from "../types/type-definition";
import { ALL_TYPES } from "../types/value-types";
import { isIntact } from "./intact-payload";

const MAX_FREQUENCY = 255n;
/** A header whose elements are abandoned before it was put. */
const NO_VALUE: Omit<ValueHeader, "versionMs" | "versionCounter"> = {
  type: ValueType.hash,
  encoding: ValueEncoding.elements,
  expiryMs: 0,
  length: 0,
  rest: "",
};

interface Options {
  readonly replaces: boolean;
  /** The time to live is a time since the epoch. */
  readonly isAbsolute: boolean;
  readonly idleSeconds: number | undefined;
  readonly counter: number | undefined;
}

/** The options after the value, or the error to reply with. */
function optionsOf(args: Arguments): Options | string {
  let replaces = false;
  let isAbsolute = false;
  let idleSeconds: number | undefined;
  let counter: number | undefined;
  for (let i = 4; i < args.count; i++) {
    const hasNext = i + 1 < args.count;
    if (args.isWord(i, "REPLACE")) replaces = true;
    else if (args.isWord(i, "ABSTTL")) isAbsolute = true;
    else if (args.isWord(i, "IDLETIME") && hasNext && counter === undefined) {
      const seconds = args.bigInteger(++i);
      if (seconds === undefined) return ERR_NOT_INTEGER;
      if (seconds < 0n) return ERR_IDLE_TIME;
      idleSeconds = Number(seconds);
    } else if (args.isWord(i, "FREQ") && hasNext && idleSeconds === undefined) {
      const frequency = args.bigInteger(++i);
      if (frequency === undefined) return ERR_NOT_INTEGER;
      if (frequency < 0n || frequency > MAX_FREQUENCY) return ERR_FREQUENCY;
      counter = Number(frequency);
    } else return ERR_SYNTAX;
  }
  return { replaces, isAbsolute, idleSeconds, counter };
}

/** RESTORE key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency] */
export function* restore(context: DataContext): Steps {
  const { args, connection, reply, server } = context;
  const options = optionsOf(args);
  if (typeof options === "string") return reply.error(options);
  if (args.length(3) > STEP_BYTES) yield "long";
  const { session } = context;
  const database = session.database(connection.database);
  const key = args.string(1);
  if (!options.replaces && (yield* loaded(() => session.header(database, key))) !== null) {
    return reply.error(ERR_BUSY_KEY);
  }
  const ttl = args.bigInteger(2);
  if (ttl === undefined) return reply.error(ERR_NOT_INTEGER);
  if (ttl < 0n) return reply.error(ERR_TTL_NEGATIVE);
  const expiryMs =
    ttl === 0n ? 0 : expiryTime(args, 2, 1, options.isAbsolute ? 0 : session.nowMs, "restore", true);
  if (typeof expiryMs === "string") return reply.error(expiryMs);
  if (!(yield* isIntact(args, 3))) return reply.error(ERR_PAYLOAD);

  const version = session.newVersion();
  const target = {
    session,
    prefix: elementsOf(database, key, version),
    maxResultBytes: server.settings.maxResultBytes,
  };
  const value = yield* restored(target, args);
  // Some rows may have been written. The sweeper will find them.
  const abandon = (): void => session.abandonElements(database, key, { ...NO_VALUE, ...version });
  if (typeof value === "string") {
    abandon();
    return reply.error(value);
  }
  const header = withKeyExpiry({ expiryMs: 0, ...version, ...value }, expiryMs);
  const isExpired = header.expiryMs !== 0 && header.expiryMs <= session.nowMs;
  if (isExpired) abandon();

  // Like SET, this replaces a value without reading it. Only events need to know whether there was one. A locked key must be
  // read, too, because that waits for the lock.
  const looks = isExpired || session.hasLocks || tellsEvents(context);
  const replaced = looks ? yield* loaded(() => session.header(database, key)) : null;
  if (replaced !== null) session.removeHeader(database, key, replaced);
  if (!isExpired) {
    session.putHeader(database, key, header);
    session.uses.setUsage(database, key, options.idleSeconds, options.counter);
    notify(context, NotificationClass.generic, "restore", key);
  } else if (replaced !== null) notify(context, NotificationClass.generic, "del", key);
  reply.ok();
}

/** Stores the value in argument 3. If it is damaged, this is an error reply. */
function* restored(target: RestoreTarget, args: Arguments): Steps<RestoredValue | string> {
  const start = args.start(3);
  const input = new RdbInput(args.buffer, start + 1, args.end(3) - PAYLOAD_END_BYTES);
  try {
    const rdbType = payloadType(args.buffer, start, args.end(3));
    const module =
      rdbType === RdbType.module ? moduleNameAt(args.buffer.subarray(start, input.end)) : undefined;
    const type = ALL_TYPES.find((each) => each.canRestore(rdbType, module));
    if (type !== undefined) return yield* type.restore(target, input, rdbType);
    return module === undefined
      ? ERR_BAD_DATA
      : `${ERR_BAD_DATA}: Basalt cannot read the module type ${module}`;
  } catch (error) {
    if (!(error instanceof BasaltError) || !error.code.startsWith("RDB_")) throw error;
    if (error.code === "RDB_TOO_LONG") return ERR_TOO_LARGE;
    return error.code === "RDB_TOO_LARGE" ? resultTooLarge(target.maxResultBytes) : ERR_BAD_DATA;
  }
}
