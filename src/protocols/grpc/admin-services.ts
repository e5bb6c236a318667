// Serves the operations of administration on the port for nodes. That port has no users: a caller with the cluster's secret may do everything.
import { status as Status } from "@grpc/grpc-js";
import type { ServerUnaryCall, ServerWritableStream, handleUnaryCall } from "@grpc/grpc-js";
import type { AuditEvent } from "../../database/access/index";
import { AssertionFailure, assert, errorText, withoutIpv4Mapping } from "../../base/primitives/index";
import { OPERATIONS, perform, protoFiles } from "../../cluster/control/index";
import type {
  AdminOperation,
  AdministeredNode,
  CatalogEvent,
  Fields,
  WatchRequest,
} from "../../cluster/control/index";
import {
  CLIENT_HEADER,
  SECRET_HEADER,
  adminSchemas,
  isAuthorized,
  portServiceOf,
} from "../../cluster/peers/index";
import type { ClusterSecrets, PortService, Refusal } from "../../cluster/peers/index";
import type { ServiceMethod } from "../../cluster/messages/index";
import { watchCatalog } from "./catalog-stream";
import { reflectionServices } from "./reflection-service";
import type { StatusName } from "./server/method";

type UnaryCall = ServerUnaryCall<Fields, unknown>;
export type Failure = Omit<Refusal, "status"> & { readonly status: StatusName };
export type Outcome = { readonly value?: unknown; readonly refusal?: Failure };

export const SECRET_NEEDED: Failure = {
  status: "UNAUTHENTICATED",
  reason: `The cluster secret is missing or wrong. Send it as the metadata ${SECRET_HEADER}.`,
};

/** Pass the result to `NodeLinks`. Callers need the secret, unless it is empty. */
export function adminServices(node: AdministeredNode, secrets: ClusterSecrets): readonly PortService[] {
  const operations: Readonly<Record<string, AdminOperation>> = OPERATIONS;
  const serviceOf = (method: ServiceMethod): PortService => {
    const { name } = method;
    const serve = name === "watchCatalog" ? watching(node, secrets) : unary(node, secrets, operations[name]);
    return portServiceOf(method, serve);
  };
  const schemas = adminSchemas(protoFiles());
  return [...schemas.flatMap(({ methods }) => methods.map(serviceOf)), ...reflectionServices(schemas)];
}

/** The same for a node that cannot serve yet. It answers each unary call with the reason. */
export function refusingServices(reason: string, secrets: ClusterSecrets): readonly PortService[] {
  const refuse: handleUnaryCall<Fields, unknown> = ({ metadata }, done) =>
    done(
      errorOf(isAuthorized(metadata, secrets) ? { status: "FAILED_PRECONDITION", reason } : SECRET_NEEDED),
    );
  return adminSchemas(protoFiles())
    .flatMap(({ methods }) => methods.filter(({ responseStreams }) => !responseStreams))
    .map((method) => portServiceOf(method, refuse));
}

function unary(
  node: AdministeredNode,
  secrets: ClusterSecrets,
  operation: AdminOperation | undefined,
): handleUnaryCall<Fields, unknown> {
  assert(operation !== undefined, "each method of the schemas has an operation");
  const run = async ({ metadata, request }: UnaryCall): Promise<Outcome> =>
    isAuthorized(metadata, secrets) ? runOperation(operation, node, request) : { refusal: SECRET_NEEDED };
  return (call, done) =>
    void run(call).then(async (outcome) => {
      const event = auditEventOf(operation, call.request, outcome, call.metadata.get(CLIENT_HEADER)[0]);
      const [ip, user] = [
        withoutIpv4Mapping(call.getPeer().replace(/:\d+$/, "")),
        event?.isStranger ? "" : "(administrator)",
      ];
      if (event !== undefined) await node.audit?.({ ...event, ip, user });
      if (outcome.refusal === undefined) done(null, outcome.value ?? {});
      else done(errorOf(outcome.refusal));
    });
}

export async function runOperation(
  operation: AdminOperation,
  node: AdministeredNode,
  request: Fields,
): Promise<Outcome> {
  try {
    // The schema has decoded the request, so it has the operation's type.
    return await perform(operation, node, request as never);
  } catch (error) {
    // It stops the process.
    if (error instanceof AssertionFailure) throw error;
    return { refusal: { status: "INTERNAL", reason: `Unexpected error: ${errorText(error)}` } };
  }
}

function watching({ distribution }: AdministeredNode, secrets: ClusterSecrets) {
  return (stream: ServerWritableStream<WatchRequest, CatalogEvent>): void => {
    if (!isAuthorized(stream.metadata, secrets)) return void stream.emit("error", errorOf(SECRET_NEEDED));
    const answer = watchCatalog(distribution, stream.request, (event) => stream.write(event));
    if ("refusal" in answer) return void stream.emit("error", errorOf(answer.refusal));
    const watcher = answer.value;
    stream.on("drain", () => watcher.resume());
    stream.on("close", () => watcher.end());
    stream.on("cancelled", () => watcher.end());
  };
}

function errorOf({ status, reason }: Failure): { code: Status; details: string } {
  return { code: Status[status], details: reason };
}

/** `client` is the caller's name for itself. undefined if the call has no entry. */
export function auditEventOf(
  { audit }: AdminOperation,
  request: Fields,
  { value = {}, refusal }: Outcome,
  client: unknown,
): Omit<AuditEvent, "user" | "ip"> | undefined {
  const [action, id = ""] = audit?.(request, value as Fields) ?? [];
  // The command line follows a redirection to the leader, which records the call.
  if (action === undefined || refusal?.code === "NOT_LEADER") return undefined;
  const isStranger = refusal === SECRET_NEEDED;
  return {
    via: client === "cli" ? "cli" : "grpc",
    action,
    resourceId: isStranger ? "" : String(id),
    detail: isStranger ? "" : detailOf(request),
    error: refusal?.reason,
    mayHaveRun: refusal?.status === "UNKNOWN",
    isStranger,
  };
}

/** Keys and rows are users' data, so only plain fields are shown. */
function detailOf(request: Fields): string {
  const shown = Object.entries(request).filter(([, value]) => typeof value !== "object" && Boolean(value));
  return shown.map(([name, value]) => `${name}=${String(value)}`).join(" ");
}
