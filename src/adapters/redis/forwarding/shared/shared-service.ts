// The leader's side of shared requests. It runs each command at once, or declines it. So no client waits for the lock or the disk of another.
//
// The answer has a record for each command that ran. A command with effects also logs its record as a receipt, in the group of its ticket. So the
// answer to an inquiry has the same format. It lacks the commands of other tickets, and those without effects, which may run again.
import { textOf } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { MAX_RECEIPT_BYTES } from "../../../../dispatch/index";
import type {
  ClientName,
  ForwardAnswer,
  ForwardedRequest,
  NodeReceipts,
  Receipts,
  RequestServer,
  Sender,
  Ticket,
} from "../../../../dispatch/index";
import { whenCommitted } from "../../../../kv/index";
import type { Evaluator, Placement, Site } from "../../../../kv/index";
import { CommandParser, ParseStatus } from "../../../../resp/index";
import type { ClientList } from "../../client-list";
import { refusalOf } from "../../connection/admission";
import type { Connection } from "../../connection/connection";
import { ledSitesOf } from "../../connection/led-groups";
import { ERR_REPLY_LOST } from "../../dispatch-errors";
import type { Command } from "../../table/context";
import { isDatabase } from "../../commands/integer-arguments";
import {
  CONTEXT_BYTES,
  FORMAT,
  MAX_COMMANDS,
  RECORD_HEAD_BYTES,
  UNIFORM_FORMAT,
  beginRecord,
  endRecord,
} from "./messages";

/** When an answer has this size, the remaining commands are declined. */
const ENOUGH_ANSWER_BYTES = 1024 * 1024;

/** The writes of one ticket. */
interface Writes {
  readonly site: Site;
  readonly receipts: Receipts;
  readonly sender: Sender;
  readonly id: number;
  /** The answer waits for this batch. */
  sequence: number;
}

export class SharedService implements RequestServer {
  /** By the node that sends the commands. */
  private readonly connections = new Map<number, Connection>();
  private parser = new CommandParser();
  /** They had their leases after the present request had arrived. */
  private readonly current: Evaluator[] = [];

  constructor(
    private readonly clients: Pick<ClientList, "sharedStandIn">,
    private readonly receipts: NodeReceipts,
    private readonly placement: Pick<Placement, "all">,
  ) {}

  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const { client, furtherTickets = [], ticket } = request;
    if (!isWellFormed(request)) return done({ kind: "notSent" });
    if (ticket === undefined) return done(this.runAll(request, undefined));
    const byTicket = [ticket, ...furtherTickets].map((each) => this.writesOf(client, each));
    const all = byTicket.filter((writes) => writes !== undefined);
    if (all.length === 0) return done({ kind: "notSent" });
    const answer = this.runAll(request, byTicket);
    if (all.some(({ receipts }) => !receipts.evaluator.available)) return done({ kind: "unknown" });
    let uncommitted = all.length;
    const committed = (): void => {
      if (--uncommitted === 0) done(answer);
    };
    const lost = (): void => {
      if (uncommitted > 0) done({ kind: "unknown" });
      uncommitted = 0;
    };
    for (const {
      receipts: { evaluator },
      sequence,
    } of all)
      whenCommitted({ source: evaluator, sequence }, evaluator.scheduler, committed, lost);
  }

  /** Undefined if the commands of this ticket must not run. */
  private writesOf(client: ClientName, ticket: Ticket): Writes | undefined {
    const receipts = this.receipts.of(ticket.group);
    const site = this.placement.all.find(({ group }) => group === ticket.group);
    if (receipts === undefined || site === undefined) return undefined;
    const sender = receipts.heard(client, ticket, receipts.evaluator.clock.monotonicMs());
    return receipts.mayRun(sender, ticket)
      ? { site, receipts, sender, id: ticket.id, sequence: 0 }
      : undefined;
  }

  /** `byTicket` is undefined for a request of reads. */
  private runAll(
    request: ForwardedRequest,
    byTicket: readonly (Writes | undefined)[] | undefined,
  ): ForwardAnswer {
    const { parser } = this;
    const { command: bytes, count } = request;
    const connection = this.connectionFor(request);
    const { reply, server } = connection;
    const contextsAt = contextsOf(request);
    this.current.length = 0;
    parser.push(bytes, 1, contextsAt);
    for (let position = 0; position < count && parser.next() === ParseStatus.command; position++) {
      const at = contextsAt + position * CONTEXT_BYTES;
      const writes = byTicket?.[bytes[at] ?? 0];
      connection.database = bytes[at + 1] ?? request.database;
      reply.protocol = (bytes[at + 2] ?? request.protocol) === 3 ? 3 : 2;
      if ((byTicket !== undefined && writes === undefined) || !isDatabase(connection.database)) continue;
      const command = server.table.resolve(parser.args);
      if (command === undefined || !this.admits(connection, command, writes)) continue;
      connection.place(command);
      const sites = connection.spansGroups ? ledSitesOf(connection, command, writes?.site) : undefined;
      if (sites !== undefined) connection.enter(sites[0]!);
      else if (connection.spansGroups) continue;
      if (this.isReady(connection.site, writes)) this.run(connection, command, position, writes, sites);
    }
    // The rest of a damaged request must not join the next one.
    if (parser.pendingBytes > 0 || parser.next() !== ParseStatus.needMore) this.parser = new CommandParser();
    server.accounting.settle(connection);
    const records = Buffer.allocUnsafe(reply.length);
    reply.memory.copy(records, 0, 0, reply.length);
    reply.discard();
    return { kind: "answered", reply: records, replies: 1, database: 0 };
  }

  private connectionFor({ client }: ForwardedRequest): Connection {
    let connection = this.connections.get(client.node);
    if (connection === undefined)
      this.connections.set(client.node, (connection = this.clients.sharedStandIn(client)));
    connection.args = this.parser.args;
    connection.commandStartedMs = connection.server.clock.monotonicMs();
    connection.execution.evaluation.momentIsRead = false;
    return connection;
  }

  private admits(connection: Connection, command: Command, writes: Writes | undefined): boolean {
    const { args, reply, server, transaction } = connection;
    if (!command.isShared || command.isRead !== (writes === undefined)) return false;
    // Only a client's own stand-in tells monitors of its commands, and waits for the end of a pause.
    if (!server.monitors.isEmpty || server.pause.holds(command, transaction)) return false;
    return reply.length < ENOUGH_ANSWER_BYTES && refusalOf(connection, command, args) === undefined;
  }

  /** The further groups of a command are checked when they enter its evaluation. */
  private isReady({ evaluator }: Site, writes: Writes | undefined): boolean {
    if (evaluator?.available !== true || !this.hasLease(evaluator)) return false;
    return (
      writes === undefined ||
      (evaluator === writes.receipts.evaluator && !evaluator.busy && !evaluator.congested)
    );
  }

  private hasLease(evaluator: Evaluator): boolean {
    if (this.current.includes(evaluator)) return true;
    if (!evaluator.isCurrent) return false;
    this.current.push(evaluator);
    return true;
  }

  private run(
    connection: Connection,
    command: Command,
    position: number,
    writes: Writes | undefined,
    sites: readonly Site[] | undefined,
  ): void {
    const { evaluator, reply, server } = connection;
    const start = beginRecord(reply);
    if (!connection.execution.evaluation.runAtOnce(command, evaluator, sites)) return reply.rollback(start);
    const session = evaluator.activeSession;
    endRecord(reply, start, position);
    if (writes !== undefined && session.hasWritten && session.fits) {
      const receipt = {
        id: writes.id,
        position,
        database: 0,
        reply: loggedRecord(connection, start, position),
      };
      writes.receipts.add(writes.sender, receipt);
    }
    const sequence = evaluator.finish();
    if (sequence < 0 || (sequence > 0 && writes === undefined)) return reply.rollback(start);
    if (writes !== undefined && sequence > writes.sequence) writes.sequence = sequence;
    server.statistics.commandsTotal++;
    server.accounting.watcher?.ran(command, connection.args, connection.database);
    server.accounting.answered(connection, command, start + RECORD_HEAD_BYTES, true);
    if (evaluator.keyWaits.hasReady) evaluator.keyWaits.serve();
  }
}

function isWellFormed(request: ForwardedRequest): boolean {
  const format = request.command[0];
  return (
    (format === FORMAT || format === UNIFORM_FORMAT) &&
    request.count <= MAX_COMMANDS &&
    contextsOf(request) > 0
  );
}

/** The offset at which the commands end. */
function contextsOf({ command, count }: ForwardedRequest): number {
  return command.length - (command[0] === FORMAT ? count * CONTEXT_BYTES : 0);
}

/** The last record, or one with an error if that is too long for a receipt. */
function loggedRecord({ reply }: Connection, start: number, position: number): ByteString {
  if (reply.length - start <= MAX_RECEIPT_BYTES) return textOf(reply.memory, start, reply.length);
  const end = beginRecord(reply);
  reply.error(ERR_REPLY_LOST);
  endRecord(reply, end, position);
  const record = textOf(reply.memory, end, reply.length);
  reply.rollback(end);
  return record;
}
