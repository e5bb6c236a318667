// Calls the unary services of another node, for the command line.
import { Client, logVerbosity, setLogVerbosity, status as Status } from "@grpc/grpc-js";
import type { Metadata, ServiceError } from "@grpc/grpc-js";
import { BasaltError } from "../../base/index";
import type { ServiceMethod } from "../../proto/index";
import { CLIENT_OPTIONS } from "../peer-service";
import { BACKUPS, BACKUPS_SCHEMA } from "./backups-service";
import type { BackupMethods } from "./backups-service";
import { BALANCER, BALANCER_SCHEMA } from "./balancer-service";
import type { BalancerMethods } from "./balancer-service";
import { DISTRIBUTION, DISTRIBUTION_SCHEMA } from "./distribution-messages";
import type { DistributionMethods } from "./distribution-messages";
import { channelCredentials } from "../tls";
import type { TlsFiles } from "../../config/index";
import { secretMetadata } from "./cluster-secret";
import { RAFT_ADMIN, RAFT_ADMIN_SCHEMA } from "./raft-admin-messages";
import type { RaftAdminMethods } from "./raft-admin-messages";
import { REPLICAS, REPLICAS_SCHEMA } from "./replicas-service";
import type { ReplicasMethods } from "./replicas-service";
import { REPLICATION, REPLICATION_SCHEMA } from "./replication-service";
import type { ReplicationMethods } from "./replication-service";
import { RESHARDING, RESHARDING_SCHEMA } from "./resharding-service";
import type { ReshardingMethods } from "./resharding-service";
import { readSchema } from "./schema-file";
import { SHARDS } from "./shards-service";
import type { ShardsMethods } from "./shards-service";
import { definitionOf } from "./unary-service";
import { UPGRADES } from "./upgrades-service";
import type { UpgradesMethods } from "./upgrades-service";

export interface AdminClientOptions {
  readonly secret: string;
  readonly tls: TlsFiles | undefined;
}

/** Tells the audit log that a call comes from the command line. */
export const CLIENT_HEADER = "basalt-client";

export type AdminMethods = RaftAdminMethods &
  BackupMethods &
  BalancerMethods &
  ReplicasMethods &
  ReplicationMethods &
  ReshardingMethods &
  ShardsMethods &
  UpgradesMethods &
  DistributionMethods;

/** Connections to the nodes of one cluster. */
export class AdminClient {
  private readonly methods: ReadonlyMap<string, ServiceMethod>;
  private readonly metadata: Metadata;
  private readonly clients = new Map<string, Client>();

  constructor(private readonly options: AdminClientOptions) {
    // Every failure is returned. Without this line, gRPC would also write it to standard error.
    setLogVerbosity(logVerbosity.NONE);
    this.metadata = secretMetadata(options.secret);
    this.metadata.set(CLIENT_HEADER, "cli");
    const methods = [
      ...readSchema(RAFT_ADMIN_SCHEMA).methodsOf(RAFT_ADMIN),
      ...readSchema(BACKUPS_SCHEMA).methodsOf(BACKUPS),
      ...readSchema(BALANCER_SCHEMA).methodsOf(BALANCER),
      ...readSchema(REPLICAS_SCHEMA).methodsOf(REPLICAS),
      ...readSchema(REPLICAS_SCHEMA).methodsOf(SHARDS),
      ...readSchema(REPLICATION_SCHEMA).methodsOf(REPLICATION),
      ...readSchema(RESHARDING_SCHEMA).methodsOf(RESHARDING),
      ...readSchema(REPLICAS_SCHEMA).methodsOf(UPGRADES),
      ...readSchema(DISTRIBUTION_SCHEMA).methodsOf(DISTRIBUTION),
    ];
    this.methods = new Map(methods.map((method) => [method.name, method]));
  }

  /**
   * Calls a method of one of the services on the node at `address`. Fields that are left out count as 0 or empty. Rejects with a
   * BasaltError whose code is the name of the gRPC status.
   */
  call<Name extends keyof AdminMethods>(
    address: string,
    name: Name,
    request: Partial<AdminMethods[Name]["request"]>,
    timeoutMs: number,
  ): Promise<AdminMethods[Name]["response"]> {
    const method = this.methods.get(name);
    if (method === undefined) throw new TypeError(`there is no method ${name}`);
    const { path, requestSerialize, responseDeserialize } = definitionOf(method);
    const deadline = Date.now() + timeoutMs;
    return new Promise((resolve, reject) => {
      this.clientTo(address).makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        this.metadata,
        { deadline },
        (error, response) => {
          if (error !== null) reject(failureOf(error, address));
          // The schema has decoded the response, so it has the type that AdminMethods gives it.
          else resolve(response as AdminMethods[Name]["response"]);
        },
      );
    });
  }

  close(): void {
    for (const client of this.clients.values()) client.close();
    this.clients.clear();
  }

  private clientTo(address: string): Client {
    let client = this.clients.get(address);
    if (client === undefined) {
      client = new Client(address, channelCredentials(this.options.tls), CLIENT_OPTIONS);
      this.clients.set(address, client);
    }
    return client;
  }
}

function failureOf({ code, details }: ServiceError, address: string): BasaltError {
  const name = Status[code] ?? "UNKNOWN";
  if (code === Status.UNAVAILABLE) {
    const reason = /Last error: (?:Error: )?(.*?)\.? Resolution note/s.exec(details)?.[1] ?? details;
    const advice = "Check the address, and whether the cluster uses TLS.";
    return new BasaltError(name, `No node answers at ${address}: ${reason}. ${advice}`);
  }
  if (code === Status.DEADLINE_EXCEEDED) {
    const sentence = `${address} has not answered in time. A change that was requested may still take effect.`;
    return new BasaltError(name, sentence);
  }
  return new BasaltError(name, details === "" ? `${address} answered ${name}.` : details);
}
