// Runs operations for the manager of any node. Inputs and outputs travel as JSON: add optional fields, but change none.
import type { Answer } from "../../peers/index";
import { KeySet } from "../../../database/routing/index";
import type { AdministeredNode } from "../administration/administered-node";
import type { SubmittedRequest } from "../administration/manager/manager";
import { ON_STANDBY, perform } from "../administration/operation";
import type { AdminOperation } from "../administration/operation";
import { OPERATIONS } from "../administration/operations";
import type { ManagedName } from "../administration/operations";
import { mapped } from "../administration/refusals";
import type { ClusterScope } from "../cluster-scope";
import type { Job } from "../jobs/job";
import type { ManagedJob } from "../jobs/job-administration";
import type { Jobs } from "../jobs/jobs";
import type { Replica } from "../shards/shard-groups";
import type { KeyCount, KeyCounts } from "./key-counts";
import type { TrafficHistory } from "./traffic";

export interface ControlHandlersOptions extends ClusterScope {
  readonly administered: AdministeredNode;
  readonly jobs: Jobs;
  readonly traffic: () => TrafficHistory;
}

/** The answer to a change. Nodes that have applied entry `index` of group 1 show it. */
export interface Changed<T> {
  readonly answer: Answer<T>;
  readonly index: number;
}

/** Clients would have to wait while a new leader catches up on more entries. */
const MAX_LAG = 10_000;

export function controlHandlers(options: ControlHandlersOptions, keyCounts: KeyCounts) {
  const { administered, catalog, jobs, replicas } = options;
  const { administration, resharding, shardChanges } = administered;
  const changed = <T>(answer: Answer<T>): Changed<T> => ({
    answer,
    index: replicas[0]!.evaluator.committedIndex,
  });
  const changeJob = async (change: () => Promise<Answer<Job>>): Promise<Changed<ManagedJob>> => {
    const answer = administered.standby() === undefined ? await change() : ON_STANDBY;
    return changed(mapped(answer, (job) => resharding.describe(job)));
  };
  const handlerOf = (operation: AdminOperation) => async (input: never) => {
    const answer = await perform(operation, administered, input);
    return operation.audit === undefined ? answer : changed(answer);
  };
  const managed = Object.entries(OPERATIONS).filter(([, each]) => "right" in each && "run" in each);
  const handlers = Object.fromEntries(managed.map(([name, each]) => [name, handlerOf(each)]));
  const operations = handlers as Record<ManagedName, (input: object) => Promise<unknown>>;
  const countOf = ({ group, evaluator: replica }: Replica): Promise<KeyCount> =>
    keyCounts.of(group, replica, () => KeySet.ofGroup(catalog.routes.catalog, group));
  return {
    // On the leader of group 1.
    ...operations,
    // Released nodes exchange these in other forms than gRPC. Their entries send them so.
    setBalancer: (isOn: boolean) => operations.setBalancer({ isOn }),
    submitJob: (request: SubmittedRequest) => changeJob(() => shardChanges.submit(request)),
    steerJob: ({ id, wish }: Pick<Job, "id" | "wish">) => changeJob(() => jobs.steer(id, wish)),
    listJobs: (_: null): readonly ManagedJob[] => jobs.list().map((each) => resharding.describe(each)),

    // On the leader of the shard.
    promote: ({ shard, node }: { shard: number; node: number }) =>
      administration.transfer(shard, { target: { id: node, address: "" }, candidates: [], maxLag: MAX_LAG }),

    // On any node.
    refusesWrites: (_: null) => options.readOnly.isAll,
    /** Of the groups that it leads, or of the given one. */
    countKeys: (only: number | null) =>
      Promise.all(
        replicas
          .filter((replica) => replica.evaluator.serves && replica.group === (only ?? replica.group))
          .map(async (replica) => ({ shard: replica.group, ...(await countOf(replica)) })),
      ),
    traffic: (from: number) => options.traffic().traffic.filter(({ second }) => second >= from),
    trafficByMinute: (from: number) =>
      options.traffic().trafficByMinute.filter(({ second }) => second >= from),
  };
}

export type Handlers = ReturnType<typeof controlHandlers>;
