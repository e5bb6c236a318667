// Creates the clients of a server, and knows those that are listed. There are four kinds: connections, requests of other protocols, stand-ins
// for the clients of other nodes, and repetitions of commands whose leader was lost.
import { coreOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { ClientName, NodeReceipts, Retries } from "../../database/dispatch/index";
import type { Placement } from "../../database/kv/index";
import type { OutputBlockPool } from "../../formats/resp/index";
import { isDenied } from "./clients/protected-mode";
import { RefusedClients } from "./clients/refused-clients";
import { Strangers } from "./clients/strangers";
import type { ClientMemory } from "./clients/client-memory";
import { ERR_DENIED, ERR_MAX_CLIENTS } from "./dispatch-errors";
import type { Client, Origin, PathServer, Runner } from "./path/client";
import { ClientLoop } from "./path/client-loop";
import type { ClientParts } from "./path/client-loop";
import { Connection } from "./path/connection/connection";
import { OwnCaller } from "./path/connection/own-caller";
import { DetachedClient } from "./path/detached-client";
import type { KeptCommand } from "./path/replies/reply-gate";
import { StandIn } from "./path/stand-ins/stand-in";
import type { ClientSocket, SocketHandler } from "./sockets/socket-layer";

export class ClientList {
  /** By their ids: all listed clients, those of this node among them, and those with a connection. */
  readonly all = new Map<number, ClientLoop>();
  readonly own = new Map<number, ClientLoop>();
  readonly connected = new Map<number, ClientLoop>();
  private readonly connections = new Map<number, Connection>();
  readonly strangers: Strangers;
  private readonly refused: RefusedClients;
  /** The names in the certificates of clients that have connected before the node knew the current users, by the clients' ids. */
  private readonly earlyNames = new Map<number, readonly ByteString[]>();
  private idsTotal = 0;

  /** Of the server, only its clock and scheduler need to exist yet. */
  constructor(
    private readonly server: PathServer & {
      readonly clientMemory: ClientMemory;
      readonly strangers: Strangers;
    },
    private readonly pool: OutputBlockPool,
    private readonly fittingClients = Infinity,
  ) {
    this.strangers = new Strangers(server.clock);
    this.refused = new RefusedClients(pool, server.scheduler);
  }

  get freePlaces(): number {
    const { cores, settings } = this.server;
    const { maxClients } = settings;
    return Math.min(Math.ceil(maxClients / (cores?.count ?? 1)), this.fittingClients) - this.own.size;
  }

  /** The cores of a server take turns, so that their ids differ. Clients of other cores may remember an id, so a restart leaves a gap. */
  newId(): number {
    const { cores, nodeId } = this.server;
    return ((cores?.restarts ?? 0) * 2 ** 32 + this.idsTotal++) * (cores?.count ?? 1) + coreOf(nodeId);
  }

  accept(socket: ClientSocket): SocketHandler {
    const { settings, access, statistics } = this.server;
    if (this.freePlaces <= 0 && !this.strangers.makeRoom()) return this.reject(socket, ERR_MAX_CLIENTS);
    if (isDenied(settings, access.users, socket.remoteAddress)) return this.reject(socket, ERR_DENIED);
    statistics.connectionsTotal++;
    const connection = new Connection(socket, this.ownParts(false), this.server);
    const { client } = connection;
    this.add(client);
    this.connected.set(client.id, client);
    this.connections.set(client.id, connection);
    const names = socket.certifiedUsers;
    if (names !== undefined) this.logInAs(client, names);
    if (names !== undefined && this.server.database.userFetch !== undefined)
      this.earlyNames.set(client.id, names);
    this.strangers.connected(client);
    return connection;
  }

  /** A client shows its certificate only once. Its user may have been made while this node was down. */
  repeatEarlyLogins(): void {
    const { users } = this.server.access;
    for (const [id, names] of this.earlyNames) {
      const client = this.connected.get(id)!;
      const isAnonymous = client.user === users.defaultUser && (!client.authenticated || users.areOptional);
      if (!isAnonymous || client.isClosing) continue;
      this.logInAs(client, names);
      this.strangers.heard(client);
    }
    this.earlyNames.clear();
  }

  /** Takes the first name of an enabled user. Without one, the client stays as it is, and may use AUTH. */
  private logInAs(connection: Client, names: readonly ByteString[]): void {
    const { access, clock } = this.server;
    const user = names.map((name) => access.users.get(name)).find((each) => each?.rules.isEnabled === true);
    if (user !== undefined) {
      connection.user = user;
      connection.authenticated = true;
      connection.parser.setAuthenticated(true);
    } else if (names[0] !== undefined) {
      const denied = { reason: "tls-cert", context: "toplevel", object: "" } as const;
      access.log.add({ ...denied, user: names[0], client: connection.listing }, clock.wallMs());
    }
  }

  /** Creates a client for requests/. It is listed only from `add` to `remove`. */
  newRequestClient(origin: Origin): ClientLoop {
    return Object.assign(new ClientLoop(origin, this.ownParts(true)), {
      seesAllShards: true,
      authenticated: true,
    });
  }

  /** Creates a stand-in for a client of another node, which has accepted it already. */
  standIn(name: ClientName, receipts: NodeReceipts): StandIn {
    const standIn = this.unlistedStandIn(name, undefined, receipts);
    this.all.set(standIn.client.id, standIn.client);
    return standIn;
  }

  /** With a placement, it runs the command of a transaction, and only that can end it. */
  unlistedStandIn(name: ClientName, placement?: Placement, receipts?: NodeReceipts): StandIn {
    return new StandIn(name, { server: this.server, id: this.newId(), pool: this.pool, placement }, receipts);
  }

  /** Creates the context in which the shared requests of another node run. */
  sharedStandIn(name: ClientName): ClientLoop {
    return Object.assign(this.unlistedStandIn(name).client, {
      user: this.server.access.userOfOtherNode(undefined),
    });
  }

  newRepetition(commands: readonly KeptCommand[], ownRetries: Retries): Runner {
    const { author, database, hasWaited, protocol, seesAllShards, user } = commands[0]!;
    const repetition = new DetachedClient("", this.ownParts(true));
    Object.assign(repetition.client, { author, database, ownRetries, seesAllShards, user });
    Object.assign(repetition.client, { hasWaited, isWaitCertain: hasWaited });
    repetition.client.reply.protocol = protocol;
    return repetition;
  }

  add(client: ClientLoop): void {
    this.all.set(client.id, client);
    this.own.set(client.id, client);
  }

  remove({ id }: Client): void {
    for (const list of [this.all, this.own, this.connected, this.connections, this.earlyNames])
      list.delete(id);
  }

  /** Call this every second. */
  checkOutputs(): void {
    this.server.clientMemory.review();
    for (const connection of this.connections.values()) connection.checkOutput();
  }

  /** Ends all clients at once, also those that were refused. */
  disconnect(): void {
    for (const { origin } of this.all.values()) origin.destroy();
    this.refused.disconnect();
  }

  private ownParts(isInternal: boolean): ClientParts {
    const { server, pool } = this;
    return { server, id: this.newId(), pool, newCaller: (client) => new OwnCaller(client, isInternal) };
  }

  private reject(socket: ClientSocket, error: string): SocketHandler {
    this.server.statistics.rejectedConnectionsTotal++;
    return this.refused.refuse(socket, error);
  }
}
