// Makes unary calls of administration. The command line uses it, and so does an admin port that passes a call on.
import { Client, logVerbosity, setLogVerbosity } from "@grpc/grpc-js";
import type { ChannelCredentials, ChannelOptions, Metadata } from "@grpc/grpc-js";
import type { ServiceMethod } from "../../proto/index";
import { CLIENT_OPTIONS } from "../transport/peer-service";
import { definitionOf } from "./schema-file";

export class AdminCalls {
  private readonly clients = new Map<string, Client>();

  constructor(
    private readonly credentials: ChannelCredentials,
    private readonly channelOptions: ChannelOptions = CLIENT_OPTIONS,
  ) {
    // Every failure is returned. Without this line, gRPC would also write it to standard error.
    setLogVerbosity(logVerbosity.NONE);
  }

  /** Rejects with gRPC's ServiceError. */
  call(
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
