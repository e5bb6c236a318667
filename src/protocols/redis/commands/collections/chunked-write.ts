// Writes that name many elements. HSET, SADD and others usually name a few, and end in their turn. With more than a
// thousand elements they continue over several turns, so that other clients are served in between. Their effects still
// become visible together.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { isWrongType } from "../lookup";
import { wordsOf } from "../many-arguments";
import { convertIfBusy } from "./busy-values";
import { presentNames, removePresent } from "./named-elements";

export const ELEMENTS_A_CHUNK = 1000;

/**
 * Calls `write` with ranges [from, to) of arguments, which together cover those from argument 2 on. Each element takes
 * `width` arguments. Then calls `done` with the sum of the results.
 */
export function writeInChunks(
  { args }: DataContext,
  width: number,
  write: (from: number, to: number) => number | NotReady,
  done: (sum: number) => void,
): void | NotReady | Steps {
  const chunk = ELEMENTS_A_CHUNK * width;
  if (args.count - 2 > chunk) return manyChunks(args.count, chunk, write, done);
  const result = write(2, args.count);
  if (result === notReady) return notReady;
  done(result);
}

function* manyChunks(
  count: number,
  chunk: number,
  write: (from: number, to: number) => number | NotReady,
  done: (sum: number) => void,
): Steps {
  yield "long";
  let sum = 0;
  for (let from = 2; from < count; from += chunk) {
    sum += yield* loaded(() => write(from, Math.min(from + chunk, count)));
    yield "pause";
  }
  done(sum);
}

/** HDEL and SREM: removes the elements that the arguments name, and the key with the last of them. */
export function removeNamed(
  context: DataContext,
  type: number,
  eventClass: number,
  event: string,
): void | NotReady | Steps {
  const { args, connection, reply, session } = context;
  const database = session.database(connection.database);
  const key = args.string(1);
  const header = session.header(database, key);
  if (header === notReady) return notReady;
  if (header === null) return reply.integer(0);
  if (isWrongType(context, header, type)) return;
  const { length } = header;
  const remove = (from: number, to: number): number | NotReady => {
    const present = context.session.header(database, key);
    if (present === notReady || present === null) return present ?? 0;
    const value = { database, key, header: present };
    const names = wordsOf(args, from, to);
    const found = presentNames(context.session, value, names);
    if (found === notReady) return notReady;
    removePresent(context.session, value, found);
    if (found.size > 0) convertIfBusy(context, value, found.size);
    return found.size;
  };
  return writeInChunks(context, 1, remove, (removed) => {
    if (removed > 0) notify(context, eventClass, event, key);
    if (removed === length) notify(context, NotificationClass.generic, "del", key);
    reply.integer(removed);
  });
}
