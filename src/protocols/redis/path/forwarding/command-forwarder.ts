// Sends the runs of this node's clients (dispatch/forwarder.ts), and knows where each client has a stand-in.
//
// A run usually travels in the request that all clients share. It needs a request of its own, and a stand-in, while the leader must keep something:
//
// - keys that the client watches, or its place among those who wait for data;
// - a command that waits there, for a lock, the disk or further turns;
// - a run that is not answered when the next one leaves;
// - the client's trace, its mark in the log, or rights that limit its scripts.
import type { ByteString, Span } from "../../../../base/primitives/index";
import { encodeCommand, roomFor, writeArguments } from "../../../../formats/resp/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { User } from "../../../../database/access/index";
import { reachedBy } from "../../../../database/dispatch/index";
import type {
  CallLimits,
  ClientName,
  ForwardedRequest,
  Forwarder,
  FramedService,
  Ticket,
  WatchedState,
} from "../../../../database/dispatch/index";
import type { Placement, Site } from "../../../../database/kv/index";
import type { Command } from "../../table/command";
import type { Run } from "./run";
import { SharedRequests } from "./shared-requests";
import { Together } from "../routing/together";

/** A client whose commands run elsewhere. */
export interface AskingClient {
  readonly id: number;
  readonly database: number;
  readonly protocol: 2 | 3;
  readonly user: User;
  readonly author: ByteString | undefined;
  readonly readyKey: ByteString | undefined;
  readonly hasWaited: boolean;
  readonly trace?: { readonly span: Span } | undefined;
}

type Queued = readonly { readonly args: Arguments }[];

/** The commands of one request. */
export interface Outgoing {
  /** Encoded commands, and their number. */
  readonly command: Buffer;
  readonly count: number;
  /** Other requests of this connection are under way to the same node. */
  readonly isBehind?: boolean;
  /** Default: the client watches nothing. A stand-in that still did would go on after a command that it has given back. */
  readonly watched?: WatchedState;
  /** The commands between MULTI and EXEC. Undefined if `command` is not an EXEC. */
  readonly queued?: Queued | undefined;
}

interface SendingClient extends AskingClient {
  standInRequests: number;
}

/** The client of a connection, as the leader knows it. */
interface Represented {
  readonly client: ClientName;
  /** The nodes that have a stand-in for it, the latest last. */
  nodes: number[];
  lastNumber: number;
}

/** Runs a command that changes no data in a client's stand-in. Released nodes expect it as a forwarded request without a ticket. */
const STAND_IN: FramedService<ForwardedRequest, Buffer> = {
  send: (links, node, request, done) =>
    links.request(node, request, (answer) => done(reachedBy(answer, (reply) => reply))),
};

/** A client that has needed a stand-in will probably need it again. So this many of its requests go there. */
export const STAND_IN_REQUESTS = 32;
/** A longer run would delay those of other clients, and gains little from sharing. */
const MAX_SHARED_BYTES = 20 * 1024;

const AWAIT = encodeCommand(["AWAIT"]);
const DOLLAR = 0x24;
const MULTI = Buffer.from("*1\r\n$5\r\nMULTI\r\n", "latin1");
const NOTHING = Buffer.alloc(0);

export class CommandForwarder {
  private readonly represented = new Map<number, Represented>();
  /** The blocked clients that have asked a leader for data, by connection. */
  private readonly awaiting = new Map<
    number,
    { readonly to: number; readonly site: Site; readonly end: () => void }
  >();
  /** The sum of the terms of all groups that have a leader. */
  private terms = 0;
  readonly sharedRequests: SharedRequests;
  readonly together: Together;

  constructor(
    readonly nodes: Forwarder,
    private readonly placement: Placement,
  ) {
    this.sharedRequests = new SharedRequests(nodes);
    this.together = new Together(nodes.changes, placement);
    nodes.changes.watch(() => this.turnToNewLeaders());
  }

  /** The leader of a group, if it is another node; otherwise undefined. */
  targetOf(leader: number): number | undefined {
    return this.nodes.targetOf(leader);
  }

  /** `oldest`: the ticket of the client's first unanswered run, if this one must not overtake it after a failure. */
  send(client: SendingClient, run: Run, oldest?: Ticket): void {
    // A client keeps its site while there is only one group.
    const site = this.placement.only ?? run.site;
    run.isShared = this.mayShare(client, run);
    if (run.isShared)
      return this.sharedRequests.add(
        run,
        run.commands.every(isRead) ? undefined : site,
        preludeOf(run.queued),
      );
    const request = this.requestTo(run.node, client, run);
    this.nodes.send(run.node, site, request, run.ended.bind(run), oldest, client.trace?.span);
    run.ticket = request.ticket;
  }

  private mayShare(client: SendingClient, { commands, isBehind, length, queued, watched }: Run): boolean {
    if (isBehind || watched !== "dropped") return false;
    if (client.standInRequests > 0) {
      client.standInRequests--;
      return false;
    }
    const bytes = queued?.reduce((sum, { args }) => sum + roomFor(args), 0) ?? length;
    if (bytes > MAX_SHARED_BYTES || client.trace !== undefined || client.author !== undefined) return false;
    if (client.user.allowsAll) return (queued?.map(({ command }) => command) ?? commands).every(mayRunAtOnce);
    // This node has checked the rights for the keys that the commands name.
    return commands.every(({ hasFixedKeys }) => hasFixedKeys);
  }

  /** The command must change no data, and the client must have no others under way. Without a reply, `answered` gets undefined. */
  callStandIn(
    to: number,
    client: AskingClient,
    question: Buffer | Outgoing,
    answered: (reply: Buffer | undefined) => void,
    limits?: CallLimits,
  ): void {
    const outgoing =
      "command" in question ? question : ({ command: question, count: 1, watched: "any" } as const);
    const call = { ...limits, service: STAND_IN, input: this.requestTo(to, client, outgoing) };
    this.nodes.calls.send(to, call, (reached) =>
      answered(typeof reached === "string" ? undefined : reached.output),
    );
  }

  private requestTo(node: number, client: AskingClient, outgoing: Outgoing): ForwardedRequest {
    const represented = this.representedAt(node, client.id);
    return requestOf(client, outgoing, represented.client, ++represented.lastNumber);
  }

  private representedAt(node: number, connection: number): Represented {
    let represented = this.represented.get(connection);
    if (represented === undefined) {
      represented = { client: this.nodes.clientOf(connection), nodes: [node], lastNumber: 0 };
      this.represented.set(connection, represented);
    } else if (represented.nodes.at(-1) !== node) {
      // With several groups, a client may need stand-ins on several nodes at once.
      if (this.placement.all.length === 1) this.releaseAll(represented);
      represented.nodes = [...represented.nodes.filter((other) => other !== node), node];
    }
    return represented;
  }

  private releaseAll(represented: Represented): void {
    for (const node of represented.nodes) this.nodes.release(node, represented.client);
    represented.nodes = [];
  }

  /** Asks node `to` when a blocked client's command may find data. `answered` gets the key if that is certain. */
  awaitData(
    to: number,
    site: Site,
    client: AskingClient,
    answered: (readyKey: ByteString | undefined) => void,
  ): void {
    const end = (reply?: Buffer): void => {
      if (this.awaiting.get(client.id)?.end !== end) return;
      this.awaiting.delete(client.id);
      answered(reply?.[0] === DOLLAR ? bulkOf(reply) : undefined);
    };
    this.awaiting.set(client.id, { to, site, end });
    this.callStandIn(to, client, AWAIT, end);
  }

  /** A leader that is cut off or paused does not say that it was replaced. */
  private turnToNewLeaders(): void {
    const terms = this.placement.all.reduce((sum, { leader, term }) => sum + (leader === 0 ? 0 : term), 0);
    if (terms === this.terms) return;
    this.terms = terms;
    this.sharedRequests.giveUpReads();
    for (const { to, site, end } of [...this.awaiting.values()])
      if (site.leader !== 0 && site.leader !== to) end();
  }

  /** A blocked client does not wait for data any more. It keeps the numbers of its requests. */
  stopAwaiting(connection: number): void {
    this.awaiting.delete(connection);
    const represented = this.represented.get(connection);
    const node = represented?.nodes.at(-1);
    if (represented !== undefined && node !== undefined) this.nodes.release(node, represented.client);
  }

  /** The client has disconnected: its stand-in is no longer needed. */
  release(connection: number): void {
    const represented = this.represented.get(connection);
    if (represented === undefined) return;
    this.represented.delete(connection);
    this.releaseAll(represented);
  }
}

const isRead = (command: Command): boolean => command.isRead;
const mayRunAtOnce = (command: Command): boolean => command.isPipelined || command.mayBlock;

function bulkOf(reply: Buffer): ByteString {
  return reply.toString("latin1", reply.indexOf("\n") + 1, reply.length - "\r\n".length);
}

/** The request as the stand-in with this name receives it. */
export function requestOf(
  { author, database, hasWaited, protocol, readyKey, user }: AskingClient,
  { command, count, isBehind, queued, watched = "dropped" }: Outgoing,
  name: ClientName,
  number: number,
): ForwardedRequest {
  return {
    ticket: undefined,
    client: name,
    number,
    isFirst: isBehind !== true,
    database,
    protocol,
    user: user.allowsAll ? undefined : user.name,
    author,
    readyKey,
    hasWaited,
    watched,
    prelude: preludeOf(queued),
    preludeCommands: queued === undefined ? 0 : queued.length + 1,
    command,
    count,
  };
}

/** MULTI and the queued commands of an EXEC. Nothing for other commands. */
export function preludeOf(queued: Queued | undefined): Buffer {
  return queued === undefined
    ? NOTHING
    : Buffer.concat([MULTI, ...queued.map(({ args }) => encodeArguments(args))]);
}

/** Encodes a command as a client would send it, in a new buffer. */
export function encodeArguments(args: Arguments): Buffer {
  const bytes = Buffer.allocUnsafe(roomFor(args));
  writeArguments(args, bytes, 0);
  return bytes;
}
