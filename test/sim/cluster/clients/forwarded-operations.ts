// Finds the clients' operations for commands that run on another connection: forwarded ones, and those that run again after a lost leadership.
import { assert } from "../../../../src/base/index";
import type { ForwardAnswer, ForwardedRequest } from "../../../../src/dispatch/index";
import type { Connection } from "../../../../src/adapters/redis/connection/connection";
import type { KeptCommand } from "../../../../src/adapters/redis/connection/replies/reply-gate";
import { SHARED_SERVICE } from "../../../../src/adapters/redis/forwarding/shared/messages";
import type { StandIn } from "../../../../src/adapters/redis/forwarding/stand-in";
import { READPOINT } from "../../../../src/adapters/redis/keyspace/read-points";
import { unrecordedOperation } from "../../checks/history";
import type { Operation } from "../../checks/history";
import { ReplyCount } from "../../checks/reply-count";
import { LocalClient } from "../../shards/local-client";
import type { ClusterProcess } from "../nodes/cluster-process";
import { SharedOperations } from "./shared-operations";

/** The commands that a stand-in was given, in order. */
interface Given {
  readonly operations: Operation[];
  readonly replied: ReplyCount;
}

/** A connection that runs commands for a client of its own node. */
export interface Origin {
  readonly connection: Connection;
  readonly operations: readonly Operation[];
  readonly runningAt: number;
  readonly running: Operation;
}

type Done = (outcome: ForwardAnswer) => void;

interface Exchange {
  readonly request: ForwardedRequest;
  hasArrived?: boolean;
  readonly replies: Buffer[];
}

export class ForwardedOperations {
  /** The number of forwarded commands. */
  count = 0;
  /** The number of commands that ran again, because their own node had lost their batch. */
  repeated = 0;
  private readonly shared = new SharedOperations();
  private readonly operations = new WeakMap<ForwardedRequest, readonly Operation[]>();
  /** The number of a client's commands up to the last one that is under way to another node. */
  private readonly sentUpTo = new WeakMap<Origin, number>();
  private readonly exchanges: Exchange[] = [];
  private readonly given = new WeakMap<StandIn, Given>();
  private readonly kept = new WeakMap<KeptCommand, Operation>();
  private readonly repetitions = new WeakMap<ClusterProcess, Origin[]>();

  /** A process forwards commands of one of its clients to another node. */
  sent(process: ClusterProcess, request: ForwardedRequest): readonly Operation[] {
    const { client, isFirst, count } = request;
    if (request.operation === SHARED_SERVICE) {
      const operations = this.shared.sent(request);
      this.count += operations.length;
      return operations;
    }
    if (request.isInquiry === true || request.operation !== undefined) return [];
    const isLocal = isUnrecorded(process.server.clients.get(client.connection));
    if (isLocal || request.command.includes(READPOINT)) {
      const unrecorded = Array.from({ length: isLocal ? count : 1 }, unrecordedOperation);
      this.operations.set(request, unrecorded);
      return unrecorded;
    }
    const link = this.originOf(process, client.connection);
    assert(link !== undefined, "a command is forwarded for a client of the node");
    const start = isFirst ? link.runningAt : this.sentUpTo.get(link)!;
    const operations = spreadTo(request.ticket?.group, link) ?? link.operations.slice(start, start + count);
    assert(operations.length === count, "only commands of the client are forwarded");
    this.sentUpTo.set(link, start + count);
    this.operations.set(request, operations);
    this.count += count;
    return operations;
  }

  /**
   * Like `sent`, for a request that is encoded on its way. Notes belong to the objects of the request and of its reply. So a label in the
   * field of traces leads from the decoded objects back to these.
   */
  labelled(process: ClusterProcess, request: ForwardedRequest, done: Done): [ForwardedRequest, Done] {
    this.sent(process, request);
    const exchange: Exchange = { request, replies: [] };
    const answered: Done = (outcome) => {
      if (outcome.kind !== "answered") return done(outcome);
      const reply = exchange.replies.shift();
      assert(reply?.equals(outcome.reply) === true, "a reply arrives as it was sent");
      done({ ...outcome, reply });
    };
    return [{ ...request, traceparent: String(this.exchanges.push(exchange) - 1) }, answered];
  }

  /** The receiver's side of `labelled`. */
  arrived(request: ForwardedRequest, done: Done): Done {
    const exchange = this.exchanges[Number(request.traceparent)]!;
    assert(exchange.hasArrived !== true, "a request arrives once at most");
    exchange.hasArrived = true;
    this.shared.arrived(request, exchange.request);
    const operations = this.operations.get(exchange.request);
    if (operations !== undefined) this.operations.set(request, operations);
    return (outcome) => {
      if (outcome.kind === "answered") exchange.replies.push(outcome.reply);
      done(outcome);
    };
  }

  /** Follows the stand-ins of a process. Those for clients of the same node run commands over several groups. */
  watch(process: ClusterProcess): void {
    const { server } = process;
    this.watchRepetitions(process);
    this.shared.watch(process, (connection, group, count) => {
      if (isUnrecorded(connection)) return Array.from({ length: count }, unrecordedOperation);
      const link = this.originOf(process, connection.id);
      assert(link !== undefined, "a run is shared for a client of the node");
      return spreadTo(group, link) ?? link.operations.slice(link.runningAt, link.runningAt + count);
    });
    const create = server.clientList.standIn.bind(server.clientList);
    server.clientList.standIn = (...client) => {
      const standIn = create(...client);
      const operations: Operation[] = [];
      this.given.set(standIn, { operations, replied: new ReplyCount(standIn.connection) });
      const run = standIn.run.bind(standIn);
      standIn.run = (request, done): void => {
        // A part of a pipeline that stays on the client's node has not passed the network.
        const isLocal = request.client.node === process.node.nodeId && client[1] === undefined;
        if (isLocal) this.sent(process, request);
        const own = this.operations.get(request) ?? [this.runningFor(process, request)];
        // MULTI and the queued commands belong to the EXEC.
        for (let i = 0; i < request.preludeCommands; i++) operations.push(own[0]!);
        operations.push(...own);
        run(request, done);
      };
      return standIn;
    };
  }

  /** The command that a transaction over several groups runs for a client, or for another stand-in. */
  private runningFor(process: ClusterProcess, { client }: ForwardedRequest): Operation {
    const link = this.originOf(process, client.connection);
    if (link !== undefined) return link.running;
    const connection = process.server.clients.get(client.connection);
    assert(connection !== undefined, "a transaction runs a command of a connection");
    return process.operationOf(connection);
  }

  runningOn(standIn: StandIn): Operation {
    const given = this.given.get(standIn);
    const operation = this.shared.running.get(standIn.connection) ?? given?.operations[given.replied.value];
    assert(operation !== undefined, "a stand-in runs only commands that it was given");
    return operation;
  }

  /** Call this before a reply of the connection counts. */
  replying({ connection, running }: Origin): void {
    const { kept } = connection.replies;
    if (kept !== undefined) this.kept.set(kept, running);
  }

  private watchRepetitions(process: ClusterProcess): void {
    const { server } = process;
    const create = server.newRepetition.bind(server);
    server.newRepetition = (commands, ...rest) => {
      const repetition = create(commands, ...rest);
      const connection = repetition["connection"] as Connection;
      // MULTI and the queued commands belong to the EXEC.
      const operations = commands.flatMap((each) => {
        const operation = this.kept.get(each) ?? unrecordedOperation();
        operation.nowMs = undefined;
        operation.order = undefined;
        return Array<Operation>(each.queued === undefined ? 1 : each.queued.length + 2).fill(operation);
      });
      const replied = new ReplyCount(connection, () => {
        this.replying(origin);
        process.replying(origin.running);
      });
      const origin: Origin = {
        connection,
        operations,
        get runningAt() {
          return replied.value;
        },
        get running() {
          return operations[replied.value]!;
        },
      };
      this.repetitions.set(process, [...(this.repetitions.get(process) ?? []), origin]);
      this.repeated += commands.length;
      return repetition;
    };
  }

  originOf(process: ClusterProcess, connection: number): Origin | undefined {
    return this.findOrigin(process, (origin) => origin.connection.id === connection);
  }

  findOrigin(process: ClusterProcess, isWanted: (origin: Origin) => boolean): Origin | undefined {
    return process.links.find(isWanted) ?? this.repetitions.get(process)?.find(isWanted);
  }
}

/** FT.DROPINDEX DD sends requests of its own. */
function isUnrecorded(connection: Connection | undefined): boolean {
  return connection?.socket instanceof LocalClient || connection?.isRequest === true;
}

/** The commands of a request, if the client's pipeline is spread over several groups. */
function spreadTo(group: number | undefined, link: Origin): Operation[] | undefined {
  const commands = link.connection.execution["spread"]?.["commands"] ?? [];
  if (commands.length === 0) return undefined;
  return commands.flatMap(({ reply, site }, at) =>
    reply === undefined && site.group === group ? [link.operations[link.runningAt + at]!] : [],
  );
}
