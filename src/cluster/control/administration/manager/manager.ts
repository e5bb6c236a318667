// The manager of the node that was asked, as the entries of the table see it. Its calls refuse by throwing a `ManagerError`.
import type { AccessKey, AuditLog, Tokens, User, Users } from "../../../../database/access/index";
import { BasaltError } from "../../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../../base/primitives/index";
import type { Operation, OperationRunner, Outcome } from "../../../../database/dispatch/index";
import type { Answer, Refusal } from "../../../peers/index";
import type { Catalog } from "../../../../database/routing/index";
import type { BalancerStatus } from "../../balancer/balancer-administration";
import type { Surveyed } from "../../balancer/survey";
import type { ShardFacts } from "../../catalog/shard-facts";
import type { Failover } from "../../health/failover-history";
import type { JobRequest } from "../../jobs/job";
import type { ManagedJob } from "../../jobs/job-administration";
import type { SummedSample, TrafficSeries } from "../../management/traffic";
import type { NodeDirectory } from "../../nodes/node-directory";
import type { ClusterReports } from "../../reports/cluster-reports";
import type { NodeActivity } from "../node-activity";

export interface Manager {
  readonly node: number;
  readonly caller: User;
  /** undefined while the node stops. */
  readonly management: () => ManagedCluster | undefined;
  readonly users: Users;
  readonly tokens: Tokens;
  readonly audit: AuditLog;
  readonly tables: AccessKeyStore;
  /** Resolves when all connected nodes have applied this entry of group 1. */
  readonly spread: (index: number) => Promise<void>;
  readonly startedAtMs: number;
  readonly clock: Clock;
}

export interface KeyPage {
  readonly keys: readonly Omit<AccessKey, "secret">[];
  readonly next: string | null;
}

interface AccessKeyStore {
  readonly runner: OperationRunner;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly operations: {
    readonly listAccessKeys: Operation<string, KeyPage>;
    readonly addAccessKey: Operation<AccessKey, boolean>;
    readonly deleteAccessKey: Operation<string, boolean>;
  };
}

/** `noLeader`: the request has certainly not run. */
export type Managed<T> = Answer<T> | "noLeader";

export interface ClusterState {
  readonly self: number;
  readonly catalog: Catalog;
  readonly picture: Surveyed;
  readonly reports: Pick<ClusterReports, "groupOf" | "nodes">;
  readonly nodeRows: NodeDirectory["nodes"];
  readonly isReadOnly: (shard: number) => boolean;
  readonly nowMs: number;
}

/** A move has a set of keys, which JSON would not bring back. */
export type SubmittedRequest = Exclude<JobRequest, { kind: "move" }>;

export type ActivityName = Exclude<keyof NodeActivity, "closeClient">;
export type ActivityOutput<Name extends ActivityName> = Awaited<ReturnType<NodeActivity[Name]>>;

export interface NodeAnswers<T> {
  readonly answers: readonly { readonly node: number; readonly value: T }[];
  /** They have given no answer. */
  readonly silentNodes: readonly number[];
}

/** `Management` implements and explains these calls. It imports the table, so the table cannot import it. */
export interface ManagedCluster {
  readonly facts: ReadonlyMap<number, ShardFacts>;
  readonly failovers: readonly Failover[];
  state(): Promise<Managed<ClusterState>>;
  jobs(): Promise<readonly ManagedJob[]>;
  countKeys(): Promise<ReadonlyMap<number, number>>;
  traffic(
    series: TrafficSeries,
    seconds: number,
    only?: number,
  ): Promise<{ newest: number; samples: SummedSample[] }>;
  perform(name: "getBalancer", input: object): Promise<Managed<BalancerStatus>>;
  perform(name: string, input: unknown): Promise<Managed<unknown>>;
  onNodes<Name extends ActivityName>(
    name: Name,
    input: object,
    only?: number,
  ): Promise<NodeAnswers<ActivityOutput<Name>>>;
  closeClient(node: number, client: { id: number; address: string }): Promise<Managed<boolean>>;
  promote(shard: number, node: number): Promise<Managed<number>>;
  untilLed(shard: number): Promise<void>;
  resetTime(): Promise<Managed<readonly number[]>>;
}

/** UNAVAILABLE promises that the request has not run. UNKNOWN says that it may have. */
export class ManagerError extends BasaltError {
  constructor(
    readonly status: Refusal["status"] | "UNAVAILABLE",
    reason: string,
  ) {
    super(status, reason, { retryable: status === "UNAVAILABLE" });
  }
}

export const invalid = (reason: string): ManagerError => new ManagerError("INVALID_ARGUMENT", reason);
export const notFound = (reason: string): ManagerError => new ManagerError("NOT_FOUND", reason);
export const conflict = (reason: string): ManagerError => new ManagerError("FAILED_PRECONDITION", reason);

export function valueOf<T>(answer: Managed<T>): T {
  if (answer === "noLeader")
    throw new ManagerError("UNAVAILABLE", "No leader has been found in time. The request has not run.");
  // JSON drops a value that is undefined.
  if (!("refusal" in answer)) return answer.value;
  throw new ManagerError(answer.refusal.status, answer.refusal.reason);
}

export function doneOf<T>(outcome: Outcome<T>): Extract<Outcome<T>, { kind: "done" }> {
  if (outcome.kind === "done") return outcome;
  if (outcome.kind === "unknown")
    throw new ManagerError("UNKNOWN", "The leader was lost. The request may or may not take effect.");
  if (outcome.reason !== "noSpace") return valueOf<never>("noLeader");
  throw new ManagerError("UNAVAILABLE", "The disks are short of space. The request has not run.");
}

export function clusterOf({ management }: Manager): ManagedCluster {
  const found = management();
  if (found === undefined) throw new ManagerError("UNAVAILABLE", "This node is stopping.");
  return found;
}

export async function stateOf(manager: Manager): Promise<ClusterState> {
  return valueOf(await clusterOf(manager).state());
}

/** Waits until this node knows the cluster. Refuses an id that no node has. */
export async function checkNode(manager: Manager, id: number | undefined): Promise<void> {
  const { nodeRows } = await stateOf(manager);
  if (id !== undefined && nodeRows.get(id)?.isRemoved !== false) throw notFound(`There is no node ${id}.`);
}

/** For the reply to a change that has happened. UNAVAILABLE would say that it has not. */
export async function afterChange<T>(reply: Promise<T>): Promise<T> {
  try {
    return await reply;
  } catch (error) {
    if (!(error instanceof ManagerError)) throw error;
    const reason = `The change was made, but its result cannot be shown. ${error.message}`;
    throw new ManagerError("UNKNOWN", reason);
  }
}
