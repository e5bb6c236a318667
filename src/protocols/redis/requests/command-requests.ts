// Runs commands for callers that have no connection, such as those of the HTTP router. Each request borrows an ordinary client, so
// rights, forwarding, transactions and "exactly once" are those of the Redis port. While it runs, it is a client like any other: it
// counts against `maxclients`, CLIENT LIST shows it, and CLIENT KILL ends it.
import { ERR_MAX_CLIENTS, ERR_NOT_PROPOSED } from "../dispatch-errors";
import { ERR_SELECT_IN_CLUSTER } from "../errors";
import type { ClientList } from "../client-list";
import type { DataServer } from "../table/data-context";
import { isDatabase } from "../commands/integer-arguments";
import { failure } from "./request-outcome";
import type { RequestFailure, RequestOutcome } from "./request-outcome";
import { RequestRunner } from "./request-runner";
import type { CommandRequest, RequestScope } from "./request-runner";

const MAX_IDLE_RUNNERS = 256;

interface RequestServer extends Pick<DataServer, "settings"> {
  readonly clientList: ClientList;
  readonly database: { readonly isStopped: boolean };
  readonly parserLimitsVersion: number;
  readonly program: Pick<RequestScope, "pool">;
}

export class CommandRequests {
  private readonly idle: RequestRunner[] = [];
  private readonly scope: RequestScope;
  private limitsVersion = 0;

  constructor(private readonly server: RequestServer) {
    this.scope = {
      pool: server.program.pool,
      heldBytes: 0,
      connect: (runner) => server.clientList.newRequestClient(runner),
      newClientId: () => server.clientList.newId(),
      ended: (runner, isReusable) => {
        server.clientList.remove(runner.client);
        if (isReusable && this.idle.length < MAX_IDLE_RUNNERS) this.idle.push(runner);
        else runner.close();
      },
    };
  }

  /** Calls `done` once, possibly within this call. Call the result if the caller leaves. */
  run(request: CommandRequest, done: (outcome: RequestOutcome) => void): (() => void) | undefined {
    const refusal = this.refusalOf(request);
    if (refusal !== undefined) return void done(refusal);
    if (this.limitsVersion !== this.server.parserLimitsVersion) this.dropIdle();
    let runner = this.idle.pop();
    while (runner?.client.isClosing === true) runner = this.idle.pop();
    const chosen = runner ?? new RequestRunner(this.scope);
    this.server.clientList.add(chosen.client);
    chosen.run(request, done);
    return () => chosen.cancel(request);
  }

  private dropIdle(): void {
    this.limitsVersion = this.server.parserLimitsVersion;
    for (const runner of this.idle.splice(0)) runner.close();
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
    return server.clientList.freePlaces > 0 ? undefined : failure("overloaded", ERR_MAX_CLIENTS);
  }
}
