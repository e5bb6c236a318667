// Submits resharding jobs to a cluster, and follows them through changes of its leader.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/primitives/index";
import { badOption } from "../../base/config/index";
import type { JobMessage, SubmitJobRequest } from "../../cluster/control/index";
import { FIRST_GROUP } from "../../database/routing/index";
import { ANSWER_TIMEOUT_MS } from "../../tools/admin-client/index";
import type { ClusterClient } from "../cluster-client";
import { ProgressLine } from "../../tools/terminal/index";
import { endText, planText, progressText } from "./job-text";

export const JOB_SWITCHES = {
  "--dry-run": "show which keys would move, and change nothing",
  "--detach": "do not wait for the job",
} as const;

/** The plan of a split reads the names of all ordered keys of its shard. */
const SUBMIT_TIMEOUT_MS = 600_000;
const POLL_MS = 100;
/** The job goes on after this, but the command stops following it. */
const UNREACHABLE_MS = 60_000;

/** Throws for options that would have no effect, because no job begins. `owner` names the commands that have them. */
export function refuseJobOptions({ call }: ClusterClient, owner = "commands that begin a job"): void {
  const stray = Object.keys(JOB_SWITCHES).find((name) => call.switches.has(name));
  if (stray !== undefined || call.options.rate !== undefined)
    throw badOption(`${stray ?? "--rate"} belongs to ${owner}.`);
}

/** `address` is the node that is asked for the leader. */
export async function listJobs(cluster: ClusterClient, address?: string): Promise<readonly JobMessage[]> {
  const leader = await cluster.group(FIRST_GROUP, address).leader();
  return (await cluster.admin.call(leader, "listJobs", {}, ANSWER_TIMEOUT_MS)).jobs;
}

/** Submits a job, and prints what becomes of it. Returns whether all is well. */
export async function runJob(cluster: ClusterClient, request: Partial<SubmitJobRequest>): Promise<boolean> {
  const { switches, options } = cluster.call;
  const dryRun = switches.has("--dry-run");
  const leader = await cluster.group().leader();
  const members = await cluster.group(FIRST_GROUP, leader).configuration();
  const limits = { bytesPerSecond: options.rate ?? 0, unlimited: options.rate === 0 };
  let job = await cluster.askLeader("submitJob", { ...request, ...limits, dryRun }, SUBMIT_TIMEOUT_MS);
  const isFollowed = !dryRun && !switches.has("--detach");
  cluster.say(
    dryRun ? planText(job) : `Job ${job.id} has begun.${isFollowed ? " Ctrl-C leaves it running." : ""}\n`,
  );
  if (isFollowed)
    job = await follow(cluster, job, [cluster.address, ...members.map(({ address }) => address)]);
  cluster.show(job, isFollowed ? endText(job) : "");
  return job.state !== "failed" && job.state !== "cancelled";
}

/** `addresses` are the nodes that can be asked for the leader. After a failure, the next one comes first. */
async function follow(
  cluster: ClusterClient,
  submitted: JobMessage,
  addresses: string[],
): Promise<JobMessage> {
  const { isTerminal = false, onInterrupt } = cluster.call;
  const progress = new ProgressLine({ isTerminal, print: cluster.say });
  const user = { hasInterrupted: false };
  onInterrupt?.(() => {
    user.hasInterrupted = true;
  });
  progress.postpone();
  let job = submitted;
  for (let heardMs = Date.now(); job.endedMs === 0 && !user.hasInterrupted;) {
    await sleep(POLL_MS);
    try {
      job = (await listJobs(cluster, addresses[0])).find(({ id }) => id === submitted.id) ?? job;
      heardMs = Date.now();
    } catch (error) {
      if (!(error instanceof BasaltError) || Date.now() - heardMs > UNREACHABLE_MS) throw error;
      addresses.push(addresses.shift()!);
    }
    progress.show(job.progress, () => progressText(job));
  }
  if (isTerminal) cluster.say("\r\x1b[K");
  return job;
}
