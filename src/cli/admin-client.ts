// Calls the unary services of another node, for the command line.
import { Client, logVerbosity, setLogVerbosity, status as Status } from "@grpc/grpc-js";
import type { Metadata, ServiceError } from "@grpc/grpc-js";
import { BasaltError } from "../base/index";
import type { OperationMethods } from "../cluster/index";
import type { TlsFiles } from "../config/index";
import {
  CLIENT_HEADER,
  CLIENT_OPTIONS,
  adminSchemas,
  channelCredentials,
  definitionOf,
  secretMetadata,
} from "../peers/index";
import type { ServiceMethod } from "../proto/index";

export interface AdminClientOptions {
  readonly secret: string;
  readonly tls: TlsFiles | undefined;
  /** The sentence for a node that lacks a call. */
  readonly ifOlder?: ((address: string) => string) | undefined;
}

export type AdminMethods = OperationMethods;
export type RequestOf<Name extends keyof AdminMethods> = Partial<AdminMethods[Name]["request"]>;
export type ResponseOf<Name extends keyof AdminMethods> = Promise<AdminMethods[Name]["response"]>;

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
    const methods = adminSchemas().flatMap((schema) => schema.methods);
    this.methods = new Map(methods.map((method) => [method.name, method]));
  }

  /**
   * Calls a method of one of the services on the node at `address`. Fields that are left out count as 0 or empty. Rejects with a
   * BasaltError whose code is the name of the gRPC status.
   */
  call<Name extends keyof AdminMethods>(
    address: string,
    name: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): ResponseOf<Name> {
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
          if (error !== null) reject(failureOf(error, address, this.options));
          // The schema has decoded the response, so it has the type that AdminMethods gives it.
          else resolve(response);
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

function failureOf(
  { code, details }: ServiceError,
  address: string,
  { ifOlder }: AdminClientOptions,
): BasaltError {
  const name = Status[code] ?? "UNKNOWN";
  if (code === Status.UNAVAILABLE) {
    const reason = /Last error: (?:Error: )?(.*?)\.? Resolution note/s.exec(details)?.[1] ?? details;
    const advice = "Check the address, and whether the cluster uses TLS.";
    return new BasaltError(name, `No node answers at ${address}: ${reason}. ${advice}`);
  }
  if (code === Status.UNIMPLEMENTED && ifOlder !== undefined) return new BasaltError(name, ifOlder(address));
  if (code === Status.DEADLINE_EXCEEDED) {
    const sentence = `${address} has not answered in time. A change that was requested may still take effect.`;
    return new BasaltError(name, sentence);
  }
  return new BasaltError(name, details === "" ? `${address} answered ${name}.` : details);
}
