// A route of the manager is data. The server, its OpenAPI description and the client library are made from it.
import type { Static, TObject, TSchema } from "@sinclair/typebox";
import { callerAddress, textOfUtf8 } from "../../../access/index";
import type { AuditEvent, LoginFailure, Right, User } from "../../../access/index";
import { errorText } from "../../../base/index";
import { OPERATIONS } from "../../../cluster/index";
import type { AdminOperation, Fields, ManagedName } from "../../../cluster/index";
import { HttpError, route } from "../server/index";
import type { Call, ReplyOf, Route, Schemas } from "../server/index";
import type { ManagerScope } from "./manager-scope";

export const API = "/api/v1";

/** A handler fills this in as it learns more. It must hold no secret. */
export interface AuditNote {
  resourceId: string;
  detail: string;
}

interface Access {
  readonly right: Right;
  /** Names a change in the audit log. The reply waits for that entry. */
  readonly action?: string | undefined;
}

type Definition<P extends TObject, Q extends TObject, B extends TSchema, R> = Access &
  Omit<Schemas<P, Q, B, R>, "name" | "method" | "path"> & {
    readonly handle: (
      scope: ManagerScope,
      call: Call<User, Static<P>, Static<Q>, Static<B>>,
      note: AuditNote,
    ) => NoInfer<ReplyOf<R> | Promise<ReplyOf<R>>>;
  };

export interface ManagerRoute extends Omit<Route, "serve">, Pick<Access, "action"> {
  readonly handle: (scope: ManagerScope, call: Call, note: AuditNote) => unknown;
}

/** The right and audit action of an operation. `fixed` is the part of its input that the route's path decides. */
export function accessOf(name: ManagedName, fixed: Fields = {}): Access {
  const { right, audit }: AdminOperation & Access = OPERATIONS[name];
  return { right, action: audit?.(fixed, {})?.[0] };
}

/** `request` is the method and the path below `API`, such as `GET /shards/{id}`. */
export function managerRoute<
  P extends TObject,
  Q extends TObject,
  B extends TSchema,
  R extends TSchema | undefined = undefined,
>(name: string, request: `${Route["method"]} /${string}`, definition: Definition<P, Q, B, R>): ManagerRoute {
  const [method, path = ""] = request.split(" ");
  return { ...definition, name, method, path: API + path } as ManagerRoute;
}

export function servedRoute(scope: ManagerScope, { handle, ...description }: ManagerRoute): Route {
  const { audit } = scope;
  const { action } = description;
  return route(description, async (call) => {
    if (action === undefined) return handle(scope, call, { resourceId: "", detail: "" });
    const note = { resourceId: idIn(call), detail: "" };
    const event = (): AuditEvent => ({ ...callerOf(call, call.user), action, ...note });
    try {
      const reply = await handle(scope, call, note);
      await audit.record(event());
      return reply;
    } catch (error) {
      const mayHaveRun = !(error instanceof HttpError) || error.status === 504;
      await audit.record({ ...event(), error: errorText(error), mayHaveRun });
      throw error;
    }
  });
}

/** Records a change that was refused before its handler. An error about the body may quote a password, so only its code is kept. */
export function auditRefusal(
  { audit }: ManagerScope,
  { action }: Route & Pick<Access, "action">,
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
