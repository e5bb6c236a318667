// Serves the routes of the table of operations, and records their changes in the audit log. ../../../cluster/control/administration/README.md explains its entries.
import { Kind } from "@sinclair/typebox";
import type { TObject } from "@sinclair/typebox";
import { callerAddress, textOfUtf8 } from "../../../database/access/index";
import type { AuditEvent, LoginFailure, User } from "../../../database/access/index";
import { errorText } from "../../../base/primitives/index";
import { ManagerError, listManagerRoutes } from "../../../cluster/control/index";
import type { JsonSchema, ListedRoute, Manager } from "../../../cluster/control/index";
import { HttpError, route } from "../server/index";
import type { Call, Route } from "../server/index";

export const API = "/api/v1";

export type ManagerScope = Omit<Manager, "caller">;
export type ManagerRoute = Omit<Route, "serve"> &
  Pick<ListedRoute, "action" | "serve"> & { isSecret: boolean };

const STATUSES: Readonly<Record<ManagerError["status"], readonly [number, string]>> = {
  INVALID_ARGUMENT: [400, "BAD_REQUEST"],
  OUT_OF_RANGE: [400, "BAD_REQUEST"],
  NOT_FOUND: [404, "NOT_FOUND"],
  FAILED_PRECONDITION: [409, "CONFLICT"],
  ABORTED: [409, "CONFLICT"],
  ALREADY_EXISTS: [409, "CONFLICT"],
  UNIMPLEMENTED: [409, "CONFLICT"],
  RESOURCE_EXHAUSTED: [429, "TOO_MANY_REQUESTS"],
  UNAVAILABLE: [503, "UNAVAILABLE"],
  UNKNOWN: [504, "OUTCOME_UNKNOWN"],
};

/** The server, its OpenAPI description and the client library are made from these. */
export const MANAGER_ROUTES = listManagerRoutes().map(({ declared, forms, ...listed }): ManagerRoute => {
  const [method, path] = declared.line.split(" ") as [Route["method"], string];
  const { summary, status, isSecret = false } = declared;
  const schemas = Object.fromEntries(forms.map(([part, { schema }]) => [part, withKinds(schema)]));
  return { ...listed, ...schemas, method, path: API + path, summary, isSecret, ...(status && { status }) };
});

/** TypeBox checks only schemas whose parts name their kind. */
export function withKinds(schema: JsonSchema): TObject {
  const { type = "union", anyOf, items, properties } = schema;
  const marked = Object.entries(properties ?? {}).map(([name, each]) => [name, withKinds(each)] as const);
  return {
    ...schema,
    [Kind]: "const" in schema ? "Literal" : type.charAt(0).toUpperCase() + type.slice(1),
    ...(anyOf && { anyOf: anyOf.map(withKinds) }),
    ...(items && { items: withKinds(items) }),
    ...(properties && { properties: Object.fromEntries(marked) }),
  } as TObject;
}

/** The reply to a change waits for its audit entry. */
export function servedRoute(scope: ManagerScope, { serve, isSecret, ...description }: ManagerRoute): Route {
  const { action } = description;
  return route(description, async (call) => {
    const note = { resourceId: idIn(call), detail: "" };
    const record = (failure?: Pick<AuditEvent, "error" | "mayHaveRun">) =>
      action === undefined
        ? undefined
        : scope.audit.record({ ...callerOf(call, call.user), action, ...note, ...failure });
    try {
      const reply = await serve({ ...scope, caller: call.user }, call, note);
      await record();
      if (isSecret) call.response.setHeader("cache-control", "no-store");
      return reply;
    } catch (error) {
      const isRefusal = error instanceof ManagerError;
      await record({ error: errorText(error), mayHaveRun: !isRefusal || error.status === "UNKNOWN" });
      throw isRefusal ? new HttpError(...STATUSES[error.status], error.message) : error;
    }
  });
}

/** Records a change that was refused before its operation. An error about the body may quote a password, so only its code is kept. */
export function auditRefusal(
  { audit }: ManagerScope,
  { action }: Route & Partial<Pick<ManagerRoute, "action">>,
  call: Call,
  error: HttpError,
  login?: LoginFailure,
): void {
  if (action === undefined) return;
  const user = (call.user as User | undefined) ?? login?.user;
  void audit.record({
    ...callerOf(call, user),
    action,
    resourceId: user === undefined ? "" : idIn(call),
    error: error.status === 400 ? "The request is malformed." : error.message,
    isStranger: user === undefined,
  });
}

function callerOf({ login, request }: Call, user: User | undefined): Pick<AuditEvent, "user" | "via" | "ip"> {
  return {
    user: textOfUtf8(user?.name ?? ""),
    via: "http",
    ip: callerAddress(login.remoteAddress, request.headers),
  };
}

function idIn({ params }: Call): string {
  return String(Object.values(params as object)[0] ?? "");
}
