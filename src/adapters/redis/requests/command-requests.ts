// Runs commands for callers that have no connection, such as those of the HTTP router. Each request borrows an ordinary Connection, so
// rights, forwarding, transactions and "exactly once" are those of the Redis port. While it runs, it is a client like any other: it
// counts against `maxclients`, CLIENT LIST shows it, and CLIENT KILL ends it.
import { Level } from "../../../base/index";
import { ERR_MAX_CLIENTS, ERR_NOT_PROPOSED } from "../dispatch-errors";
import { ERR_SELECT_IN_CLUSTER } from "../errors";
import type { ClientList } from "../client-list";
import type { DataServer } from "../table/data-context";
import { isDatabase } from "../commands/integer-arguments";
import { failure } from "./request-outcome";
import type { RequestFailure, RequestOutcome } from "./request-outcome";
import { RequestSocket } from "./request-socket";
import type { CommandRequest, RequestScope } from "./request-socket";

const MAX_IDLE_SOCKETS = 256;

interface RequestServer extends Pick<DataServer, "level" | "settings"> {
  readonly clientList: ClientList;
  readonly database: { readonly isStopped: boolean };
  readonly parserLimitsVersion: number;
  readonly program: Pick<RequestScope, "pool">;
}

export class CommandRequests {
  private readonly idle: RequestSocket[] = [];
  private readonly scope: RequestScope;
  private limitsVersion = 0;

  constructor(private readonly server: RequestServer) {
    this.scope = {
      pool: server.program.pool,
      heldBytes: 0,
      connect: (socket) => server.clientList.newRequestConnection(socket),
      newClientId: () => server.clientList.newId(),
      ended: (socket, isReusable) => {
        server.clientList.remove(socket.connection);
        if (isReusable && this.idle.length < MAX_IDLE_SOCKETS) this.idle.push(socket);
        else socket.close();
      },
    };
  }

  /** Calls `done` once, possibly within this call. Call the result if the caller leaves. */
  run(request: CommandRequest, done: (outcome: RequestOutcome) => void): (() => void) | undefined {
    const refusal = this.refusalOf(request);
    if (refusal !== undefined) return void done(refusal);
    if (this.limitsVersion !== this.server.parserLimitsVersion) this.dropIdle();
    let socket = this.idle.pop();
    while (socket?.connection.isClosing === true) socket = this.idle.pop();
    const chosen = socket ?? new RequestSocket(this.scope);
    this.server.clientList.add(chosen.connection);
    chosen.run(request, done);
    return () => chosen.cancel(request);
  }

  private dropIdle(): void {
    this.limitsVersion = this.server.parserLimitsVersion;
    for (const socket of this.idle.splice(0)) socket.close();
  }

  private refusalOf({ commands, database, isTransaction }: CommandRequest): RequestFailure | undefined {
    const { server } = this;
    for (let at = 0; at < commands.length; at++) {
      const refusal = commands[at]!.refusal(isTransaction);
      if (refusal !== undefined) return failure("invalid", refusal, isTransaction ? at : undefined);
    }
    if (!isDatabase(database)) return failure("invalid", "ERR DB index is out of range");
    if (database !== 0 && server.settings.clusterMode) return failure("invalid", ERR_SELECT_IN_CLUSTER);
    if (server.database.isStopped) return failure("notRun", ERR_NOT_PROPOSED);
    if (isTransaction && !server.level.understands(Level.allOrNothing))
      return failure("notRun", "Transactions over HTTP need cluster level 4. See `basalt upgrade`.");
    return server.clientList.freePlaces > 0 ? undefined : failure("overloaded", ERR_MAX_CLIENTS);
  }
}
