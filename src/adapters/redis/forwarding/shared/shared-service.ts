// The leader's side of shared requests. It runs each command at once, or declines it. So no client waits for the lock or the disk of another.
//
// The answer has a record for each command that ran. A command with effects also logs its record as a receipt. So the answer to an inquiry has the
// same format. It lacks only the commands without effects, which may run again.
import { textOf } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { MAX_RECEIPT_BYTES } from "../../../../dispatch/index";
import type {
  ForwardAnswer,
  ForwardedRequest,
  NodeReceipts,
  Receipts,
  RequestServer,
  Sender,
} from "../../../../dispatch/index";
import { whenCommitted } from "../../../../kv/index";
import type { Evaluator } from "../../../../kv/index";
import { CommandParser, ParseStatus } from "../../../../resp/index";
import type { ClientList } from "../../client-list";
import { refusalOf } from "../../connection/admission";
import type { Connection } from "../../connection/connection";
import { ERR_REPLY_LOST } from "../../dispatch-errors";
import type { Command } from "../../table/context";
import { isDatabase } from "../../commands/integer-arguments";
import { FORMAT, MAX_COMMANDS, RECORD_HEAD_BYTES, beginRecord, endRecord } from "./messages";

/** When an answer has this size, the remaining commands are declined. */
const ENOUGH_ANSWER_BYTES = 1024 * 1024;

/** A request with writes. */
interface Writes {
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
  /** It had its lease after the present request had arrived. */
  private current: Evaluator | undefined;

  constructor(
    private readonly clients: Pick<ClientList, "sharedStandIn">,
    private readonly receipts: NodeReceipts,
  ) {}

  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const { client, command, count, database, ticket } = request;
    if (command[0] !== FORMAT || count > MAX_COMMANDS || !isDatabase(database))
      return done({ kind: "notSent" });
    if (ticket === undefined) return done(this.runAll(request, undefined));
    const receipts = this.receipts.of(ticket.group);
    if (receipts === undefined) return done({ kind: "notSent" });
    const { evaluator } = receipts;
    const sender = receipts.heard(client, ticket, evaluator.clock.monotonicMs());
    if (!receipts.mayRun(sender, ticket)) return done({ kind: "notSent" });
    const writes = { receipts, sender, id: ticket.id, sequence: 0 };
    const answer = this.runAll(request, writes);
    const lost = (): void => done({ kind: "unknown" });
    if (!evaluator.available) return lost();
    whenCommitted(
      { source: evaluator, sequence: writes.sequence },
      evaluator.scheduler,
      () => done(answer),
      lost,
    );
  }

  private runAll(request: ForwardedRequest, writes: Writes | undefined): ForwardAnswer {
    const { parser } = this;
    const connection = this.connectionFor(request);
    const { reply, server } = connection;
    this.current = undefined;
    parser.push(request.command, 1);
    for (let position = 0; position < request.count && parser.next() === ParseStatus.command; position++) {
      const command = server.table.resolve(parser.args);
      if (command !== undefined && this.mayRun(connection, command, writes))
        this.run(connection, command, position, writes);
    }
    // The rest of a damaged request must not join the next one.
    if (parser.pendingBytes > 0 || parser.next() !== ParseStatus.needMore) this.parser = new CommandParser();
    server.accounting.settle(connection);
    const records = Buffer.allocUnsafe(reply.length);
    reply.memory.copy(records, 0, 0, reply.length);
    reply.discard();
    return { kind: "answered", reply: records, replies: 1, database: 0 };
  }

  private connectionFor({ client, database, protocol }: ForwardedRequest): Connection {
    let connection = this.connections.get(client.node);
    if (connection === undefined)
      this.connections.set(client.node, (connection = this.clients.sharedStandIn(client)));
    connection.args = this.parser.args;
    connection.database = database;
    connection.reply.protocol = protocol;
    connection.commandStartedMs = connection.server.clock.monotonicMs();
    connection.execution.momentIsRead = false;
    return connection;
  }

  private mayRun(connection: Connection, command: Command, writes: Writes | undefined): boolean {
    const { args, reply, server, transaction } = connection;
    if (!command.isShared || command.isRead !== (writes === undefined)) return false;
    // Only a client's own stand-in tells monitors of its commands, and waits for the end of a pause.
    if (!server.monitors.isEmpty || server.pause.holds(command, transaction)) return false;
    if (reply.length >= ENOUGH_ANSWER_BYTES || refusalOf(connection, command, args) !== undefined)
      return false;
    connection.place(command);
    const { evaluator } = connection.site;
    if (evaluator?.available !== true || (evaluator !== this.current && !evaluator.isCurrent)) return false;
    this.current = evaluator;
    return (
      writes === undefined ||
      (evaluator === writes.receipts.evaluator && !evaluator.busy && !evaluator.congested)
    );
  }

  private run(connection: Connection, command: Command, position: number, writes: Writes | undefined): void {
    const { evaluator, reply, server, session } = connection;
    const start = beginRecord(reply);
    if (!connection.execution.runAtOnce(command, evaluator)) return reply.rollback(start);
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
