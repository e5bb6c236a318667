// Finds the clients' operations for forwarded commands, and remembers where they ran. An outcome may be unknown because of the
// path between the nodes, or because the node that ran the command lost its leadership.
import { assert } from "../../../../src/base/index";
import type { ClientName, ForwardedRequest } from "../../../../src/dispatch/index";
import type { StandIn } from "../../../../src/adapters/redis/forwarding/stand-in";
import { READPOINT } from "../../../../src/adapters/redis/keyspace/read-points";
import { unrecordedOperation } from "../../checks/history";
import type { Operation } from "../../checks/history";
import { ReplyCount } from "../../checks/reply-count";
import type { ClusterLink } from "./cluster-link";
import type { ClusterProcess } from "../nodes/cluster-process";

/** The commands that a stand-in was given, in order. */
interface Given {
  readonly operations: Operation[];
  readonly replied: ReplyCount;
}

export class ForwardedOperations {
  /** The number of forwarded commands. */
  count = 0;
  private readonly operations = new WeakMap<ForwardedRequest, readonly Operation[]>();
  /** The number of a client's commands up to the last one that is under way to another node. */
  private readonly sentUpTo = new WeakMap<ClusterLink, number>();
  private readonly given = new WeakMap<StandIn, Given>();
  private readonly ranAt = new WeakMap<Operation, ClusterProcess>();
  private readonly lostOnes = new WeakSet<Operation>();

  /** A process forwards commands of one of its clients to another node. */
  sent(process: ClusterProcess, node: number, request: ForwardedRequest): readonly Operation[] {
    const { client, isFirst, count } = request;
    if (request.command.includes(READPOINT)) {
      const question = [unrecordedOperation()];
      this.operations.set(request, question);
      return question;
    }
    const link = findLink(process, client);
    assert(link !== undefined, "a command is forwarded for a client of the node");
    const start = isFirst ? link.runningAt : this.sentUpTo.get(link)!;
    const operations = spreadTo(node, link) ?? link.operations.slice(start, start + count);
    assert(operations.length === count, "only commands of the client are forwarded");
    this.sentUpTo.set(link, start + count);
    this.operations.set(request, operations);
    this.count += count;
    return operations;
  }

  /** Follows the stand-ins of a process. Those for clients of the same node run commands over several groups. */
  watch(process: ClusterProcess): void {
    const { server } = process;
    const create = server.standIn.bind(server);
    server.standIn = (...client) => {
      const standIn = create(...client);
      const operations: Operation[] = [];
      this.given.set(standIn, { operations, replied: new ReplyCount(standIn["connection"]) });
      const run = standIn.run.bind(standIn);
      standIn.run = (request, done): void => {
        // A part of a pipeline that stays on the client's node has not passed the network.
        const isLocal = request.client.node === process.node.nodeId && client[1] === undefined;
        if (isLocal) this.ran(this.sent(process, process.node.nodeId, request), process);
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
    const link = findLink(process, client);
    if (link !== undefined) return link.running;
    const connection = process.server["connections"].get(client.connection);
    assert(connection !== undefined, "a transaction runs a command of a connection");
    return process.operationOf(connection);
  }

  runningOn(standIn: StandIn): Operation {
    const given = this.given.get(standIn);
    const operation = given?.operations[given.replied.value];
    assert(operation !== undefined, "a stand-in runs only commands that it was given");
    return operation;
  }

  ran(operations: readonly Operation[], process: ClusterProcess): void {
    for (const operation of operations) this.ranAt.set(operation, process);
  }

  lost(operations: readonly Operation[]): void {
    for (const operation of operations) this.lostOnes.add(operation);
  }

  mayBeUnknown(operation: Operation): boolean {
    if (this.lostOnes.has(operation)) return true;
    return (this.ranAt.get(operation)?.lastLossStep ?? -1) >= operation.invoked;
  }
}

/** The commands that go to a node, if the client's pipeline is spread over several. */
function spreadTo(node: number, link: ClusterLink): Operation[] | undefined {
  const commands = link.connection.execution["spread"]?.["commands"] ?? [];
  if (commands.length === 0) return undefined;
  return commands.flatMap(({ reply, site }, at) =>
    reply === undefined && site.leader === node ? [link.operations[link.runningAt + at]!] : [],
  );
}

/** The connection of a client of this node. */
function findLink({ links }: ClusterProcess, { connection }: ClientName): ClusterLink | undefined {
  return links.find((link) => link["connection"].id === connection);
}
