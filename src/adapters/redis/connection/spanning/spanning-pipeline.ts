// Commands over several groups that a client has sent without waiting for the replies. One transaction runs all that have arrived, as if they
// stood between MULTI and EXEC. So they share its rounds of messages and its log entries.
//
//   client sends      EVALSHA  EVALSHA  EVALSHA  GET
//   transactions      ├────────── 1 ──────────┤
//
// Redis promises no more than the order of these commands. That others see either all of their effects or none is allowed.
import type { ForwardAnswer } from "../../../../dispatch/index";
import { ParseStatus, ReplyCounter } from "../../../../resp/index";
import type { Arguments } from "../../../../resp/index";
import type { QueuedCommand } from "../transaction-state";
import type { Command, CommandContext } from "../../table/context";
import { refusalOf } from "../admission";
import { countArrival, severalGroups, siteOf } from "../command-site";
import type { ExecutingClient } from "../executing-client";
import { MAX_SHARED_COMMANDS } from "./hot-keys";

const ASTERISK = 0x2a;
const LINE_BREAK = "\r\n";

export type PipelinedCommand = QueuedCommand<CommandContext>;

/** Takes the commands behind the present one that can run in its transaction. Returns all of them, or nothing if there are none. */
export function takePipelined(connection: ExecutingClient, first: Command): readonly PipelinedCommand[] {
  const ahead = connection.ahead();
  if (ahead === undefined || !mayShare(connection, first)) return [];
  const { args } = ahead;
  const following: PipelinedCommand[] = [];
  while (following.length < MAX_SHARED_COMMANDS - 1 && ahead.next() === ParseStatus.command) {
    const command = connection.server.table.resolve(args);
    if (command === undefined || !joins(connection, command, args)) break;
    following.push({ command, args: args.copyOut() });
  }
  if (following.length === 0) return [];
  const commands = [{ command: first, args: connection.args.copyOut() }, ...following];
  connection.skip(following.length);
  for (const { command } of following) {
    countArrival(connection, command, 0);
    connection.placement.arrivals?.addSpanning();
  }
  return commands;
}

function joins(connection: ExecutingClient, command: Command, args: Arguments): boolean {
  if (!mayShare(connection, command) || siteOf(connection, command, args) !== severalGroups) return false;
  return refusalOf(connection, command, args) === undefined;
}

export function mayShare({ server, tracking, transaction }: ExecutingClient, command: Command): boolean {
  const { monitors, pause, settings } = server;
  // MONITOR would show MULTI and EXEC. Clients that cache keys learn of each command's keys.
  if (!monitors.isEmpty || tracking !== undefined || settings.clusterMode) return false;
  // EXEC and WATCH are not queued behind MULTI. EXEC would end the shared transaction, and the commands behind it would run twice.
  if (command.spec.group === "transactions") return false;
  if (command.spec.function.kind !== "evaluated" || command.mayBlock || command.changesAllGroups)
    return false;
  return (
    !command.isAdministrative &&
    !command.spec.flags.includes("no_multi") &&
    !pause.holds(command, transaction)
  );
}

/** Divides the reply of EXEC into those of its commands. Undefined if EXEC has failed. */
export function repliesOf(
  { reply }: Extract<ForwardAnswer, { kind: "answered" }>,
  count: number,
): readonly Buffer[] | undefined {
  if (reply[0] !== ASTERISK) return undefined;
  const counter = new ReplyCounter();
  let at = reply.indexOf(LINE_BREAK) + LINE_BREAK.length;
  return Array.from({ length: count }, () => {
    const start = at;
    at = counter.next(reply, start);
    return reply.subarray(start, at);
  });
}
