// What the manager's routes get from the node, and how they report refusals.
import type { AuditLog, Tokens, Users } from "../../../access/index";
import type { Clock } from "../../../base/index";
import type {
  ClusterState,
  Given,
  Managed,
  Management,
  Performed,
  PerformedName,
} from "../../../cluster/index";
import type { Outcome } from "../../../dispatch/index";
import type { Refusal } from "../../../peers/index";
import type { TaskScope } from "../../dynamodb/store/index";
import { HttpError, notFound, outcomeUnknown, unavailable } from "../server/index";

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

/** Waits until this node knows the cluster. Throws a 404 if an id is given that no node has. */
export async function knownNode(scope: ManagerScope, id: string | undefined): Promise<number | undefined> {
  const { nodeRows } = await stateOf(scope);
  if (id !== undefined && !nodeRows.has(Number(id))) throw notFound(`There is no node ${id}.`);
  return id === undefined ? undefined : Number(id);
}

/** Runs an operation of the table. */
export async function perform<Name extends PerformedName>(
  scope: ManagerScope,
  name: Name,
  input: Given<Name>,
): Promise<Performed<Name>> {
  return valueOf(await managementOf(scope).perform(name, input));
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
