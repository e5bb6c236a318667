// Runs a script within the evaluation of its command. The script stops whenever it needs something:
//
//   script      redis.call("GET", "k") ─▶ stops            goes on with the reply ─▶ … ─▶ ends
//   this code                            runs GET ─▶ reply                               copies the reply to the client
//
// The commands of a script see one another's effects, and other clients see all effects or none, as with EXEC. A script
// whose rows are not in memory is ended and runs again from the start, like any other command.
import type { ByteString, SeededRandom } from "../../../base/primitives/index";
import type { Announcement, Steps } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import { scriptAudit } from "../access/command-audit";
import { ScriptRequest } from "../../../storage/addon/index";
import { weightOfCall } from "../accounting/command-accounting";
import { denialText } from "../clients/denials";
import { ERR_FUNCTION_LOAD_TIMEOUT } from "../errors";
import type { Command, ContextWith, ScriptLimits } from "../table/context";
import type { LuaState } from "./lua-state";
import { draw48Bits } from "./replay";
import type { Replay } from "./replay";
import type { RunningScript } from "./script-engine";
import { fitsArity, isKnown } from "./script-refusal";
import { hash } from "node:crypto";
import type { DenialContext } from "../clients/denials";

export type ScriptContext = DenialContext &
  ContextWith<
    | "announce"
    | "args"
    | "awaitsAllNodes"
    | "refusalInScript"
    | "replay"
    | "replies"
    | "runInner"
    | "peer"
    | "tracking"
    | "transaction",
    | "accounting"
    | "broadcasts"
    | "database"
    | "diskSpace"
    | "monitors"
    | "random"
    | "scripts"
    | "table"
    | "tracking"
  >;

/** After this many calls, other work may go first. */
const CALLS_AT_ONCE = 32;
/** A longer message of redis.log is cut. */
const MAX_LOG_BYTES = 64 * 1024;
const MINUS = 0x2d;

export interface ScriptTask extends ScriptLimits {
  readonly kind: "script" | "function";
  readonly name: ByteString;
}

/** Runs `act` when the script's evaluation has succeeded. A long read has no evaluation, so there it runs at once. */
export function announce({ connection }: ScriptContext, act: Announcement): void {
  const { reader, replies, session } = connection;
  if (reader !== session) act(replies.lastAwaited);
  else if (connection.transaction.isRunning) connection.announce(act);
  else session.announce(act);
}

/** Provides a Lua state while `body` runs scripts in it. */
export function* runScript<T>(
  context: ScriptContext,
  task: ScriptTask,
  body: (run: ScriptRun) => Steps<T>,
): Steps<T> {
  const { connection, reply, server } = context;
  const { transaction, args, database } = connection;
  const { protocol } = reply;
  const isInner = transaction.isRunning;
  const running = server.scripts.begin(task.kind, task.name, args);
  const run = new ScriptRun(context, task, running);
  running.state.seedOnce(server.random);
  const ownRandom = connection.replay && beginReplayed(running, connection.replay, connection.random);
  transaction.isRunning = true;
  transaction.isInScript = true;
  try {
    const result = yield* body(run);
    if (running.calls.length > 0) announce(context, () => server.accounting.noteCalls(running.calls));
    const { tracking } = connection;
    // A long read may be repeated after its end, and then read something.
    const isFinal = connection.reader === connection.session;
    if (tracking !== undefined && isFinal && !running.calls.some(({ command }) => command.isRead)) {
      connection.announce(() => server.tracking.scriptHasReadNothing(tracking));
    }
    return result;
  } finally {
    // This also runs if the first turn is taken back, or if a long write is dropped.
    run.abandon();
    if (ownRandom !== undefined) running.state.swapRandom(ownRandom);
    connection.args = args;
    connection.database = database;
    reply.protocol = protocol;
    transaction.isRunning = isInner;
    transaction.isInScript = false;
    transaction.unfinished = undefined;
    server.scripts.end(running);
  }
}

/** Lets a script repeat its last run. Returns the state of math.random that it displaces. */
function beginReplayed(running: RunningScript, { scripts }: Replay, random: SeededRandom): number {
  const seed = draw48Bits(random);
  running.killedBy = scripts.get(seed)?.killedBy;
  scripts.set(seed, running);
  return running.state.swapRandom(seed);
}

/** Answers the requests of one script. */
export class ScriptRun {
  private hasWritten = false;
  private calls = 0;
  /** Of the present call. `startedMs` counts only if the call is timed. */
  private weight = 0;
  private startedMs = 0;
  private request: number = ScriptRequest.done;

  constructor(
    private readonly context: ScriptContext,
    private readonly task: ScriptTask,
    private readonly running: RunningScript,
  ) {}

  get state(): LuaState {
    return this.running.state;
  }

  /** Answers requests until the script has ended. */
  *untilDone(first: number): Steps {
    const { running } = this;
    const { state } = running;
    const { connection } = this.context;
    const { session } = connection;
    const mayWrite = connection.reader === session && session.mayWrite;
    const savepoint = mayWrite ? session.savepoint() : undefined;
    this.request = first;
    while (this.request !== ScriptRequest.done) {
      if (running.killedBy !== undefined) {
        if (savepoint !== undefined) session.rollbackTo(savepoint);
        this.request = state.kill(running.killedBy);
        return;
      }
      if (this.request === ScriptRequest.call || this.request === ScriptRequest.callWithResp3) {
        const steps = this.call(this.request === ScriptRequest.call ? 2 : 3);
        if (steps !== undefined) yield* steps;
        if (++this.calls % CALLS_AT_ONCE === 0) yield "pause";
      } else if (this.request === ScriptRequest.pause) {
        yield "pause";
        this.request = state.resume();
      } else {
        this.answerAlone();
      }
    }
    if (connection.transaction.unfinished !== undefined) yield* connection.transaction.unfinished.finish();
  }

  /** Like `untilDone`, for a library that loads. Only its own time counts against the limit, not that of other work. */
  *untilLoaded(first: number, limitMs: number): Steps {
    const { clock } = this.context.server;
    const steps = this.untilDone(first);
    for (let spentMs = 0; ;) {
      const startedMs = clock.monotonicMs();
      const step = steps.next();
      if (step.done === true) return;
      spentMs += clock.monotonicMs() - startedMs;
      if (spentMs > limitMs) this.running.killedBy ??= ERR_FUNCTION_LOAD_TIMEOUT;
      yield step.value;
    }
  }

  /** Ends the script if it has stopped somewhere, because the evaluation is taken back. */
  abandon(): void {
    if (this.request !== ScriptRequest.done) this.running.state.kill("taken back");
  }

  /** Runs a command, and lets the script go on with the reply. Returns steps if the command does not end at once. */
  private call(protocol: 2 | 3): Steps | undefined {
    const { connection, reply, server } = this.context;
    // Earlier replies may leave the writer while the command waits. So its place is counted from the start of the present reply.
    const offset = reply.length - connection.replies.replyAt;
    const { words } = this.running.state;
    connection.args = words;
    reply.protocol = protocol;
    const command = server.table.resolve(words);
    const refusal = connection.refusalInScript(command, this.task, this.hasWritten);
    if (refusal !== undefined || command === undefined) {
      reply.error(refusal!);
      this.answer(connection.replies.replyAt + offset);
      return undefined;
    }
    this.hasWritten ||= command.mayReplicate;
    // A message is published when the script has succeeded. Its bytes must not change until then.
    if (command.spec.group === "pubsub") connection.args = words.copyOut();
    this.weight = weightOfCall(command);
    if (this.weight > 0) this.startedMs = server.clock.monotonicMs();
    const steps = connection.runInner(command, false);
    if (steps !== undefined) return this.callSlowly(steps, command, offset);
    this.called(command, offset);
    return undefined;
  }

  private *callSlowly(steps: Steps, command: Command, offset: number): Steps {
    yield* steps;
    this.called(command, offset);
  }

  private called(command: Command, offset: number): void {
    const { connection, reply } = this.context;
    const mark = connection.replies.replyAt + offset;
    this.tellOf(command, reply.byteAt(mark) === MINUS);
    this.answer(mark);
  }

  /** Moves the reply that begins at `mark` from the writer to the script, which goes on. */
  private answer(mark: number): void {
    const { connection, reply } = this.context;
    const end = reply.length;
    // The script's next request overwrites the words of this one.
    connection.args = this.running.args;
    reply.rollback(mark);
    this.request = this.running.state.resume(reply.memory, mark, end);
  }

  /** If the whole script succeeds, the command is counted, and MONITOR shows it. */
  private tellOf(command: Command, hasFailed: boolean): void {
    const { connection, server } = this.context;
    const { weight } = this;
    const elapsedUs = weight === 0 ? 0 : (server.clock.monotonicMs() - this.startedMs) * 1000;
    this.running.calls.push({ command, elapsedUs, weight, hasFailed });
    if (command.isAudited && !hasFailed) announce(this.context, scriptAudit(connection, command));
    if (server.monitors.isEmpty) return;
    const shown = { database: connection.database, peer: { remoteAddress: "lua" } };
    const line = server.monitors.lineOf(shown, command, connection.args, connection.database);
    if (line !== undefined) announce(this.context, (sequence) => server.monitors.tell(line, sequence));
  }

  /** Answers requests that need no evaluation. */
  private answerAlone(): void {
    const { connection, reply, server } = this.context;
    const { words } = this.running.state;
    const mark = reply.length;
    if (this.request === ScriptRequest.log) {
      server.scripts.log(words.safeInteger(0) ?? 0, logTextOf(words));
    } else if (this.request === ScriptRequest.sha1) {
      reply.bulk(hash("sha1", words.buffer.subarray(words.start(0), words.end(0))));
    } else {
      const command = server.table.resolve(words);
      if (!isKnown(command, words.count)) reply.error("ERR Invalid command passed to redis.acl_check_cmd()");
      else if (!fitsArity(command, words.count))
        reply.error("ERR Wrong number of args for redis.acl_check_cmd()");
      else reply.integer(denialText(connection, command, words) === undefined ? 1 : 0);
    }
    this.answer(mark);
  }
}

/** The words of redis.log after the level, as one message. */
function logTextOf(words: Arguments): string {
  const parts: string[] = [];
  for (let i = 1, room = MAX_LOG_BYTES; i < words.count && room > 0; room -= words.length(i++) + 1) {
    parts.push(
      words.buffer.toString("latin1", words.start(i), Math.min(words.end(i), words.start(i) + room)),
    );
  }
  return parts.join(" ");
}
