// Finds the clients' operations for the commands of shared requests.
import type { ClientLoop } from "../../../../src/protocols/redis/path/client-loop";
import { SHARED_SERVICE } from "../../../../src/protocols/redis/path/forwarding/shared-messages";
import type { RunEvaluation } from "../../../../src/protocols/redis/path/stand-ins/run-evaluation";
import { STAND_IN_REQUESTS } from "../../../../src/protocols/redis/path/forwarding/command-forwarder";
import type { SharedService } from "../../../../src/protocols/redis/path/stand-ins/shared-service";
import type { ForwardedRequest } from "../../../../src/database/dispatch/index";
import type { Operation } from "../../checks/history";
import { around, before } from "../../hooks";
import type { ClusterProcess } from "../nodes/cluster-process";

/** One operation for each reply. */
type Run = readonly Operation[];

export class SharedOperations {
  /** By the leader's connection for a node. */
  readonly running = new WeakMap<ClientLoop, Operation>();
  /** Of the request that is leaving. */
  private sending: readonly Run[] = [];
  private readonly runs = new WeakMap<ForwardedRequest, readonly Run[]>();

  sent(request: ForwardedRequest): readonly Operation[] {
    this.runs.set(request, this.sending);
    return this.sending.flat();
  }

  arrived(decoded: ForwardedRequest, original: ForwardedRequest): void {
    const runs = this.runs.get(original);
    if (runs !== undefined) this.runs.set(decoded, runs);
  }

  watch(process: ClusterProcess, operationsOf: (run: object) => Run): void {
    const requests = process.server.forwarder!.sharedRequests;
    before(requests, "send", (shared) => {
      this.sending = shared.runs.map(operationsOf);
    });
    // A request for the node's own groups is served within `send`, and does not pass the network.
    withRunEvaluations(process, (evaluation, request) =>
      this.follow(process, evaluation, this.runs.get(request) ?? this.sending),
    );
  }

  private follow(process: ClusterProcess, evaluation: RunEvaluation, runs: readonly Run[]): void {
    const { client: connection } = evaluation;
    let operations: Operation[] = [];
    before(evaluation, "begin", (position) => {
      operations = [...runs[position]!];
      for (const { notes } of process.replicas) notes.forgetOrderOf(connection);
    });
    before(evaluation, "run", () => this.running.set(connection, operations.shift()!));
  }
}

/** Calls `change` before the runs of each shared request are evaluated. */
export function withRunEvaluations(
  process: ClusterProcess,
  change: (evaluation: RunEvaluation, request: ForwardedRequest) => void,
): void {
  withSharedService(process, (service) => {
    around(service, "evaluationFor", (evaluationFor, request) => {
      const evaluation = evaluationFor(request);
      change(evaluation, request);
      return evaluation;
    });
  });
}

/** Calls `change` when the process begins to serve other nodes. */
function withSharedService({ server }: ClusterProcess, change: (service: SharedService) => void): void {
  around(server, "offerServices", (offer, receiver) => {
    offer(receiver);
    change(receiver.services.get(SHARED_SERVICE) as SharedService);
  });
}

/** The requests of simulated clients often overlap, which would make runs rare. So a third of the connections forget that at once. Another third never does. */
export function encourageSharing(connection: ClientLoop): void {
  if (connection.id % 3 === 0) connection.standInRequests = STAND_IN_REQUESTS;
  if (connection.id % 3 === 1) connection.standInRequests = 0;
}
