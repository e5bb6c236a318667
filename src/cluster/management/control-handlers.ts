// What a node does for the manager of any node. Inputs and outputs travel as JSON: add optional fields, but change none.
import { changeUser, textOfUtf8 } from "../../access/index";
import type { UserChange, UserChanges, Users } from "../../access/index";
import type { ClusterLevel } from "../../base/index";
import { notReady } from "../../kv/index";
import type { AwaitedBatch } from "../../kv/index";
import type { Answer, RaftAdministration } from "../../peers/index";
import { KeySet } from "../../routing/index";
import { refused } from "../administration/refusals";
import type { BalancerAdministration } from "../balancer/balancer-administration";
import type { JobRequest } from "../jobs/job";
import type { JobAdministration, ManagedJob } from "../jobs/job-administration";
import { Tenure } from "../moves/tenure";
import type { Replica } from "../shards/shard-groups";
import type { GroupTimes } from "../time/group-times";
import type { KeyCount, KeyCounts } from "./key-counts";
import { LEADER_CHANGED, ShardChanges } from "./shard-changes";
import type { NewShard, ShardChangesOptions } from "./shard-changes";
import type { TrafficSample } from "./traffic";

/** The users of this node. */
export interface UserKeeper {
  readonly users: Users;
  changed(changes: UserChanges, awaited: AwaitedBatch | undefined): void;
}

export interface ControlHandlersOptions extends ShardChangesOptions {
  /** All groups of this node. */
  readonly replicas: readonly Replica[];
  readonly administration: RaftAdministration;
  readonly balancer: BalancerAdministration;
  readonly resharding: JobAdministration;
  readonly access: () => UserKeeper;
  readonly traffic: () => readonly TrafficSample[];
  readonly times: Pick<GroupTimes, "reset">;
  readonly level: ClusterLevel;
}

/** A move has a set of keys, which JSON would not bring back. */
export type SubmittedRequest = Exclude<JobRequest, { kind: "move" }>;

/** The answer to a change. Nodes that have applied entry `index` of group 1 show it. */
export interface Changed<T> {
  readonly answer: Answer<T>;
  readonly index: number;
}

/** Clients would have to wait while a new leader catches up on more entries. */
const MAX_LAG = 10_000;

export function controlHandlers(options: ControlHandlersOptions, keyCounts: KeyCounts) {
  const { evaluator, catalog, balancer, resharding, jobs, replicas } = options;
  const shards = new ShardChanges(options);
  const changed = async <T>(change: Promise<Answer<T>>): Promise<Changed<T>> => ({
    answer: await change,
    index: evaluator.committedIndex,
  });
  const job = async (change: ReturnType<ShardChanges["submit"]>): Promise<Answer<ManagedJob>> => {
    const answer = await change;
    return "refusal" in answer ? answer : { value: resharding.describe(answer.value) };
  };
  const countOf = ({ group, evaluator: replica }: Replica): Promise<KeyCount> =>
    keyCounts.of(group, replica, () => KeySet.ofGroup(catalog.routes.catalog, group));
  return {
    // On the leader of group 1.
    createShard: (shard: NewShard) => changed(shards.create(shard)),
    deleteShard: (id: number) => changed(shards.delete(id)),
    setReadOnly: ({ id, isReadOnly }: { id: number; isReadOnly: boolean }) =>
      changed(shards.setReadOnly(id, isReadOnly)),
    submitJob: (request: SubmittedRequest) => changed(job(shards.submit(request))),
    steerJob: ({ id, wish }: { id: number; wish: "run" | "pause" | "cancel" }) =>
      changed(job(jobs.steer(id, wish))),
    drainNode: (request: { node: number; undo: boolean }) => changed(balancer.drainNode(request)),
    setBalancer: (isOn: boolean) => changed(balancer.setBalancer({ isOn })),
    setRepairs: (areOn: boolean) => changed(balancer.setRepairs(areOn)),
    resetTime: (_: null) => changed(options.times.reset()),
    changeUser: (change: UserChange) => changed(storeUser(options, change)),
    listJobs: (_: null): readonly ManagedJob[] => jobs.list().map((each) => resharding.describe(each)),
    getBalancer: (_: null) => balancer.getBalancer(),

    // On the leader of the shard.
    promote: ({ shard, node }: { shard: number; node: number }) =>
      options.administration.transfer(shard, {
        target: { id: node, address: "" },
        candidates: [],
        maxLag: MAX_LAG,
      }),

    // On any node.
    /** Of the groups that it leads, or of the given one. */
    countKeys: (only: number | null) =>
      Promise.all(
        replicas
          .filter((replica) => replica.evaluator.available && replica.group === (only ?? replica.group))
          .map(async (replica) => ({ shard: replica.group, ...(await countOf(replica)) })),
      ),
    traffic: (fromSecond: number) => options.traffic().filter(({ second }) => second >= fromSecond),
  };
}

export type Handlers = ReturnType<typeof controlHandlers>;

async function storeUser(options: ControlHandlersOptions, change: UserChange): Promise<Answer<undefined>> {
  const access = options.access();
  const tenure = new Tenure(options.evaluator, options.scheduler);
  const name = textOfUtf8(change.name);
  const storing = tenure.evaluate((session): Answer<undefined> | typeof notReady => {
    const steps = changeUser(session, access.users, options.level, change);
    let step = steps.next();
    while (step.done !== true && step.value === "pause") step = steps.next();
    if (step.done !== true) return notReady;
    const result = step.value;
    if (result === "exists") return refused("ALREADY_EXISTS", `The user ${name} exists already.`);
    if (result === "absent") return refused("NOT_FOUND", `There is no user ${name}.`);
    if ("reason" in result) return refused("INVALID_ARGUMENT", `A rule is wrong: ${result.reason}.`);
    session.announce((awaited) => access.changed(result, awaited));
    return { value: undefined };
  });
  return (await tenure.settle(storing)) ?? LEADER_CHANGED;
}
