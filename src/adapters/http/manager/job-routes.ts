// The calls that split and merge shards, and steer these jobs.
import { Type } from "@sinclair/typebox";
import { utf8Of } from "../../../access/index";
import { SLOT_COUNT } from "../../../base/index";
import type { ManagedJob, SubmittedRequest } from "../../../cluster/index";
import { FIRST_GROUP } from "../../../routing/index";
import { badRequest, exactly, notFound, route } from "../server/index";
import type { Route } from "../server/index";
import { API, changeRoute, managementOf, stateOf, valueOf } from "./manager-scope";
import type { AuditNote, ManagerScope } from "./manager-scope";
import { ID, JOB, SHARD_NAME, WITH_ID, timeOf } from "./shapes";
import type { ShownJob } from "./shapes";

const JOBS = `${API}/reshard/jobs`;
const NEW_SHARD = exactly({ name: Type.Optional(SHARD_NAME) });
const MAX_SHARDS = 64;
const WISHES = { pause: "pause", resume: "run", cancel: "cancel" } as const;
/** Before this, a job's speed says little. */
const MIN_PROGRESS = 0.02;

export function shownJob(job: ManagedJob, nowMs: number): ShownJob {
  const { state, progress, createdMs, endedMs, totalKeys } = job;
  const isMoving = state === "running" && progress >= MIN_PROGRESS && !job.waitsForSpace;
  const status =
    state === "done" ? "completed" : state === "running" || state === "cancelling" ? job.phase : state;
  return {
    id: String(job.id),
    type: job.kind,
    origin: job.origin as ShownJob["origin"],
    source_shards: job.sources.map(String),
    target_shards: job.targets.map(String),
    status: status as ShownJob["status"],
    cancelling: state === "cancelling",
    waits_for_space: job.waitsForSpace,
    progress,
    remaining_seconds: isMoving
      ? Math.ceil((Math.max(0, nowMs - createdMs) / 1000) * (1 / progress - 1))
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

export function jobRoutes(scope: ManagerScope): readonly Route[] {
  const shown = (job: ManagedJob): ShownJob => shownJob(job, scope.clock.wallMs());
  const list = async (): Promise<ShownJob[]> => {
    await stateOf(scope);
    return (await managementOf(scope).jobs()).map(shown).reverse();
  };
  const submit = async (request: SubmittedRequest, note: AuditNote): Promise<ShownJob> => {
    const job = shown(valueOf(await managementOf(scope).change("submitJob", request)));
    if (request.kind === "rollback") note.detail = `by job ${job.id}`;
    else note.resourceId = job.id;
    return job;
  };
  const change = { method: "POST", right: "operate", reply: JOB } as const;
  return [
    route(
      {
        method: "GET",
        path: JOBS,
        name: "listJobs",
        summary: "All jobs, the newest first",
        right: "view",
        reply: Type.Array(JOB),
      },
      list,
    ),
    route(
      {
        method: "GET",
        path: `${JOBS}/{id}`,
        name: "getJob",
        summary: "One job",
        right: "view",
        params: WITH_ID,
        reply: JOB,
      },
      async ({ params }) => {
        const job = (await list()).find(({ id }) => id === params.id);
        if (job === undefined) throw notFound(`There is no job ${params.id}.`);
        return job;
      },
    ),
    changeRoute(
      scope,
      {
        ...change,
        path: `${API}/reshard/split`,
        name: "splitShard",
        action: "job.split",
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
      },
      async ({ body: { source_shard_id, target_shards, split_point } }, note) => {
        note.detail = `shard ${source_shard_id} into ${target_shards.length + 1} parts`;
        if (typeof split_point === "string" && target_shards.length > 1)
          throw badRequest("A split at an ordered key has one target shard.");
        const at = typeof split_point === "string" ? utf8Of(split_point) : split_point;
        const names = target_shards.map(({ name }) => name ?? "");
        return submit({ kind: "split", shard: Number(source_shard_id), names, at }, note);
      },
    ),
    changeRoute(
      scope,
      {
        ...change,
        path: `${API}/reshard/merge`,
        name: "mergeShards",
        action: "job.merge",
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
      },
      async ({ body: { source_shard_ids, target_shard } }, note) => {
        const shards = source_shard_ids.map(Number);
        const stays = shards.includes(FIRST_GROUP) ? FIRST_GROUP : shards[0];
        const target =
          typeof target_shard === "object"
            ? { names: [target_shard.name ?? ""] }
            : { into: Number(target_shard ?? stays) };
        note.detail = `shards ${shards.join(", ")} into ${"into" in target ? `shard ${target.into}` : "a new shard"}`;
        return submit({ kind: "gather", shards, ...target }, note);
      },
    ),
    ...Object.entries(WISHES).map(([verb, wish]) =>
      changeRoute(
        scope,
        {
          ...change,
          path: `${JOBS}/{id}/${verb}`,
          name: `${verb}Job`,
          action: `job.${verb}`,
          summary: `${verb[0]!.toUpperCase()}${verb.slice(1)} a job`,
          params: WITH_ID,
        },
        async ({ params }) =>
          shown(valueOf(await managementOf(scope).change("steerJob", { id: Number(params.id), wish }))),
      ),
    ),
    changeRoute(
      scope,
      {
        ...change,
        path: `${JOBS}/{id}/rollback`,
        name: "rollBackJob",
        action: "job.rollback",
        summary: "Start a job that moves the keys of this one back",
        params: WITH_ID,
      },
      ({ params }, note) => submit({ kind: "rollback", job: Number(params.id) }, note),
    ),
  ];
}
