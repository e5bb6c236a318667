// Creates and deletes shards, submits jobs that name new ones, and sets their status. All this runs on the leader of group 1.
import { READ_ONLY_ROW, decodeReadOnly, encodeReadOnly, notReady } from "../../../database/kv/index";
import type { Answer } from "../../peers/index";
import { FIRST_GROUP, KeySet, presentGroups } from "../../../database/routing/index";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import { decodeFact, factKey, factRow, readShardFacts } from "../catalog/shard-facts";
import type { ShardFacts } from "../catalog/shard-facts";
import type { ClusterScope } from "../cluster-scope";
import { isFinished } from "../jobs/job";
import type { Job, JobRequest } from "../jobs/job";
import type { Jobs } from "../jobs/jobs";
import { eventually } from "../membership/membership-change";
import { Tenure } from "../moves/tenure";
import type { ReplicaControl } from "../replicas/replica-control";
import type { ShardAdministration } from "../shards/shard-administration";

export interface ShardChangesOptions extends ClusterScope {
  readonly jobs: Jobs;
  readonly shards: ShardAdministration;
  readonly replicaControl: ReplicaControl;
}

export interface NewShard {
  readonly name?: string | undefined;
  /** The nodes of its copies, or their number. */
  readonly replicas?: readonly number[] | number | undefined;
}

export const LEADER_CHANGED = refused(
  "UNKNOWN",
  "The leader of shard 1 has changed. The request may or may not take effect.",
);
const START_TIMEOUT_MS = 500;
const REMOVAL_TIMEOUT_MS = 20_000;

export function noShard(id: number | string): Refused {
  return refused("NOT_FOUND", `There is no shard ${id}.`);
}

export class ShardChanges {
  /** The names of requests whose jobs are not stored yet. */
  private readonly claimed = new Set<string>();

  constructor(private readonly options: ShardChangesOptions) {}

  /** Answers with the id of the shard, when it has its share of the empty slots. */
  async create({ name, replicas }: NewShard): Promise<Answer<number>> {
    const obstacle = replicas === undefined ? undefined : this.whyNotOn(replicas);
    if (obstacle !== undefined) return refused("FAILED_PRECONDITION", obstacle);
    const wishes = { names: [name ?? ""], nodes: typeof replicas === "object" ? replicas : undefined };
    const added = await this.withNames(wishes.names, () => this.options.shards.add(wishes));
    return "refusal" in added ? added : { value: added.value.groupId };
  }

  /** A shard whose slots are all empty gives them back first. That is a job, so a key that is written meanwhile moves along. */
  async delete(id: number): Promise<Answer<undefined>> {
    const { catalog, shards, jobs, ask, evaluator, scheduler } = this.options;
    if (!presentGroups(catalog.routes.catalog).includes(id)) return noShard(id);
    if (id === FIRST_GROUP) return refused("FAILED_PRECONDITION", "Shard 1 stores the catalog, so it stays.");
    const keys = KeySet.ofGroup(catalog.routes.catalog, id);
    if (keys.isEmpty) return shards.remove(id);
    if (jobs.uses(id)) return refused("FAILED_PRECONDITION", `A job moves keys from or to shard ${id}.`);
    const empty = await ask(id, "findEmpty", { keys });
    if (empty === null)
      return refused("ABORTED", `Shard ${id} has no leader at the moment. Try again.`, "NO_LEADER");
    if (!empty.covers(keys))
      return refused("FAILED_PRECONDITION", `Shard ${id} owns keys. Merge it into another shard instead.`);
    const submitted = await jobs.submit({ kind: "remove", shard: id }, "operator");
    if ("refusal" in submitted) return submitted;
    const job = (): Job => jobs.list().find((each) => each.id === submitted.value.id) ?? submitted.value;
    await eventually(scheduler, REMOVAL_TIMEOUT_MS, () => !evaluator.available || isFinished(job()));
    if (!presentGroups(catalog.routes.catalog).includes(id)) return { value: undefined };
    if (evaluator.available && isFinished(job()))
      return refused("ABORTED", `Job ${job().id} has ended without removing shard ${id}.`);
    return refused(
      "UNKNOWN",
      `Job ${submitted.value.id} is still removing shard ${id}. That can take a minute.`,
    );
  }

  /** Waits a moment for the job to start, because only then do its new shards have ids. */
  async submit(request: JobRequest): Promise<Answer<Job>> {
    const { jobs, evaluator, scheduler } = this.options;
    const names = "names" in request ? (request.names ?? []) : [];
    const submitted = await this.withNames(names, () => jobs.submit(request, "operator"));
    if ("refusal" in submitted) return submitted;
    const job = (): Job =>
      (evaluator.available ? jobs.list().find(({ id }) => id === submitted.value.id) : undefined) ??
      submitted.value;
    await eventually(scheduler, START_TIMEOUT_MS, () => job().state !== "pending");
    return { value: job() };
  }

  async setReadOnly(id: number, isReadOnly: boolean): Promise<Answer<undefined>> {
    const { evaluator, scheduler, catalog, jobs, readOnly } = this.options;
    const tenure = new Tenure(evaluator, scheduler);
    const change = tenure.evaluate((session): Answer<undefined> | typeof notReady => {
      const row = session.get(READ_ONLY_ROW);
      const status = session.get(factKey(id, "status"));
      if (row === notReady || status === notReady) return notReady;
      if (!presentGroups(catalog.routes.catalog).includes(id)) return noShard(id);
      const before = decodeReadOnly(row);
      if (before.includes(id) === isReadOnly) return { value: undefined };
      if (isReadOnly && jobs.uses(id))
        return refused(
          "FAILED_PRECONDITION",
          `A job moves keys from or to shard ${id}. Wait for it, or cancel it.`,
        );
      const { count = 0 } = status === null ? {} : (decodeFact(status) as NonNullable<ShardFacts["status"]>);
      session.put(
        READ_ONLY_ROW,
        encodeReadOnly(isReadOnly ? [...before, id] : before.filter((each) => each !== id)),
      );
      session.put(...factRow(id, "status", { atMs: session.nowMs, count: count + 1 }));
      // No job may begin before this node has applied the row.
      if (isReadOnly) jobs.closing.add(id);
      return { value: undefined };
    });
    const answer = await tenure.settle(change);
    if (answer === undefined || "value" in answer) {
      const { committedIndex } = evaluator;
      await eventually(
        scheduler,
        REMOVAL_TIMEOUT_MS,
        () => tenure.isOver || evaluator.appliedIndex >= committedIndex,
      );
      if (!tenure.isOver) readOnly.refresh();
      jobs.closing.delete(id);
    }
    return answer ?? LEADER_CHANGED;
  }

  /** All shards have the same number of copies. */
  private whyNotOn(replicas: readonly number[] | number): string | undefined {
    const { factor, votingNodes, isPlacing } = this.options.replicaControl;
    const copies = Math.min(isPlacing ? factor! : Infinity, votingNodes.length);
    const given = typeof replicas === "number" ? replicas : new Set(replicas).size;
    if (given !== copies || (typeof replicas === "object" && replicas.length !== given))
      return `Each shard of this cluster has ${copies} ${copies === 1 ? "copy" : "copies"}, on different nodes. \`basalt replicas set\` changes that number.`;
    const unfit =
      typeof replicas === "number" ? undefined : replicas.find((node) => !votingNodes.includes(node));
    return unfit === undefined ? undefined : `Node ${unfit} is no member that may vote.`;
  }

  /** "" stands for no name. */
  private async withNames<T>(given: readonly string[], act: () => Promise<Answer<T>>): Promise<Answer<T>> {
    const { storage, jobs, catalog } = this.options;
    const names = given.filter((name) => name !== "");
    if (names.length === 0) return act();
    const facts = readShardFacts(storage);
    const taken = new Set([
      ...this.claimed,
      ...presentGroups(catalog.routes.catalog).map((id) => facts.get(id)?.name),
      ...jobs
        .list()
        .flatMap((job) => (!isFinished(job) && "names" in job.request ? (job.request.names ?? []) : [])),
    ]);
    const double = names.find((name, at) => taken.has(name) || names.indexOf(name) < at);
    if (double !== undefined) return refused("ALREADY_EXISTS", `Another shard has the name ${double}.`);
    for (const name of names) this.claimed.add(name);
    try {
      return await act();
    } finally {
      for (const name of names) this.claimed.delete(name);
    }
  }
}
