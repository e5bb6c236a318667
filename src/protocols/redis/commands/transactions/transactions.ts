// MULTI, EXEC, DISCARD, WATCH and UNWATCH. EXEC is one evaluation: its commands see one another's effects. Other
// clients see all effects or none, because they are logged in one batch.
import { loaded, nextExpiryOf, notReady } from "../../../../database/kv/index";
import type { NotReady, Savepoint, Session, Steps, WatchedKey } from "../../../../database/kv/index";
import { hasElementRows } from "../../../../storage/engine/index";
import {
  ERR_DISCARD_WITHOUT_MULTI,
  ERR_EXEC_ABORTED,
  ERR_EXEC_WITHOUT_MULTI,
  ERR_NESTED_MULTI,
  ERR_WATCH_IN_MULTI,
} from "../../errors";
import { innerDenial } from "../../clients/denials";
import type { Command, CommandSpec, ContextWith } from "../../table/context";
import { Access, NO_KEYS, evaluated, inGroup, keyRange, local } from "../../table/rows";
import { MAX_ARGUMENTS_AT_ONCE, eachPart } from "../many-arguments";
import { ALL_OR_NOTHING, rolledBack } from "./all-or-nothing";
import type { DenialContext } from "../../clients/denials";

type TransactionContext = DenialContext &
  ContextWith<
    | "args"
    | "evaluator"
    | "isClosed"
    | "name"
    | "needsOtherGroups"
    | "replies"
    | "runInner"
    | "peer"
    | "tellMonitors"
    | "transaction",
    "accounting" | "monitors"
  >;

const MINUS = 0x2d;
const WATCHED_KEYS_A_STEP = 1000;

function multi({ connection, reply }: TransactionContext): void {
  if (connection.transaction.isOpen) return reply.error(ERR_NESTED_MULTI);
  connection.transaction.open();
  reply.ok();
}

function discard({ connection, reply }: TransactionContext): void {
  if (!connection.transaction.isOpen) return reply.error(ERR_DISCARD_WITHOUT_MULTI);
  connection.transaction.discard();
  reply.ok();
}

function watch(context: TransactionContext): void | NotReady | Steps {
  const { args, connection, reply, session } = context;
  if (connection.transaction.isOpen) return reply.error(ERR_WATCH_IN_MULTI);
  const logical = connection.database;
  const physical = session.database(logical);
  const { watches } = connection.evaluator;
  const isLong = args.count - 1 > MAX_ARGUMENTS_AT_ONCE;
  const watchSome = (from: number, to: number): void | NotReady => {
    // A client may leave while WATCH waits for rows. Nobody would end its watch.
    if (connection.isClosed) return;
    const keys: Omit<WatchedKey, "moved">[] = [];
    for (let i = from; i < to; i++) {
      const userKey = args.string(i);
      const header = session.header(physical, userKey);
      if (header === notReady) continue;
      // The elements of a collection may change without its header. Later changes are noticed, but earlier ones may not
      // be committed yet. After this reply, a read of committed state must not show anything older than WATCH has seen.
      // So the reply waits for all earlier writes.
      if (header !== null && hasElementRows(header)) session.observeAll();
      const expiryMs =
        header === null ? 0 : nextExpiryOf(session, { database: physical, key: userKey, header });
      if (expiryMs !== notReady)
        keys.push({ logical, physical, userKey, seen: header === null ? null : { expiryMs } });
    }
    if (keys.length < to - from) return notReady;
    const watcher = connection.transaction.watch();
    for (const key of keys) watches.watch(watcher, key);
    if (isLong) watches.beginEarly();
  };
  return eachPart(context, 1, watchSome, () => reply.ok());
}

function unwatch({ connection, reply }: TransactionContext): void {
  // Within a transaction, EXEC does it at the end. This turn may be taken back, and then the keys must still be watched.
  if (!connection.transaction.isRunning) connection.transaction.unwatch();
  reply.ok();
}

/** Whether a watched key has changed. */
function* hasChanged({ connection, session }: TransactionContext): Steps<boolean> {
  const { watcher, watcherLacksKeys } = connection.transaction;
  if (watcherLacksKeys) return true;
  if (watcher === undefined) return false;
  if (watcher.touched) return true;
  const { keys } = watcher;
  for (let from = 0; from < keys.length; from += WATCHED_KEYS_A_STEP) {
    if (from > 0) yield "pause";
    const some = keys.slice(from, from + WATCHED_KEYS_A_STEP);
    if (yield* loaded(() => hasOneChanged(connection, session, some))) return true;
  }
  return watcher.touched;
}

/** Finds the changes that touch no watcher. */
function hasOneChanged(
  connection: TransactionContext["connection"],
  session: Session,
  keys: readonly WatchedKey[],
): boolean | NotReady {
  // A FLUSHALL over several groups may have its OK while it has only locked the keys. Reading one waits for its end.
  const mayBeLocked = connection.evaluator.locks.count !== 0;
  let ready = true;
  for (const { physical, userKey, seen, moved } of keys) {
    if (seen !== null && seen.expiryMs !== 0 && seen.expiryMs <= session.nowMs) return true;
    if (mayBeLocked && session.header(physical, userKey) === notReady) return notReady;
    if (!moved) continue;
    // The key was absent, and its logical database has been replaced since (FLUSHDB, SWAPDB). It must be absent there,
    // too.
    const header = session.header(physical, userKey);
    if (header === notReady) ready = false;
    else if (header !== null) return true;
  }
  return ready ? false : notReady;
}

/** Replies to an EXEC or WATCH that the state of the client alone forbids. Otherwise returns false. */
export function answersAlone(context: TransactionContext, isExec: boolean): boolean {
  if (isExec) return isRefused(context);
  const { isOpen } = context.connection.transaction;
  if (isOpen) context.reply.error(ERR_WATCH_IN_MULTI);
  return isOpen;
}

/** Replies to an EXEC that cannot run. Otherwise returns false. */
function isRefused({ connection, reply }: TransactionContext): boolean {
  const { transaction } = connection;
  if (!transaction.isOpen) {
    reply.error(ERR_EXEC_WITHOUT_MULTI);
    return true;
  }
  if (!transaction.isAborted) return false;
  transaction.discard();
  reply.error(ERR_EXEC_ABORTED);
  return true;
}

function* exec(context: TransactionContext): Steps {
  if (isRefused(context)) return;
  const { connection, reply } = context;
  const { transaction, args, database } = connection;
  if (yield* hasChanged(context)) {
    transaction.discard();
    return reply.nullArray();
  }
  // The first turn may be taken back and repeated. A command that changes its client or the server must not run twice.
  if (transaction.mustRunOnce) yield "long";
  transaction.isRunning = true;
  try {
    const { queued } = transaction;
    const start = queued[0]?.command === ALL_OR_NOTHING ? connection.session.savepoint() : undefined;
    reply.array(queued.length);
    for (let i = 0; i < queued.length; i++) {
      const { command, args: words } = queued[i]!;
      connection.args = words;
      const place = startOf(context);
      const denial = innerDenial(connection, command, words, "exec");
      if (denial !== undefined) reply.error(denial);
      else yield* connection.runInner(command, start === undefined && !connection.session.hasWritten) ?? [];
      if (start !== undefined && rollsBack(context, start, place, i - 1)) break;
      tellOf(context, command, place);
      if (i + 1 < queued.length) yield "pause";
      else yield* transaction.unfinished?.finish() ?? [];
    }
  } finally {
    // This also runs if the first turn is taken back, or if a long write is dropped.
    connection.args = args;
    transaction.isRunning = false;
    transaction.unfinished = undefined;
  }
  // The transaction will run again.
  if (connection.needsOtherGroups) connection.database = database;
  else transaction.discard();
}

/** If the command at `place` has failed, takes the whole transaction back, and replaces its reply. */
function rollsBack(
  { connection, reply }: TransactionContext,
  start: Savepoint,
  place: CommandStart,
  at: number,
): boolean {
  const { replies, session } = connection;
  const errorAt = replies.replyAt + place.replyBytes;
  if (reply.byteAt(errorAt) !== MINUS) return false;
  const error = Buffer.from(reply.written.subarray(errorAt + 1, reply.length - "\r\n".length)).toString(
    "latin1",
  );
  session.rollbackTo(start);
  // The error may follow from writes of other clients that are not committed yet.
  session.observeAll();
  reply.rollback(replies.replyAt);
  reply.error(rolledBack(at, error));
  return true;
}

/** When a queued command began, and where its reply begins within the reply of EXEC. */
interface CommandStart {
  readonly startedMs: number;
  readonly replyBytes: number;
}

function startOf({ connection, reply, server }: TransactionContext): CommandStart {
  return {
    startedMs: server.clock.monotonicMs(),
    replyBytes: reply.length - connection.replies.replyAt,
  };
}

/** A queued command has run. If the whole EXEC succeeds, the command is accounted for, and MONITOR shows it. */
function tellOf(
  { args, connection, server }: TransactionContext,
  command: Command,
  place: CommandStart,
): void {
  const elapsedUs = (server.clock.monotonicMs() - place.startedMs) * 1000;
  const replyBytes = connection.reply.length - connection.replies.replyAt - place.replyBytes;
  connection.session.announce(() => {
    if (server.accounting.tracksKeys) server.accounting.noteKeys(command, args, elapsedUs, replyBytes, true);
    server.accounting.watcher?.ran(command, args, connection.database);
    server.accounting.note(
      connection,
      command,
      args,
      connection.replies.replyAt + place.replyBytes,
      elapsedUs,
    );
  });
  if (!server.monitors.isEmpty) connection.tellMonitors(command);
}

const CONTROLS = ["noscript", "loading", "stale", "fast", "allow_busy"] as const;

export const TRANSACTION_COMMANDS: readonly CommandSpec[] = inGroup("transactions", [
  local("multi", 1, CONTROLS, multi),
  evaluated("exec", 1, ["noscript", "loading", "stale", "skip_slowlog"], NO_KEYS, exec),
  local("discard", 1, CONTROLS, discard),
  evaluated("watch", -2, CONTROLS, keyRange(Access.inspect), watch),
  local("unwatch", 1, CONTROLS, unwatch),
]);
