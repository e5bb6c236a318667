// Jobs, as the manager shows them.
import type { ManagedJob } from "../../jobs/job-administration";
import { ID, TIME, flag, integer, list, named, number, oneOf, orNull, text } from "../manager/forms";
import type { ValueIn } from "../manager/forms";
import { notFound } from "../manager/manager";
import type { Manager } from "../manager/manager";
import { view } from "../manager/route";

/** Before this, a job's speed says little. */
const MIN_PROGRESS = 0.02;

const FORM = named("Job", {
  id: ID,
  type: text({ description: "split, merge, add, remove, move, evacuate, spread or rollback" }),
  origin: oneOf(["operator", "balancer"]),
  sourceShards: list(ID),
  targetShards: list(ID, { description: "New shards appear here when the job starts." }),
  status: oneOf(
    [
      "pending",
      "precopy",
      "deltasync",
      "validation",
      "cutover",
      "completed",
      "failed",
      "paused",
      "cancelled",
    ],
    { title: "JobStatus" },
  ),
  cancelling: flag(),
  waitsForSpace: flag(),
  progress: number({ minimum: 0, maximum: 1 }),
  remainingSeconds: orNull(integer()),
  startedAt: TIME,
  completedAt: orNull(TIME),
  errorMessage: text(),
  keysMigrated: integer({ description: "An estimate." }),
  totalKeys: integer({ description: "An estimate." }),
  bytesMigrated: integer(),
  rollsBack: orNull(ID),
});
type ShownJob = ValueIn<typeof FORM>;

export const CHANGED_JOB = view(FORM, shownJob);

export const NEWEST_JOBS = view(list(FORM), (manager, jobs: readonly ManagedJob[]) =>
  jobs.map((job) => shownJob(manager, job)).reverse(),
);

export const ONE_JOB = view(FORM, (manager, jobs: readonly ManagedJob[], { id }: { id: number }) => {
  const job = jobs.find((each) => each.id === id);
  if (job === undefined) throw notFound(`There is no job ${id}.`);
  return shownJob(manager, job);
});

function shownJob({ clock }: Manager, job: ManagedJob): ShownJob {
  const { state, progress, createdMs, endedMs, totalKeys } = job;
  const isMoving = state === "running" && progress >= MIN_PROGRESS && progress < 1 && !job.waitsForSpace;
  const status =
    state === "done" ? "completed" : state === "running" || state === "cancelling" ? job.phase : state;
  return {
    ...job,
    type: job.kind,
    sourceShards: job.sources,
    targetShards: job.targets,
    status: status as ShownJob["status"],
    cancelling: state === "cancelling",
    remainingSeconds: isMoving
      ? Math.ceil((Math.max(0, clock.wallMs() - createdMs) / 1000) * (1 / progress - 1))
      : null,
    startedAt: createdMs,
    completedAt: endedMs === 0 ? null : endedMs,
    errorMessage: job.failure,
    keysMigrated: Math.round(progress * totalKeys),
    bytesMigrated: job.movedBytes,
    rollsBack: job.rolledBackJob === 0 ? null : job.rolledBackJob,
  };
}
