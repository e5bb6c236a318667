// Creates the connections of a server, and knows those that count as clients. There are four kinds: sockets that were accepted,
// requests of other protocols, stand-ins for the clients of other nodes, and repetitions of commands whose leader was lost.
import { coreOf } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { ClientName, Retries } from "../../dispatch/index";
import type { Placement } from "../../kv/index";
import type { OutputBlockPool } from "../../resp/index";
import { isDenied } from "./clients/protected-mode";
import { RefusedClients } from "./clients/refused-clients";
import { Strangers } from "./clients/strangers";
import { Connection } from "./connection/connection";
import type { ConnectionServer } from "./connection/executing-client";
import { Repetition } from "./connection/recovery/repetition";
import type { KeptCommand } from "./connection/replies/reply-gate";
import { ERR_DENIED, ERR_MAX_CLIENTS } from "./dispatch-errors";
import { StandIn } from "./forwarding/stand-in";
import type { ClientSocket, SocketHandler } from "./sockets/socket-layer";

export class ClientList {
  private readonly connections = new Map<number, Connection>();
  /** By their ids. */
  readonly all: ReadonlyMap<number, Connection> = this.connections;
  readonly strangers: Strangers;
  private readonly refused: RefusedClients;
  private idsTotal = 0;
  private standInCount = 0;

  /** Of the server, only its clock and scheduler need to exist yet. */
  constructor(
    private readonly server: ConnectionServer,
    private readonly pool: OutputBlockPool,
  ) {
    this.strangers = new Strangers(server.clock);
    this.refused = new RefusedClients(pool, server.scheduler);
  }

  get freePlaces(): number {
    const { cores, settings } = this.server;
    const { maxClients } = settings;
    return Math.ceil(maxClients / (cores?.count ?? 1)) - (this.connections.size - this.standInCount);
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
    const connection = this.newConnection(socket);
    this.add(connection);
    if (socket.certifiedUsers !== undefined) this.logInAs(connection, socket.certifiedUsers);
    this.strangers.connected(connection);
    return connection;
  }

  /** Takes the first name of an enabled user. Without one, the client stays as it is, and may use AUTH. */
  private logInAs(connection: Connection, names: readonly ByteString[]): void {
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

  /** Creates a connection for requests/. It is a client only from `add` to `remove`. */
  newRequestConnection(socket: ClientSocket): Connection {
    const connection = this.newConnection(socket);
    connection.isRequest = true;
    connection.authenticated = true;
    return connection;
  }

  /**
   * Creates a stand-in for a client of another node, which has accepted it already. With a placement, it runs the command of a transaction.
   * Then it is no client, so that only the transaction can end it.
   */
  standIn(client: ClientName, placement?: Placement): StandIn {
    return new StandIn(client, this.pool, (socket) => {
      const connection = this.newConnection(socket, placement);
      connection.isStandIn = true;
      connection.homeNode = client.node;
      if (placement === undefined) this.add(connection);
      return connection;
    });
  }

  /** Creates the context in which the shared requests of another node run. It is no client, and its socket stays unused. */
  sharedStandIn(client: ClientName): Connection {
    const { connection } = this.standIn(client, this.server.placement);
    connection.user = this.server.access.userOfOtherNode(undefined);
    return connection;
  }

  newRepetition(
    commands: readonly KeptCommand[],
    retries: Retries,
    done: (replies: readonly Buffer[]) => void,
  ): Repetition {
    const { author, database, isRequest, protocol, user } = commands[0]!;
    return new Repetition(commands, this.pool, done, (socket) => {
      const connection = this.newConnection(socket);
      connection.reply.protocol = protocol;
      connection.execution.forwarding.ownRetries = retries;
      return Object.assign(connection, { author, database, isRequest, user, authenticated: true });
    });
  }

  add(connection: Connection): void {
    this.connections.set(connection.id, connection);
    if (connection.isStandIn) this.standInCount++;
  }

  remove({ id, isStandIn }: Connection): void {
    if (this.connections.delete(id) && isStandIn) this.standInCount--;
  }

  /** Ends all connections at once, also those that were refused. */
  disconnect(): void {
    for (const connection of this.connections.values()) connection.socket.destroy();
    this.refused.disconnect();
  }

  private newConnection(socket: ClientSocket, placement?: Placement): Connection {
    return new Connection(this.server, this.newId(), socket, this.pool, placement);
  }

  private reject(socket: ClientSocket, error: string): SocketHandler {
    this.server.statistics.rejectedConnectionsTotal++;
    return this.refused.refuse(socket, error);
  }
}
