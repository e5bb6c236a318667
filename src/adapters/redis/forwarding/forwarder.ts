// The sending side of forwarding: finds the leader and sends it the commands of this node's clients. Which node watches
// keys for a client is kept in the client's TransactionState.
import type { ByteString } from "../../../base/index";
import { encodeCommand, roomFor, writeArguments } from "../../../resp/index";
import type { Arguments } from "../../../resp/index";
import type { User } from "../../../access/index";
import type {
  ClientName,
  ForwardOutcome,
  ForwardedRequest,
  ForwardingTransport,
  WatchedState,
} from "../../../dispatch/index";

export interface ForwarderOptions {
  readonly nodeId: number;
  /** A number that differs between successive processes of this node. */
  readonly process: number;
  readonly transport: ForwardingTransport;
  /** The node that leads, as far as this node knows; 0 if it knows none. */
  readonly leader: () => number;
  /** A client may need stand-ins on several nodes at once, because groups have different leaders. */
  readonly hasSeveralGroups?: () => boolean;
}

/** The commands of one request. */
export interface Outgoing extends OutgoingCommands {
  readonly connection: number;
}

export interface OutgoingCommands {
  /** No other request of this connection is under way. */
  readonly isFirst: boolean;
  readonly database: number;
  readonly protocol: 2 | 3;
  readonly user: User;
  readonly author: ByteString | undefined;
  readonly readyKey?: ByteString | undefined;
  readonly hasWaited?: boolean;
  readonly watched: WatchedState;
  /** The commands between MULTI and EXEC. Undefined if `command` is not an EXEC. */
  readonly queued: readonly Arguments[] | undefined;
  /** Encoded commands, and their number. */
  readonly command: Buffer;
  readonly count: number;
}

/** The client of a connection, as the leader knows it. */
interface Represented {
  readonly client: ClientName;
  /** The nodes that have a stand-in for it, the latest last. */
  nodes: number[];
  lastNumber: number;
}

/**
 * While this many bytes are not answered, a connection sends nothing more before everything that it has sent is answered.
 */
const MAX_UNANSWERED_BYTES = 64 * 1024 * 1024;

/** A client for which this node asks another one. */
export interface AskingClient {
  readonly id: number;
  readonly database: number;
  readonly protocol: 2 | 3;
  readonly user: User;
}

const AWAIT = encodeCommand(["AWAIT"]);
const DOLLAR = 0x24;
const MULTI = Buffer.from("*1\r\n$5\r\nMULTI\r\n", "latin1");
const NOTHING = Buffer.alloc(0);

export class Forwarder {
  /** Requests by outcome. */
  readonly statistics: Record<ForwardOutcome["kind"], number> = {
    answered: 0,
    notSent: 0,
    stateLost: 0,
    unknown: 0,
  };
  private readonly options: ForwarderOptions;
  private readonly represented = new Map<number, Represented>();
  private unansweredBytes = 0;

  constructor(options: ForwarderOptions) {
    this.options = options;
  }

  /** The node that leads group 1, as far as this node knows; 0 if it knows none. */
  get leader(): number {
    return this.options.leader();
  }

  /** The leader of group 1, if it is another node; otherwise undefined. */
  get target(): number | undefined {
    return this.targetOf(this.leader);
  }

  /** The leader of a group, if it is another node; otherwise undefined. */
  targetOf(leader: number): number | undefined {
    return leader === 0 || leader === this.options.nodeId ? undefined : leader;
  }

  /** True if this node's clients wait for answers to very many bytes. */
  get isBusy(): boolean {
    return this.unansweredBytes >= MAX_UNANSWERED_BYTES;
  }

  send(to: number, outgoing: Outgoing, done: (outcome: ForwardOutcome) => void): void {
    const represented = this.representedAt(to, outgoing.connection);
    const request = requestOf(outgoing, represented.client, ++represented.lastNumber);
    const bytes = request.prelude.length + request.command.length;
    this.unansweredBytes += bytes;
    this.options.transport.request(to, request, (outcome) => {
      this.unansweredBytes -= bytes;
      this.statistics[outcome.kind]++;
      done(outcome);
    });
  }

  private representedAt(node: number, connection: number): Represented {
    let represented = this.represented.get(connection);
    if (represented === undefined) {
      const { nodeId, process } = this.options;
      represented = { client: { node: nodeId, process, connection }, nodes: [node], lastNumber: 0 };
      this.represented.set(connection, represented);
    } else if (represented.nodes.at(-1) !== node) {
      if (this.options.hasSeveralGroups?.() !== true) this.releaseAll(represented);
      represented.nodes = [...represented.nodes.filter((other) => other !== node), node];
    }
    return represented;
  }

  private releaseAll(represented: Represented): void {
    for (const node of represented.nodes) this.options.transport.release(node, represented.client);
    represented.nodes = [];
  }

  /** Asks node `to` when a blocked client's command may find data. `answered` is called in any case, with the key if that is certain. */
  awaitData(to: number, client: AskingClient, answered: (readyKey: ByteString | undefined) => void): void {
    this.ask(to, client, AWAIT, (reply) => answered(reply?.[0] === DOLLAR ? bulkOf(reply) : undefined));
  }

  /** Sends one command for a client that has no others under way. Without a reply, `answered` gets undefined. */
  ask(
    to: number,
    { id, database, protocol, user }: AskingClient,
    command: Buffer,
    answered: (reply: Buffer | undefined) => void,
  ): void {
    const state = {
      connection: id,
      isFirst: true,
      database,
      protocol,
      user,
      author: undefined,
      watched: "any",
      queued: undefined,
    } as const;
    this.send(to, { command, count: 1, ...state }, (outcome) => {
      answered(outcome.kind === "answered" && outcome.replies === 1 ? outcome.reply : undefined);
    });
  }

  /** A blocked client does not wait for data any more. It keeps the numbers of its requests. */
  stopAwaiting(connection: number): void {
    const represented = this.represented.get(connection);
    const node = represented?.nodes.at(-1);
    if (represented !== undefined && node !== undefined)
      this.options.transport.release(node, represented.client);
  }

  /** The client has disconnected: its stand-in is no longer needed. */
  release(connection: number): void {
    const represented = this.represented.get(connection);
    if (represented === undefined) return;
    this.represented.delete(connection);
    this.releaseAll(represented);
  }
}

function bulkOf(reply: Buffer): ByteString {
  return reply.toString("latin1", reply.indexOf("\n") + 1, reply.length - "\r\n".length);
}

/** The request as the stand-in of `client` receives it. */
export function requestOf(outgoing: OutgoingCommands, client: ClientName, number: number): ForwardedRequest {
  const { isFirst, database, protocol, user, author, readyKey, watched, queued, command, count } = outgoing;
  return {
    client,
    number,
    isFirst,
    database,
    protocol,
    user: user.allowsAll ? undefined : user.name,
    author,
    readyKey,
    hasWaited: outgoing.hasWaited === true,
    watched,
    prelude: queued === undefined ? NOTHING : Buffer.concat([MULTI, ...queued.map(encodeArguments)]),
    preludeCommands: queued === undefined ? 0 : queued.length + 1,
    command,
    count,
  };
}

/** Encodes a command as a client would send it, in a new buffer. */
export function encodeArguments(args: Arguments): Buffer {
  const bytes = Buffer.allocUnsafe(roomFor(args));
  writeArguments(args, bytes, 0);
  return bytes;
}
