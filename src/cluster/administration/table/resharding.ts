// The operations on jobs that move keys between shards. Only the leader of group 1 takes and steers jobs.
import { KEYS, SUBMISSION } from "../../jobs/job-administration";
import { Message, field, repeated } from "../message";
import { operation, service } from "../operation";

const JOB_KINDS: readonly unknown[] = ["add", "split", "merge", "move", "rollback"];
const STEERINGS: readonly unknown[] = ["pause", "resume", "cancel"];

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
    run: ({ resharding }, request) => resharding.submit(request),
  }),
  /** Any node answers, but only the leader knows the phase and the progress of a move that is under way. */
  listJobs: operation({
    output: { jobs: repeated(1, JOB, "Oldest first. The last 100 finished ones are kept.") },
    right: "view",
    run: ({ resharding }) => ({ value: { jobs: resharding.list() } }),
  }),
  steerJob: operation({
    input: {
      job: field(1, "uint64").inJson({ name: "id", as: "id" }),
      action: field(2, "string", "pause, resume or cancel."),
    },
    output: JOB,
    right: "operate",
    audit: ({ job, action }) => [`job.${STEERINGS.includes(action) ? String(action) : "steer"}`, job],
    routes: ["Pause", "Resume", "Cancel"].map((verb) => {
      const action = verb.toLowerCase();
      const request = `POST /reshard/jobs/{id}/${action}` as const;
      return { name: `${action}Job`, request, summary: `${verb} a job`, fixed: { action }, view: "job" };
    }),
    run: ({ resharding }, { job, action }) => resharding.steer(job, action),
  }),
});
