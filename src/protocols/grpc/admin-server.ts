// Serves the operations of administration on `--admin-port`. Unlike the port for nodes, it has users and roles, and no node can connect to it.
//
// Some calls are for another node, such as a further core of this server. The caller cannot reach that node, so this port passes them on.
import { Metadata, status as Status } from "@grpc/grpc-js";
import type { ServiceError } from "@grpc/grpc-js";
import type { Socket } from "node:net";
import { denialOfKey, grants, rolesWith } from "../../database/access/index";
import type { ApiLogin, User } from "../../database/access/index";
import { OPERATIONS, protoFiles } from "../../cluster/control/index";
import type { AdminOperation, AdministeredNode, Fields } from "../../cluster/control/index";
import type { TlsFiles } from "../../base/config/index";
import {
  AdminCalls,
  CLIENT_HEADER,
  MAX_MESSAGE_BYTES,
  NODE_HEADER,
  SECRET_HEADER,
  adminSchemas,
  admitsCaller,
  channelCredentials,
} from "../../cluster/peers/index";
import type { ClusterSecrets } from "../../cluster/peers/index";
import type { ServiceMethod } from "../../cluster/messages/index";
import { SECRET_NEEDED, auditEventOf, runOperation } from "./admin-services";
import type { Failure, Outcome } from "./admin-services";
import { GrpcServer } from "./server/grpc-server";
import type { GrpcServerOptions } from "./server/grpc-server";
import { decodingMethod } from "./server/method";
import type { Call, StatusName } from "./server/method";

interface Control {
  readonly administered: AdministeredNode;
  listsItself(): Promise<void>;
  readonly addresses: () => Readonly<Record<"own" | "others", readonly string[]>>;
}

export interface AdminServerOptions extends GrpcServerOptions {
  /** undefined while the node stops. */
  readonly control: () => Control | undefined;
  /** Callers need one beside their login, unless it is empty. */
  readonly secrets: ClusterSecrets;
  /** Whether other machines can join this node. */
  readonly hasGrpcPort: boolean;
  /** The way to other nodes. */
  readonly peers: ClusterSecrets & { readonly tls: TlsFiles | undefined };
}

type Name = keyof typeof OPERATIONS;

const ADDITIONS: readonly Name[] = ["addVoter", "addLearner"];
/** The caller's own deadline ends a call earlier. A digest of all rows can take hours. */
const RELAY_TIMEOUT_MS = 24 * 3_600_000;

const STOPPING: Failure = { status: "UNAVAILABLE", reason: "The node is stopping" };
const NO_GRPC_PORT: Failure = {
  status: "FAILED_PRECONDITION",
  reason: "No other node can reach this one. Start it again with --grpc-port first. Nothing was changed.",
};

export class AdminServer {
  private readonly server: GrpcServer;
  private readonly relay: AdminCalls;

  constructor(private readonly options: AdminServerOptions) {
    const methods = adminSchemas(protoFiles())
      .flatMap((schema) => schema.methods)
      .filter(({ responseStreams }) => !responseStreams)
      .map((method) =>
        decodingMethod(
          { ...method, maxRequestBytes: MAX_MESSAGE_BYTES },
          // The schema decodes a message into its fields.
          method.request as { decode(bytes: Buffer): Fields },
          (call, request) => void this.answer(method, call, request),
        ),
      );
    this.server = new GrpcServer(methods, options);
    this.relay = new AdminCalls(options.peers, channelCredentials(options.peers.tls));
  }

  serve(socket: Socket, login: ApiLogin): void {
    this.server.serve(socket, login);
  }

  async close(): Promise<void> {
    await this.server.close();
    this.relay.close();
  }

  private async answer(method: ServiceMethod, call: Call, request: Fields): Promise<void> {
    // Each unary method of the schemas has an operation, as `adminServices` asserts.
    const name = method.name as Name;
    const refusal = this.refusalOf(name, call);
    const outcome = refusal === undefined ? await this.run(method, call, request) : { refusal };
    const event = auditEventOf(OPERATIONS[name], request, outcome, call.header(CLIENT_HEADER));
    if (event !== undefined) await call.audit(event);
    if (outcome.refusal === undefined) call.reply(method.response.encode(outcome.value ?? {}));
    else call.fail(outcome.refusal.status, outcome.refusal.reason);
  }

  private refusalOf(name: Name, call: Call): Failure | undefined {
    const { secrets, hasGrpcPort } = this.options;
    if (!admitsCaller(call.header(SECRET_HEADER), secrets)) return SECRET_NEEDED;
    const lack = lackOf(call.user, name);
    if (lack !== undefined)
      return { status: "PERMISSION_DENIED", reason: `This command needs a user with ${lack}.` };
    return !hasGrpcPort && ADDITIONS.includes(name) ? NO_GRPC_PORT : undefined;
  }

  private async run(method: ServiceMethod, call: Call, request: Fields): Promise<Outcome> {
    const name = method.name as Name;
    const control = this.options.control();
    if (control === undefined) return { refusal: STOPPING };
    if (name === "listPorts") return { value: { ...control.administered.openPorts(), relays: true } };
    await control.listsItself();
    const address = call.header(NODE_HEADER);
    const { own, others } = control.addresses();
    if (address === "" || own.includes(address))
      return runOperation(OPERATIONS[name], control.administered, request);
    if (!others.includes(address))
      return { refusal: { status: "NOT_FOUND", reason: `No member has the address ${address}.` } };
    const metadata = new Metadata();
    metadata.set(CLIENT_HEADER, call.header(CLIENT_HEADER) === "cli" ? "cli" : "grpc");
    return this.relay.call(address, method, request, metadata, RELAY_TIMEOUT_MS).then(
      (value) => ({ value }),
      ({ code, details }: ServiceError) => ({
        refusal: { status: Status[code] as StatusName, reason: details },
      }),
    );
  }
}

/** Returns what the user lacks for an operation, or undefined. */
function lackOf(user: User, name: Name): string | undefined {
  if (name === "listPorts") return undefined;
  const { right }: AdminOperation = OPERATIONS[name];
  if (right !== undefined && right !== "login")
    return grants(user.roles, right) ? undefined : `the role ${rolesWith(right).join(" or ")}`;
  // The other operations can read or replace all data, which no role allows. A user who may change ACL rules can do that anyway.
  const mayDoAll = grants(user.roles, "administer") && denialOfKey(user, "acl|setuser") === undefined;
  return mayDoAll ? undefined : "the role admin who may run ACL SETUSER";
}
