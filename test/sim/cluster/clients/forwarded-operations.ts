// Finds the clients' operations for commands that run on another connection: forwarded ones, and those that run again after a lost leadership.
import { assert } from "../../../../src/base/primitives/index";
import type { ForwardAnswer, ForwardedRequest } from "../../../../src/database/dispatch/index";
import type { ClientLoop } from "../../../../src/protocols/redis/path/client-loop";
import type { KeptCommand } from "../../../../src/protocols/redis/path/replies/reply-gate";
import { SHARED_SERVICE } from "../../../../src/protocols/redis/path/forwarding/shared-messages";
import type { StandIn } from "../../../../src/protocols/redis/path/stand-ins/stand-in";
import type { DetachedClient } from "../../../../src/protocols/redis/path/detached-client";
import type { Run } from "../../../../src/protocols/redis/path/forwarding/run";
import { RequestRunner } from "../../../../src/protocols/redis/requests/request-runner";
import { READPOINT } from "../../../../src/protocols/redis/keyspace/read-points";
import { unrecordedOperation } from "../../checks/history";
import type { Operation } from "../../checks/history";
import { ReplyCount } from "../../checks/reply-count";
import { around, before } from "../../hooks";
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
  readonly connection: ClientLoop;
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
  /** Of the run that is leaving. */
  private sending: readonly Operation[] | undefined;
  private readonly exchanges: Exchange[] = [];
  private readonly given = new WeakMap<StandIn, Given>();
  private readonly kept = new WeakMap<KeptCommand, Operation>();
  private readonly repetitions = new WeakMap<ClusterProcess, Origin[]>();

  /** A process forwards commands of one of its clients to another node. */
  sent(process: ClusterProcess, request: ForwardedRequest): readonly Operation[] {
    if (request.operation === SHARED_SERVICE) {
      const operations = this.shared.sent(request);
      this.count += operations.length;
      return operations;
    }
    if (request.isInquiry === true || request.operation !== undefined) return [];
    const operations = this.sending ?? this.askedBy(process, request);
    this.operations.set(request, operations);
    this.count += operations.length;
    return operations;
  }

  /** For a question to a stand-in, which is no run. */
  private askedBy(
    process: ClusterProcess,
    { client, command, count }: ForwardedRequest,
  ): readonly Operation[] {
    if (command.includes(READPOINT)) return [unrecordedOperation()];
    if (isUnrecorded(process.server.clients.get(client.connection)))
      return Array.from({ length: count }, unrecordedOperation);
    const link = this.originOf(process, client.connection);
    assert(link !== undefined, "a stand-in is asked for a client of the node");
    return [link.running];
  }

  private operationsOf(process: ClusterProcess, client: ClientLoop, run: Run): readonly Operation[] {
    if (isUnrecorded(client)) return Array.from({ length: run.count }, unrecordedOperation);
    const link = this.originOf(process, client.id);
    assert(link !== undefined, "a command is forwarded for a client of the node");
    const fanOut = client.router.pipeline["fanOut"];
    const start = run.isBehind ? this.sentUpTo.get(link)! : link.runningAt;
    const operations =
      fanOut?.["order"]
        .slice(fanOut["replied"])
        .flatMap((each, at) => (each === run ? [link.operations[link.runningAt + at]!] : [])) ??
      link.operations.slice(start, start + run.count);
    assert(operations.length === run.count, "only commands of the client are forwarded");
    this.sentUpTo.set(link, start + run.count);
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
    const ofRuns = new WeakMap<object, readonly Operation[]>();
    this.shared.watch(process, (run) => ofRuns.get(run)!);
    const forwarder = server.forwarder!;
    around(forwarder, "send", (send, client, run, oldest) => {
      const operations = this.operationsOf(process, client as ClientLoop, run);
      ofRuns.set(run, operations);
      this.sending = operations;
      send(client, run, oldest);
      this.sending = undefined;
    });
    // A part of a pipeline that stays on the client's node does not pass the network.
    before(forwarder.nodes, "send", (node, _site, request) => {
      if (node === process.node.nodeId) this.sent(process, request);
    });
    around(server.clientList, "unlistedStandIn", (create, ...client) => {
      const standIn = create(...client);
      const operations: Operation[] = [];
      this.given.set(standIn, { operations, replied: new ReplyCount(standIn.client) });
      before(standIn, "run", (request) => {
        const own = this.operations.get(request) ?? [this.runningFor(process, request)];
        // MULTI and the queued commands belong to the EXEC.
        for (let i = 0; i < request.preludeCommands; i++) operations.push(own[0]!);
        operations.push(...own);
      });
      return standIn;
    });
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
    const operation = this.shared.running.get(standIn.client) ?? given?.operations[given.replied.value];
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
    around(server, "newRepetition", (create, commands, ...rest) => {
      const repetition = create(commands, ...rest);
      const connection = (repetition as DetachedClient).client;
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
    });
  }

  originOf(process: ClusterProcess, connection: number): Origin | undefined {
    return this.findOrigin(process, (origin) => origin.connection.id === connection);
  }

  findOrigin(process: ClusterProcess, isWanted: (origin: Origin) => boolean): Origin | undefined {
    return process.links.find(isWanted) ?? this.repetitions.get(process)?.find(isWanted);
  }
}

/** FT.DROPINDEX DD sends requests of its own. */
function isUnrecorded(connection: ClientLoop | undefined): boolean {
  return connection?.peer instanceof LocalClient || connection?.origin instanceof RequestRunner;
}
