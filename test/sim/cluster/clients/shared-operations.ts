// Finds the clients' operations for the commands of shared requests.
import type { Connection } from "../../../../src/adapters/redis/connection/connection";
import type { SharedCommand } from "../../../../src/adapters/redis/connection/shared-command";
import { SHARED_SERVICE } from "../../../../src/adapters/redis/forwarding/shared/messages";
import type { Sharer } from "../../../../src/adapters/redis/forwarding/shared/shared-requests";
import type { SharedService } from "../../../../src/adapters/redis/forwarding/shared/shared-service";
import type { ForwardedRequest } from "../../../../src/dispatch/index";
import type { Operation } from "../../checks/history";
import type { ClusterProcess } from "../nodes/cluster-process";

export class SharedOperations {
  /** Of the request that is leaving. */
  sending: readonly Operation[] = [];
  /** By the leader's connection for a node. */
  readonly running = new WeakMap<Connection, Operation>();

  watch(process: ClusterProcess, operationsOf: (request: ForwardedRequest) => readonly Operation[]): void {
    const requests = process.server.forwarder!.sharedRequests;
    const added = new WeakMap<Sharer, Operation>();
    const join = requests.join.bind(requests);
    requests.join = (sharer, ...rest) => {
      added.set(sharer, process.operationOf((sharer as SharedCommand)["connection"] as Connection));
      return join(sharer, ...rest);
    };
    const send = requests["send"].bind(requests);
    requests["send"] = (shared): void => {
      this.sending = shared.sharers.map((sharer) => added.get(sharer)!);
      send(shared);
    };
    withSharedService(process, (service) => this.watchService(process, service, operationsOf));
  }

  private watchService(
    process: ClusterProcess,
    service: SharedService,
    operationsOf: (request: ForwardedRequest) => readonly Operation[],
  ): void {
    let served: readonly Operation[] = [];
    const serve = service.serve.bind(service);
    service.serve = (request, done): void => {
      served = operationsOf(request);
      serve(request, done);
    };
    const run = service["run"].bind(service);
    service["run"] = (connection, command, position, ...rest): void => {
      this.running.set(connection, served[position]!);
      for (const { notes } of process.replicas) notes.forgetOrderOf(connection);
      run(connection, command, position, ...rest);
    };
  }
}

/** Calls `change` when the process begins to serve other nodes. */
export function withSharedService(
  { server }: ClusterProcess,
  change: (service: SharedService) => void,
): void {
  const offer = server.offerServices.bind(server);
  server.offerServices = (receiver): void => {
    offer(receiver);
    change(receiver.services.get(SHARED_SERVICE) as SharedService);
  };
}

/** Simulated clients often pipeline, which would make shared requests rare. So two of three connections forget that at once. */
export function encourageSharing(connection: Connection): void {
  const shared = connection["shared"];
  if (shared !== undefined && connection.id % 3 !== 0) shared["usualCommands"] = 0;
}
