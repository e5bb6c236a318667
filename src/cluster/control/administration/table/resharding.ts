// The operations on jobs that move keys between shards. Only the leader of group 1 takes and steers jobs.
import { utf8Of } from "../../../../database/access/index";
import { SLOT_COUNT } from "../../../../base/primitives/index";
import { FIRST_GROUP } from "../../../../database/routing/index";
import { KEYS, SUBMISSION } from "../../jobs/job-administration";
import type { ManagedJob } from "../../jobs/job-administration";
import { ID, either, exactly, integer, list, optional, text } from "../manager/forms";
import type { SubmittedRequest } from "../manager/manager";
import { clusterOf, invalid, stateOf } from "../manager/manager";
import { route } from "../manager/route";
import { Message, field, repeated } from "../message";
import { operation, service } from "../operation";
import type { Send } from "../operation";
import { CHANGED_JOB, NEWEST_JOBS, ONE_JOB } from "../views/jobs";
import { SHARD_NAME } from "../views/shards";

const MAX_SHARDS = 64;
const NEW_SHARD = exactly({ name: optional(SHARD_NAME) });
const JOB_KINDS: readonly unknown[] = ["add", "split", "merge", "move", "rollback"];
const STEERINGS = ["pause", "resume", "cancel"];

/** Keys that go from one shard to another. */
const LEG = new Message("Leg", {
  source: field(1, "uint64"),
  target: field(2, "uint64"),
  keys: field(3, KEYS),
  estimatedBytes: field(4, "uint64", "From the size of the source on disk. 0 for keys that have moved."),
});

const JOB = new Message("Job", {
  id: field(1, "uint64"),
  kind: field(2, "string"),
  origin: field(3, "string", "operator or balancer."),
  state: field(4, "string", "pending, running, paused, cancelling, done, cancelled or failed."),
  phase: field(5, "string", "pending, precopy, deltasync, validation or cutover. Empty after the end."),
  progress: field(6, "double", "From 0 to 1."),
  movedBytes: field(7, "uint64"),
  moved: repeated(8, LEG),
  remaining: repeated(9, LEG),
  addedShard: field(10, "uint64"),
  removedShard: field(11, "uint64", "It is removed when it is empty."),
  rolledBackJob: field(12, "uint64"),
  failure: field(13, "string"),
  createdMs: field(14, "uint64", "Since 1970."),
  endedMs: field(15, "uint64"),
  waitsForSpace: field(16, "bool", "A node that would get the keys is short of disk space."),
});

export const RESHARDING = service("resharding.proto", "basalt.admin.v1.Resharding", {
  /** Answers when the job is stored. It then runs to its end, whichever nodes fail. */
  submitJob: operation({
    input: SUBMISSION,
    output: JOB,
    right: "operate",
    audit: ({ kind, dryRun }, { id }) =>
      dryRun === true ? undefined : [`job.${JOB_KINDS.includes(kind) ? String(kind) : "submit"}`, id],
    routes: [
      route("POST /reshard/split", "Move a part of a shard's keys to new shards", {
        name: "splitShard",
        status: 202,
        fixed: { kind: "split" },
        takes: {
          sourceShardId: ID,
          targetShards: list(NEW_SHARD, { minItems: 1, maxItems: MAX_SHARDS }),
          splitPoint: optional(
            either(integer({ minimum: 0, maximum: SLOT_COUNT - 1 }), text({ minLength: 1, maxLength: 256 }), {
              description:
                "The first slot that moves, or the first ordered key. Without it, all get equal shares.",
            }),
          ),
        },
        input: ({ sourceShardId: shard, targetShards, splitPoint }) => {
          if (typeof splitPoint === "string" && targetShards.length > 1)
            throw invalid("A split at an ordered key has one target shard.");
          const at = typeof splitPoint === "string" ? utf8Of(splitPoint) : splitPoint;
          return { kind: "split", shard, names: targetShards.map(({ name = "" }) => name), at };
        },
        reply: CHANGED_JOB,
        note: ({ sourceShardId, targetShards }) => ({
          detail: `shard ${sourceShardId} into ${targetShards.length + 1} parts`,
        }),
      }),
      route("POST /reshard/merge", "Move all keys of several shards to one", {
        name: "mergeShards",
        status: 202,
        fixed: { kind: "merge" },
        takes: {
          sourceShardIds: list(ID, { minItems: 1, maxItems: MAX_SHARDS, uniqueItems: true }),
          targetShard: optional(
            either(ID, NEW_SHARD, {
              description:
                "An existing shard, or a new one. Default: shard 1 if it is a source, or else the first source.",
            }),
          ),
        },
        input: ({ sourceShardIds: shards, targetShard: into = survivorOf(shards) }) =>
          typeof into === "object"
            ? { kind: "gather", shards, names: [into.name ?? ""] }
            : { kind: "gather", shards, into },
        reply: CHANGED_JOB,
        note: ({ sourceShardIds: shards, targetShard: into = survivorOf(shards) }) => ({
          detail: `shards ${shards.join(", ")} into ${typeof into === "object" ? "a new shard" : `shard ${into}`}`,
        }),
      }),
      route("POST /reshard/jobs/{id}/rollback", "Start a job that moves the keys of this one back", {
        name: "rollBackJob",
        fixed: { kind: "rollback" },
        params: { id: ID },
        input: ({ id }) => ({ kind: "rollback", job: id }),
        reply: CHANGED_JOB,
        note: (_, { output }) => ({ detail: output === undefined ? "" : `by job ${output.id}` }),
      }),
    ],
    manage: (_: unknown, job: SubmittedRequest, send: Send) => send<ManagedJob>(job),
    run: ({ resharding }, request) => resharding.submit(request),
  }),
  /** Any node answers, but only the leader knows the phase and the progress of a move that is under way. */
  listJobs: operation({
    output: { jobs: repeated(1, JOB, "Oldest first. The last 100 finished ones are kept.") },
    right: "view",
    routes: [
      route("GET /reshard/jobs", "All jobs, the newest first", { reply: NEWEST_JOBS }),
      route("GET /reshard/jobs/{id}", "One job", { name: "getJob", params: { id: ID }, reply: ONE_JOB }),
    ],
    manage: (manager) => stateOf(manager).then(() => clusterOf(manager).jobs()),
    run: ({ resharding }) => ({ value: { jobs: resharding.list() } }),
  }),
  steerJob: operation({
    input: {
      job: field(1, "uint64").inJson({ name: "id", as: "id" }),
      action: field(2, "string", "pause, resume or cancel."),
    },
    output: JOB,
    right: "operate",
    audit: ({ job, action }) => [`job.${STEERINGS.find((each) => each === action) ?? "steer"}`, job],
    routes: STEERINGS.map((action) =>
      route(`POST /reshard/jobs/{id}/${action}`, `${action[0]!.toUpperCase()}${action.slice(1)} a job`, {
        name: `${action}Job`,
        fixed: { action },
        reply: CHANGED_JOB,
      }),
    ),
    manage: (_, { job, action }, send) =>
      send<ManagedJob>({ id: job, wish: action === "resume" ? "run" : action }),
    run: ({ resharding }, { job, action }) => resharding.steer(job, action),
  }),
});

/** The default target of a merge. Shard 1 stores the catalog, so it stays. */
function survivorOf(shards: readonly number[]): number {
  return shards.includes(FIRST_GROUP) ? FIRST_GROUP : shards[0]!;
}
