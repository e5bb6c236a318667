// Jobs that move keys between shards, and the balancer.
import type { JSX } from "preact";
import type { Job, JobPhase } from "../../../../client/index";
import { isOpen } from "../../app/cluster";
import type { PageProps } from "../../app/cluster";
import { useSession } from "../../app/session";
import { bytes, capitalized, compact, duration, named, percent, stateOfJob, whole } from "../../model/index";
import {
  Ago,
  Card,
  Empty,
  Facts,
  Meter,
  PageHead,
  Pending,
  Table,
  Trouble,
  TwoLines,
  byId,
  statusOf,
} from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { BalancerCard } from "./balancer";
import { JobActions } from "./job-actions";

const PHASES: Readonly<Record<JobPhase, readonly [title: string, meaning: string]>> = {
  precopy: ["Copy", "the keys"],
  deltasync: ["Catch up", "with new writes"],
  validation: ["Compare", "both copies"],
  cutover: ["Hand over", "to the new shard"],
};
const VERBS: Readonly<Record<string, string>> = {
  move: "Move keys of",
  evacuate: "Empty",
  spread: "Spread keys of",
};

const LAST_STEP =
  "The job ends when the old shard has deleted its copy. While a node is away, removing an empty shard takes about a minute more.";

const ENDED: readonly TableColumn<Job>[] = [
  { title: "Job", cell: ({ id }) => <span class="soft">{id}</span> },
  {
    title: "Change",
    kind: "text",
    cell: (job) => (
      <>
        <strong>{titleOf(job)}</strong>
        <p class="soft">{job.error_message}</p>
      </>
    ),
  },
  { title: "To", cell: targetsOf },
  { title: "Result", cell: (job) => statusOf(stateOfJob(job)) },
  { title: "Started by", cell: ({ origin }) => capitalized(origin) },
  { title: "Moved", kind: "number", cell: (job) => bytes(job.bytes_migrated) },
  {
    title: "Took",
    kind: "number",
    cell: (job) => duration(Date.parse(job.completed_at!) - Date.parse(job.started_at)),
  },
  { title: "Ended", kind: "number", cell: (job) => <Ago time={job.completed_at!} /> },
];

export function JobsPage({ cluster: { jobs } }: PageProps): JSX.Element {
  const { may } = useSession();
  if (jobs.value === undefined) return <Pending error={jobs.error} />;
  const open = jobs.value.filter(isOpen).reverse();
  const rollbacks = new Map(
    jobs.value.filter((job) => isOpen(job) || job.status === "completed").map((job) => [job.rolls_back, job]),
  );
  const actions = (job: Job): JSX.Element => {
    const rollback = rollbacks.get(job.id);
    if (rollback === undefined) return <JobActions job={job} />;
    return <span class="soft">{isOpen(rollback) ? "Rolling back…" : "Rolled back"}</span>;
  };
  const ended = jobs.value.filter((job) => !isOpen(job));
  return (
    <>
      <PageHead
        title="Jobs"
        lead="A job moves keys between shards while clients go on. It survives the loss of any node."
      />
      <Trouble errors={[jobs.error]} />
      {open.map((job) => (
        <OpenJob key={job.id} job={job} />
      ))}
      {open.length === 0 && (
        <div class="card">
          <Empty
            title="No keys are moving"
            text="Splits and merges appear here, whether a user or the balancer starts them."
          >
            {may.operate && (
              <a class="button" href="#/shards">
                Choose a shard to split
              </a>
            )}
          </Empty>
        </div>
      )}
      <BalancerCard />
      {ended.length > 0 && (
        <Card title="Earlier jobs" note={`the latest ${whole(ended.length)}`}>
          <Table keyOf={byId} rows={ended} columns={ENDED} actions={actions} pageSize={10} />
        </Card>
      )}
    </>
  );
}

function OpenJob({ job }: { job: Job }): JSX.Element {
  const hasMoved = job.progress >= 1;
  const current = hasMoved ? Infinity : Object.keys(PHASES).indexOf(job.status);
  return (
    <Card title={titleOf(job)} note={`Job ${job.id}`} tools={<JobActions job={job} />}>
      <div class="card-body job">
        <p class="job-progress">
          <strong>{hasMoved ? "All keys have moved" : percent(job.progress)}</strong>
          {statusOf(stateOfJob(job))}
        </p>
        {hasMoved && <p class="soft">{LAST_STEP}</p>}
        <Meter share={job.progress} label={`Progress of job ${job.id}`} tone={stateOfJob(job)[0]} />
        <ol class="phases" aria-label="Phases of the current portion of keys">
          {Object.values(PHASES).map(([title, meaning], at) => (
            <li
              class={at < current ? "passed" : undefined}
              aria-current={at === current ? "step" : undefined}
            >
              <span class="hexagon">{at + 1}</span>
              <TwoLines first={title} second={meaning} />
            </li>
          ))}
        </ol>
        <Facts
          facts={{
            Remaining:
              job.remaining_seconds === null
                ? "Not known"
                : `About ${duration(Math.max(1, job.remaining_seconds) * 1000)}`,
            "Keys, about": `${compact(job.keys_migrated)} of ${compact(job.total_keys)}`,
            To: targetsOf(job),
            Moved: bytes(job.bytes_migrated),
            Started: <Ago time={job.started_at} />,
            By: capitalized(job.origin),
          }}
        />
      </div>
    </Card>
  );
}

function titleOf({ type, source_shards: sources, rolls_back }: Job): string {
  if (rolls_back !== null) return `Roll back job ${rolls_back}`;
  if (type === "add") return "Add a shard";
  const verb = VERBS[type] ?? capitalized(type);
  return sources.length === 0 ? capitalized(type) : `${verb} ${named("shard", sources)}`;
}

function targetsOf({ target_shards: targets }: Job): string | undefined {
  return targets.length === 0 ? undefined : capitalized(named("shard", targets));
}
