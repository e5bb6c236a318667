// SAVE, BGSAVE, LASTSAVE, BGREWRITEAOF and SHUTDOWN.
//
// Acknowledged writes are on disk without these commands. SAVE and BGSAVE make a checkpoint, a copy of all data at one
// moment (see src/protocols/redis/accounting/checkpoints.ts).
import { answerOf } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { ContextWith } from "../../table/context";
import {
  ERR_NO_SHUTDOWN,
  ERR_SAVE_CORES,
  ERR_SAVE_LAGS,
  ERR_SAVE_RUNS,
  ERR_SHUTDOWN,
  ERR_SYNTAX,
} from "../../errors";
import type { ReadContext } from "../read-steps";

type SaveContext = ReadContext &
  ContextWith<
    "acceptsStaleReads" | "closeAfterReply",
    "checkpoints" | "cores" | "pendingShutdowns" | "program" | "storage" | "topology"
  >;

/** SAVE: replies when the checkpoint is complete. Other connections are served meanwhile. */
export function* save(context: SaveContext): Steps {
  const { reply, server } = context;
  if (server.cores !== undefined) return reply.error(ERR_SAVE_CORES);
  if (mustCatchUp(context) && !(yield* catchUp(context))) return reply.error(ERR_SAVE_LAGS);
  if (server.checkpoints.isRunning) return reply.error(ERR_SAVE_RUNS);
  const failure = yield* answerOf<Error | undefined>((done) => server.checkpoints.begin(done));
  if (failure === undefined) reply.ok();
  else reply.error(`ERR ${failure.message}`);
}

/** BGSAVE [SCHEDULE]. */
export function bgsave(context: SaveContext): void | Steps {
  const { args, reply } = context;
  if (args.count > 2 || (args.count === 2 && !args.isWord(1, "SCHEDULE"))) return reply.error(ERR_SYNTAX);
  if (context.server.cores !== undefined) return reply.error(ERR_SAVE_CORES);
  return mustCatchUp(context) ? beginWhenCurrent(context) : beginCheckpoint(context);
}

function* beginWhenCurrent(context: SaveContext): Steps {
  if (yield* catchUp(context)) beginCheckpoint(context);
  else context.reply.error(ERR_SAVE_LAGS);
}

function beginCheckpoint({ args, reply, server }: SaveContext): void {
  if (server.checkpoints.isRunning) {
    if (args.count === 1) return reply.error(ERR_SAVE_RUNS);
    server.checkpoints.whenIdle();
    return reply.simple("Background saving scheduled");
  }
  server.checkpoints.begin();
  reply.simple("Background saving started");
}

/** A transaction cannot wait for other nodes. After READONLY, a node saves what it has, even if it is the last one of its cluster. */
function mustCatchUp({ connection, server }: SaveContext): boolean {
  const { members, self } = server.topology.view;
  const isAlone = members.length === 1 && members[0]!.id === self;
  return !isAlone && !connection.acceptsStaleReads && !connection.transaction.isRunning;
}

/** Waits until this node has applied every acknowledged write, as a read of all keys does. Returns false if that takes too long. */
function catchUp({ connection, server }: SaveContext): Steps<boolean> {
  return server.groupReads.run(
    connection,
    function* (): Steps {
      // There is nothing to read.
    },
    "replicas",
  );
}

export function lastsave({ reply, server }: SaveContext): void {
  reply.integer(server.checkpoints.lastSavedAtSeconds);
}

/** BGREWRITEAOF: flushes the applied data, so that the log, Basalt's append-only file, can be truncated. */
export function bgrewriteaof({ reply, server }: SaveContext): void {
  server.storage.flush();
  reply.simple("Background append only file rewriting started");
}

/**
 * SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT].
 *
 * SAVE makes a checkpoint first. Until it is complete, ABORT can stop the shutdown. If the checkpoint fails, the server
 * keeps running unless FORCE was given. NOW changes nothing, because there are no replicas to wait for.
 */
export function* shutdown(context: SaveContext): Steps {
  const { args, reply, connection, server } = context;
  const given = new Set<string>();
  for (let i = 1; i < args.count; i++) {
    const word = SHUTDOWN_WORDS.find((candidate) => args.isWord(i, candidate));
    if (word === undefined) return reply.error(ERR_SYNTAX);
    given.add(word);
  }
  if ((given.has("ABORT") && given.size > 1) || (given.has("SAVE") && given.has("NOSAVE"))) {
    return reply.error(ERR_SYNTAX);
  }
  if (given.has("ABORT")) {
    for (const abort of server.pendingShutdowns) abort();
    return server.pendingShutdowns.size > 0 ? reply.ok() : reply.error(ERR_NO_SHUTDOWN);
  }

  const force = given.has("FORCE");
  const stop = (): void => {
    connection.closeAfterReply();
    server.program.shutdown({ force });
  };
  if (!given.has("SAVE")) return stop();
  if (server.cores !== undefined) return force ? stop() : reply.error(ERR_SAVE_CORES);
  // The server stops even if this client does not wait for it.
  const hasStopped = yield* answerOf<boolean>((done) => {
    let isAborted = false;
    const abort = (): void => {
      isAborted = true;
    };
    server.pendingShutdowns.add(abort);
    server.checkpoints.whenIdle((failure) => {
      server.pendingShutdowns.delete(abort);
      const stops = !isAborted && (failure === undefined || force);
      if (stops) stop();
      done(stops);
    });
  });
  if (!hasStopped) reply.error(ERR_SHUTDOWN);
}

const SHUTDOWN_WORDS = ["NOSAVE", "SAVE", "NOW", "FORCE", "ABORT"];
