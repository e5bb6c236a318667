// FUNCTION STATS names the function that runs at present. That may be on any node, so the client's node asks all others first.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { encodeCommand } from "../../../../formats/resp/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { functionsOf } from "../../scripting/function-libraries";
import type { Evaluation } from "../../table/command";
import type { ContextWith } from "../../table/context";
import { local, unlisted } from "../../table/rows";
import { wordsOf } from "../many-arguments";
import { writeReply } from "../nested-replies";
import type { LibraryContext } from "./libraries";
import { askOtherNodes } from "./script-kill";
import type { KillContext } from "./script-kill";

type StatsContext = ContextWith<never, "clock" | "scripts">;

/** Only nodes send this command. It answers like FUNCTION STATS if a function runs on the node, and otherwise with OK. */
export const RUNNING_FUNCTION = "RUNNINGFUNCTION";

function runsFunction({ server }: StatsContext): boolean {
  return server.scripts.running.some(({ kind }) => kind === "function");
}

function writeStats(
  reply: ReplyWriter,
  server: StatsContext["server"],
  libraries: number,
  functions: number,
): void {
  const running = server.scripts.running.find(({ kind }) => kind === "function");
  const script = running && {
    name: running.name,
    command: wordsOf(running.args, 0),
    duration_ms: Math.floor(server.clock.monotonicMs() - running.startedMs),
  };
  const LUA = { libraries_count: libraries, functions_count: functions };
  writeReply(reply, { running_script: script ?? null, engines: { LUA } });
}

/** The call of the function has brought the libraries in memory up to date. */
function answerIfRunning(context: StatsContext): boolean {
  const { reply, server } = context;
  const { libraryCount, functionCount } = server.scripts.libraries;
  if (runsFunction(context)) writeStats(reply, server, libraryCount, functionCount);
  return runsFunction(context);
}

export const RUNNING_FUNCTION_COMMAND = unlisted(
  local(RUNNING_FUNCTION.toLowerCase(), 1, ["skip_monitor"], (context: StatsContext) => {
    if (!answerIfRunning(context)) context.reply.ok();
  }),
);

export const FUNCTION_STATS: Evaluation<LibraryContext & KillContext & StatsContext> = {
  withoutLeader: answerIfRunning,
  askFirst(context, answered): void {
    // A node that runs no function answers OK.
    const isStats = (answer: ByteString | undefined): boolean => /^[*%]/.test(answer ?? "");
    askOtherNodes(context, encodeCommand([RUNNING_FUNCTION]), (answers) => answered(answers.find(isStats)));
  },
  *run({ reader, reply, server }): Steps {
    const libraries = yield* server.scripts.libraries.all(reader);
    writeStats(reply, server, libraries.size, functionsOf(libraries.values()).size);
  },
};
