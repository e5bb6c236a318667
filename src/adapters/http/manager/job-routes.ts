// The calls that show jobs, and that split and merge shards.
import { Type } from "@sinclair/typebox";
import { utf8Of } from "../../../access/index";
import { SLOT_COUNT } from "../../../base/index";
import type { ManagedJob, SubmittedRequest } from "../../../cluster/index";
import { FIRST_GROUP } from "../../../routing/index";
import { badRequest, exactly, notFound } from "../server/index";
import { accessOf, managerRoute } from "./manager-route";
import type { AuditNote, ManagerRoute } from "./manager-route";
import { managementOf, perform, stateOf } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import { ID, JOB, SHARD_NAME, WITH_ID, timeOf } from "./shapes";
import type { ShownJob } from "./shapes";

const NEW_SHARD = exactly({ name: Type.Optional(SHARD_NAME) });
const MAX_SHARDS = 64;
/** Before this, a job's speed says little. */
const MIN_PROGRESS = 0.02;

export function shownJob({ clock }: ManagerScope, job: ManagedJob): ShownJob {
  const { state, progress, createdMs, endedMs, totalKeys } = job;
  const isMoving = state === "running" && progress >= MIN_PROGRESS && progress < 1 && !job.waitsForSpace;
  const status =
    state === "done" ? "completed" : state === "running" || state === "cancelling" ? job.phase : state;
  return {
    id: String(job.id),
    type: job.kind,
    origin: job.origin,
    source_shards: job.sources.map(String),
    target_shards: job.targets.map(String),
    status: status as ShownJob["status"],
    cancelling: state === "cancelling",
    waits_for_space: job.waitsForSpace,
    progress,
    remaining_seconds: isMoving
      ? Math.ceil((Math.max(0, clock.wallMs() - createdMs) / 1000) * (1 / progress - 1))
      : null,
    started_at: timeOf(createdMs),
    completed_at: endedMs === 0 ? null : timeOf(endedMs),
    error_message: job.failure,
    keys_migrated: Math.round(progress * totalKeys),
    total_keys: totalKeys,
    bytes_migrated: job.movedBytes,
    rolls_back: job.rolledBackJob === 0 ? null : String(job.rolledBackJob),
  };
}

async function list(scope: ManagerScope): Promise<ShownJob[]> {
  await stateOf(scope);
  return (await managementOf(scope).jobs()).map((job) => shownJob(scope, job)).reverse();
}

async function submit(scope: ManagerScope, request: SubmittedRequest, note: AuditNote): Promise<ShownJob> {
  const job = shownJob(scope, await perform(scope, "submitJob", request));
  if (request.kind === "rollback") note.detail = `by job ${job.id}`;
  else note.resourceId = job.id;
  return job;
}

export const JOB_ROUTES: readonly ManagerRoute[] = [
  managerRoute("listJobs", "GET /reshard/jobs", {
    ...accessOf("listJobs"),
    summary: "All jobs, the newest first",
    reply: Type.Array(JOB),
    handle: list,
  }),
  managerRoute("getJob", "GET /reshard/jobs/{id}", {
    ...accessOf("listJobs"),
    summary: "One job",
    params: WITH_ID,
    reply: JOB,
    handle: async (scope, { params }) => {
      const job = (await list(scope)).find(({ id }) => id === params.id);
      if (job === undefined) throw notFound(`There is no job ${params.id}.`);
      return job;
    },
  }),
  managerRoute("splitShard", "POST /reshard/split", {
    ...accessOf("submitJob", { kind: "split" }),
    reply: JOB,
    status: 202,
    summary: "Move a part of a shard's keys to new shards",
    body: exactly({
      source_shard_id: ID,
      target_shards: Type.Array(NEW_SHARD, { minItems: 1, maxItems: MAX_SHARDS }),
      split_point: Type.Optional(
        Type.Union(
          [
            Type.Integer({ minimum: 0, maximum: SLOT_COUNT - 1 }),
            Type.String({ minLength: 1, maxLength: 256 }),
          ],
          {
            description:
              "The first slot that moves, or the first ordered key. Without it, all get equal shares.",
          },
        ),
      ),
    }),
    handle: async (scope, { body: { source_shard_id, target_shards, split_point } }, note) => {
      note.detail = `shard ${source_shard_id} into ${target_shards.length + 1} parts`;
      if (typeof split_point === "string" && target_shards.length > 1)
        throw badRequest("A split at an ordered key has one target shard.");
      const at = typeof split_point === "string" ? utf8Of(split_point) : split_point;
      const names = target_shards.map(({ name }) => name ?? "");
      return submit(scope, { kind: "split", shard: Number(source_shard_id), names, at }, note);
    },
  }),
  managerRoute("mergeShards", "POST /reshard/merge", {
    ...accessOf("submitJob", { kind: "merge" }),
    reply: JOB,
    status: 202,
    summary: "Move all keys of several shards to one",
    body: exactly({
      source_shard_ids: Type.Array(ID, { minItems: 1, maxItems: MAX_SHARDS, uniqueItems: true }),
      target_shard: Type.Optional(
        Type.Union([ID, NEW_SHARD], {
          description:
            "An existing shard, or a new one. Default: shard 1 if it is a source, or else the first source.",
        }),
      ),
    }),
    handle: async (scope, { body: { source_shard_ids, target_shard } }, note) => {
      const shards = source_shard_ids.map(Number);
      const stays = shards.includes(FIRST_GROUP) ? FIRST_GROUP : shards[0];
      const target =
        typeof target_shard === "object"
          ? { names: [target_shard.name ?? ""] }
          : { into: Number(target_shard ?? stays) };
      note.detail = `shards ${shards.join(", ")} into ${"into" in target ? `shard ${target.into}` : "a new shard"}`;
      return submit(scope, { kind: "gather", shards, ...target }, note);
    },
  }),
  managerRoute("rollBackJob", "POST /reshard/jobs/{id}/rollback", {
    ...accessOf("submitJob", { kind: "rollback" }),
    reply: JOB,
    summary: "Start a job that moves the keys of this one back",
    params: WITH_ID,
    handle: (scope, { params }, note) => submit(scope, { kind: "rollback", job: Number(params.id) }, note),
  }),
];
