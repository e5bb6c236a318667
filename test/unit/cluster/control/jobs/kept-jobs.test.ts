// Only 100 finished jobs are kept. A new job must not delete one that is still in use.
import { isFinished } from "../../../../../src/cluster/control/jobs/job";
import type { Job, JobRequest } from "../../../../../src/cluster/control/jobs/job";
import type { Jobs } from "../../../../../src/cluster/control/jobs/jobs";
import { LoneRegions, valueOf } from "../../../../sim/standby/lone-regions";

const SPLIT = { kind: "split", shard: 1 } as const;
const TIMEOUT_MS = 60_000;

function scripted(name: string, script: (jobs: Jobs, ended: (id: number) => Promise<Job>) => Promise<void>) {
  const run = ({ primary }: LoneRegions) =>
    primary.inProcess(({ control, options }) => {
      const { jobs } = control!;
      return script(jobs, async (id) => {
        const job = () => jobs.list().find((each) => each.id === id)!;
        while (!isFinished(job())) await new Promise<void>((resume) => options.scheduler.after(10, resume));
        return job();
      });
    });
  test(name, () => LoneRegions.run(1, run), TIMEOUT_MS);
}

async function submit(jobs: Jobs, request: JobRequest, wish?: Job["wish"]): Promise<number> {
  const { id } = valueOf(await jobs.submit(request, "operator"));
  if (wish !== undefined) valueOf(await jobs.steer(id, wish));
  return id;
}

/** A paused job must hold shard 1, so that none of these begins. Resolves with the last id. */
async function cancelMany(jobs: Jobs, count: number): Promise<number> {
  const ids = await Promise.all(Array.from({ length: count }, () => submit(jobs, SPLIT, "cancel")));
  return Math.max(...ids);
}

scripted("a job that has outlasted 100 others is kept when it ends", async (jobs, ended) => {
  const long = await submit(jobs, SPLIT, "pause");
  await ended(await cancelMany(jobs, 100));
  valueOf(await jobs.steer(long, "run"));
  await ended(long);
  await ended(await submit(jobs, SPLIT));
  expect(jobs.list()).toHaveLength(101);
  expect(jobs.list()[0]).toMatchObject({ id: long, state: "done" });
});

scripted("the oldest job is kept until its rollback has ended", async (jobs, ended) => {
  const oldest = await ended(await submit(jobs, SPLIT));
  const paused = await submit(jobs, SPLIT, "pause");
  await ended(await cancelMany(jobs, 100));
  const rollback = await submit(jobs, { kind: "rollback", job: oldest.id });
  await cancelMany(jobs, 1);
  valueOf(await jobs.steer(paused, "cancel"));
  expect(await ended(rollback)).toMatchObject({ state: "done" });
});
