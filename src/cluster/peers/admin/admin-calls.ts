// Makes unary calls of administration. The command line uses it, and so does an admin port that passes a call on.
import { Client, logVerbosity, setLogVerbosity, status as Status } from "@grpc/grpc-js";
import type { ChannelCredentials, ChannelOptions, Metadata, ServiceError } from "@grpc/grpc-js";
import type { ServiceMethod } from "../../messages/index";
import { CLIENT_OPTIONS } from "../transport/peer-service";
import { SECRET_HEADER, checkSecrets, secretMetadata, secretsOf } from "./cluster-secret";
import type { ClusterSecrets } from "./cluster-secret";
import { definitionOf } from "./schema-file";

export class AdminCalls {
  private readonly clients = new Map<string, Client>();

  /** For each address that has refused a secret, the other one. */
  private readonly chosen = new Map<string, string>();

  constructor(
    private readonly secrets: ClusterSecrets,
    private readonly credentials: ChannelCredentials,
    private readonly channelOptions: ChannelOptions = CLIENT_OPTIONS,
  ) {
    checkSecrets(secrets);
    // Every failure is returned. Without this line, gRPC would also write it to standard error.
    setLogVerbosity(logVerbosity.NONE);
  }

  /** Adds a secret to the metadata. A call whose secret is refused has not run, so the other secret is tried. Rejects with gRPC's ServiceError. */
  async call(
    address: string,
    method: ServiceMethod,
    request: object,
    metadata: Metadata,
    timeoutMs: number,
  ): Promise<object> {
    const send = (secret: string): Promise<object> =>
      this.send(address, method, request, secretMetadata(secret, metadata.clone()), timeoutMs);
    const first = this.chosen.get(address) ?? this.secrets.secret;
    return send(first).catch((error: ServiceError) => {
      const other = secretsOf(this.secrets).find((secret) => secret !== first);
      if (
        other === undefined ||
        error.code !== Status.UNAUTHENTICATED ||
        !error.details.includes(SECRET_HEADER)
      )
        throw error;
      this.chosen.set(address, other);
      return send(other);
    });
  }

  private send(
    address: string,
    method: ServiceMethod,
    request: object,
    metadata: Metadata,
    timeoutMs: number,
  ): Promise<object> {
    const { path, requestSerialize, responseDeserialize } = definitionOf(method);
    const client = this.clients.get(address) ?? new Client(address, this.credentials, this.channelOptions);
    this.clients.set(address, client);
    return new Promise((resolve, reject) => {
      client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        metadata,
        { deadline: Date.now() + timeoutMs },
        (error, response) => (error === null ? resolve(response!) : reject(error)),
      );
    });
  }

  close(): void {
    for (const client of this.clients.values()) client.close();
    this.clients.clear();
  }
}
