// SCRIPT KILL and FUNCTION KILL. A script may run on any node, so the client's node asks all others.
import { answerOf } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ERR_NO_SCRIPT_RUNS, busyWith } from "../../errors";
import { encodeArguments } from "../../path/forwarding/command-forwarder";
import type { ContextWith } from "../../table/context";
import type { AskingClient } from "../../path/forwarding/command-forwarder";

export type KillContext = ContextWith<"homeNode", "forwarder" | "nodeId" | "scripts" | "topology"> & {
  readonly connection: AskingClient;
};

type Kind = "script" | "function";

type Answers = readonly (string | undefined)[];

const OK = "+OK\r\n";

/** Ends the scripts of one kind that run at present. */
export function killing(kind: Kind, error: string): (context: KillContext) => Steps {
  return function* (context) {
    const { args, reply, server } = context;
    const here = server.scripts.killable;
    const killed = here.filter((script) => script.kind === kind);
    for (const script of killed) script.killedBy = error;
    const answers = yield* answerOf<Answers>((done) => askOtherNodes(context, encodeArguments(args), done));
    if (killed.length > 0 || answers.includes(OK)) return reply.ok();
    const busy = busyWith(kind === "script" ? "function" : "script");
    reply.error(here.length > 0 || answers.includes(`-${busy}\r\n`) ? busy : ERR_NO_SCRIPT_RUNS);
  };
}

export function askOtherNodes(
  { connection, server }: KillContext,
  command: Buffer,
  done: (answers: Answers) => void,
): void {
  const { forwarder, topology, nodeId } = server;
  const asksOthers = connection.homeNode === undefined && !connection.transaction.isRunning;
  const others = asksOthers ? topology.others(nodeId).filter(({ isConnected }) => isConnected) : [];
  if (forwarder === undefined || others.length === 0) return done([]);
  const answers: (string | undefined)[] = [];
  for (const { id } of others) {
    forwarder.callStandIn(id, connection, command, (answer) => {
      if (answers.push(answer?.toString("latin1")) === others.length) done(answers);
    });
  }
}
