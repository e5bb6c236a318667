// Calls the unary services of another node, for the command line.
import { ChannelCredentials, Metadata, status as Status } from "@grpc/grpc-js";
import type { ServiceError } from "@grpc/grpc-js";
import { BasaltError } from "../../base/primitives/index";
import { protoFiles } from "../../cluster/control/index";
import type { OperationMethods } from "../../cluster/control/index";
import type { TlsFiles } from "../../base/config/index";
import {
  AdminCalls,
  CLIENT_HEADER,
  CLIENT_OPTIONS,
  NODE_HEADER,
  adminSchemas,
  allowTlsToAddresses,
  channelCredentials,
} from "../../cluster/peers/index";
import type { ClusterSecrets } from "../../cluster/peers/index";
import type { ServiceMethod } from "../../cluster/messages/index";

export interface AdminClientOptions extends ClusterSecrets {
  readonly tls: TlsFiles | undefined;
  /** For an admin port with TLS that asks for no certificate. The port's certificate must have the name of its host. */
  readonly authority?: Buffer | undefined;
  /** For an admin port. */
  readonly login?: { readonly user: string; readonly password: string } | undefined;
}

export type AdminMethods = OperationMethods;
export type RequestOf<Name extends keyof AdminMethods> = Partial<AdminMethods[Name]["request"]>;
export type ResponseOf<Name extends keyof AdminMethods> = Promise<AdminMethods[Name]["response"]>;

/** No connection could be made, or it has broken. */
export class NoAnswer extends BasaltError {
  constructor(
    address: string,
    /** In the words of gRPC. */
    readonly reason: string,
    advice = "Check the address, and whether the node runs.",
  ) {
    super("UNAVAILABLE", `No node answers at ${address}: ${reason}. ${advice}`);
  }
}

/** Connections to the nodes of one cluster. */
export class AdminClient {
  private readonly methods: ReadonlyMap<string, ServiceMethod>;
  private readonly metadata = new Metadata();
  private readonly calls: AdminCalls;

  constructor(protected readonly options: AdminClientOptions) {
    const { tls, authority, login } = options;
    const { "grpc.ssl_target_name_override": _, ...checkingNames } = CLIENT_OPTIONS;
    if (authority !== undefined) allowTlsToAddresses();
    this.calls =
      authority === undefined
        ? new AdminCalls(options, channelCredentials(tls))
        : new AdminCalls(options, ChannelCredentials.createSsl(authority), checkingNames);
    this.metadata.set(CLIENT_HEADER, "cli");
    if (login !== undefined) {
      const encoded = Buffer.from(`${login.user}:${login.password}`).toString("base64");
      this.metadata.set("authorization", `Basic ${encoded}`);
    }
    const methods = adminSchemas(protoFiles()).flatMap((schema) => schema.methods);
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
    return this.callThrough(address, address, name, request, timeoutMs);
  }

  close(): void {
    this.calls.close();
  }

  /** The same through the admin port at `entrance`, if that differs from `address`. */
  protected async callThrough<Name extends keyof AdminMethods>(
    entrance: string,
    address: string,
    name: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): ResponseOf<Name> {
    const method = this.methods.get(name);
    if (method === undefined) throw new TypeError(`there is no method ${name}`);
    const metadata = this.metadata.clone();
    if (address !== entrance) metadata.set(NODE_HEADER, address);
    const response = await this.calls
      .call(entrance, method, request, metadata, timeoutMs)
      .catch((error: ServiceError) => {
        // A node without a network has the port 0.
        throw failureOf(error, address.endsWith(":0") ? entrance : address);
      });
    // The schema has decoded the response, so it has the type that AdminMethods gives it.
    return response;
  }
}

function failureOf({ code, details }: ServiceError, address: string): BasaltError {
  const name = Status[code] ?? "UNKNOWN";
  if (code === Status.UNAVAILABLE)
    return new NoAnswer(
      address,
      /Last error: (?:Error: )?(.*?)\.? Resolution note/s.exec(details)?.[1] ?? details,
    );
  if (code === Status.UNIMPLEMENTED)
    return new BasaltError(
      name,
      `${address} does not know this call. If an older release runs there, upgrade it, or use that release's \`basalt\` command.`,
    );
  if (code === Status.DEADLINE_EXCEEDED) {
    const sentence = `${address} has not answered in time. If a change was requested, it may still take effect.`;
    return new BasaltError(name, sentence);
  }
  return new BasaltError(name, details === "" ? `${address} answered ${name}.` : details);
}
