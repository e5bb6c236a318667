// What the manager's routes get from the node, and how they report refusals and record changes.
import type { Static, TObject, TSchema } from "@sinclair/typebox";
import { callerAddress, textOfUtf8 } from "../../../access/index";
import type { AuditEvent, AuditLog, LoginFailure, Tokens, User, Users } from "../../../access/index";
import { errorText } from "../../../base/index";
import type { Clock } from "../../../base/index";
import type { ClusterState, Managed, Management } from "../../../cluster/index";
import type { Outcome } from "../../../dispatch/index";
import type { Refusal } from "../../../peers/index";
import type { TaskScope } from "../../dynamodb/store/index";
import { HttpError, outcomeUnknown, route, unavailable } from "../server/index";
import type { Call, ReplyOf, Route, Schemas } from "../server/index";

export interface ManagerScope {
  readonly node: number;
  /** undefined while the node stops. */
  readonly management: () => Management | undefined;
  readonly users: Users;
  readonly tokens: Tokens;
  readonly audit: AuditLog;
  /** Has the operations on access keys. */
  readonly tables: TaskScope;
  /** Resolves when all connected nodes have applied this entry of group 1. */
  readonly spread: (index: number) => Promise<void>;
  readonly startedAtMs: number;
  readonly clock: Clock;
}

export const API = "/api/v1";

const STATUSES: Readonly<Record<Refusal["status"], readonly [number, string]>> = {
  INVALID_ARGUMENT: [400, "BAD_REQUEST"],
  OUT_OF_RANGE: [400, "BAD_REQUEST"],
  NOT_FOUND: [404, "NOT_FOUND"],
  FAILED_PRECONDITION: [409, "CONFLICT"],
  ABORTED: [409, "CONFLICT"],
  ALREADY_EXISTS: [409, "CONFLICT"],
  UNIMPLEMENTED: [409, "CONFLICT"],
  RESOURCE_EXHAUSTED: [429, "TOO_MANY_REQUESTS"],
  UNKNOWN: [504, "OUTCOME_UNKNOWN"],
};

export const noLeader = (): HttpError =>
  unavailable("No leader has been found in time. The request has not run.");

/** Throws an HttpError for a refusal. */
export function valueOf<T>(answer: Managed<T>): T {
  if (answer === "noLeader") throw noLeader();
  // JSON drops a value that is undefined.
  if (!("refusal" in answer)) return answer.value;
  throw new HttpError(...STATUSES[answer.refusal.status], answer.refusal.reason);
}

/** The same for an operation. */
export function doneOf<T>(outcome: Outcome<T>): Extract<Outcome<T>, { kind: "done" }> {
  if (outcome.kind === "done") return outcome;
  if (outcome.kind === "unknown")
    throw outcomeUnknown("The leader was lost. The request may or may not take effect.");
  throw outcome.reason === "noSpace"
    ? unavailable("The disks are short of space. The request has not run.")
    : noLeader();
}

export function managementOf({ management }: ManagerScope): Management {
  const found = management();
  if (found === undefined) throw unavailable("This node is stopping.");
  return found;
}

export async function stateOf(scope: ManagerScope): Promise<ClusterState> {
  return valueOf(await managementOf(scope).state());
}

/** For the reply to a change that has happened. A 503 would say that it has not. */
export async function afterChange<T>(reply: Promise<T>): Promise<T> {
  try {
    return await reply;
  } catch (error) {
    if (!(error instanceof HttpError)) throw error;
    throw outcomeUnknown(`The change was made, but its result cannot be shown. ${error.message}`);
  }
}

/** A handler fills this in as it learns more. It must hold no secret. */
export interface AuditNote {
  resourceId: string;
  detail: string;
}

export interface ChangeRoute extends Route {
  readonly action: string;
}

/** A route that changes the control plane. Its reply waits for its audit entry. */
export function changeRoute<
  P extends TObject,
  Q extends TObject,
  B extends TSchema,
  R extends TSchema | undefined = undefined,
>(
  { audit }: ManagerScope,
  { action, ...description }: Schemas<P, Q, B, R> & { readonly action: string },
  handle: (
    call: Call<User, Static<P>, Static<Q>, Static<B>>,
    note: AuditNote,
  ) => NoInfer<Promise<ReplyOf<R>>>,
): ChangeRoute {
  const audited = route<P, Q, B, R>(description, async (call): Promise<ReplyOf<R>> => {
    const note = { resourceId: idIn(call), detail: "" };
    const event = (): AuditEvent => ({ ...callerOf(call, call.user), action, ...note });
    try {
      const reply = await handle(call, note);
      await audit.record(event());
      return reply;
    } catch (error) {
      const mayHaveRun = !(error instanceof HttpError) || error.status === 504;
      await audit.record({ ...event(), error: errorText(error), mayHaveRun });
      throw error;
    }
  });
  return { ...audited, action };
}

/** Records a change that was refused before its handler. An error about the body may quote a password, so only its code is kept. */
export function auditRefusal(
  { audit }: ManagerScope,
  refused: Route,
  call: Call,
  error: HttpError,
  login?: LoginFailure,
): void {
  if (!("action" in refused)) return;
  const user = (call.user as User | undefined) ?? login?.user;
  void audit.record({
    ...callerOf(call, user),
    action: String(refused.action),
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
