// `basalt reshard`: moves keys between shards, and steers the jobs that do so.
import { BasaltError, SLOT_COUNT } from "../../base/primitives/index";
import type { JobMessage, KeysMessage } from "../../cluster/control/index";
import { jobOptions } from "../../base/config/index";
import { ANSWER_TIMEOUT_MS } from "../../tools/admin-client/index";
import { JSON_SWITCH, clusterCommand } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { unchangedText } from "../../tools/terminal/index";
import { JOB_SWITCHES, listJobs, refuseJobOptions, runJob } from "./job-client";
import { jobsText } from "./job-text";

export const RESHARD = clusterCommand({
  description: `Moves keys between shards while clients go on working. Each change is a job, which the cluster finishes whichever
nodes fail. Any node will do. JOB may be left out while only one job is unfinished.`,
  failures: ", or its job has failed or was cancelled",
  options: jobOptions,
  switches: { ...JOB_SWITCHES, ...JSON_SWITCH },
  actions: {
    "split SHARD": {
      meaning: "add a shard, and move half of this one's keys into it",
      run: (cluster, shard) => runJob(cluster, { kind: "split", shard: shardOf(cluster, shard) }),
    },
    "merge A B": {
      meaning: "move all keys of shard B into shard A, and remove B. Shard 1 always stays",
      run: (cluster, a, b) =>
        runJob(cluster, { kind: "merge", into: shardOf(cluster, a), shard: shardOf(cluster, b) }),
    },
    "move RANGE SHARD": {
      meaning: "move slots (0-99,512) or ordered keys (keys:FROM..TO, without TO) into a shard",
      run: (cluster, range, shard) =>
        runJob(cluster, { kind: "move", keys: keysOf(cluster, range), shard: shardOf(cluster, shard) }),
    },
    "status [JOB]": {
      meaning: "show the jobs, with their phase and progress",
      async run(cluster, text?: string) {
        refuseJobOptions(cluster);
        const id = text === undefined ? undefined : jobOf(cluster, text);
        const jobs = (await listJobs(cluster)).filter((job) => job.id === (id ?? job.id));
        if (id !== undefined && jobs.length === 0)
          throw new BasaltError("NOT_FOUND", `There is no job ${id}.`);
        cluster.show({ jobs }, jobsText(jobs));
      },
    },
    "pause [JOB]": {
      meaning: "stop copying; nothing changes hands meanwhile",
      run: steering("is paused", "paused"),
    },
    "resume [JOB]": { meaning: "go on with a paused job", run: steering("goes on", "running", "waiting") },
    "cancel [JOB]": {
      meaning: "end a job; keys that have moved stay where they are",
      run: steering("is being cancelled", "cancelling"),
    },
    "rollback JOB": {
      meaning: "cancel a job if it runs, and move its keys back",
      run: (cluster, job) => runJob(cluster, { kind: "rollback", job: jobOf(cluster, job) }),
    },
  },
});

/** A job in one of the states `reached` needs no steering. */
function steering(
  result: string,
  ...reached: readonly JobMessage["state"][]
): (cluster: ClusterClient, text?: string) => Promise<void> {
  return async (cluster, text) => {
    refuseJobOptions(cluster);
    const job = text === undefined ? await onlyUnfinishedJob(cluster) : jobOf(cluster, text);
    const before = (await listJobs(cluster)).find(({ id }) => id === job);
    const steered = await cluster.askLeader(
      "steerJob",
      { job, action: cluster.call.action },
      ANSWER_TIMEOUT_MS,
    );
    const hadNoEffect = before !== undefined && reached.includes(before.state);
    cluster.show(steered, hadNoEffect ? unchangedText(`Job ${job} ${result}`) : `Job ${job} ${result}.\n`);
  };
}

function shardOf(cluster: ClusterClient, text: string): number {
  return cluster.numberOf(text, "not the number of a shard");
}

function jobOf(cluster: ClusterClient, text: string): number {
  return cluster.numberOf(text, "not the number of a job");
}

async function onlyUnfinishedJob(cluster: ClusterClient): Promise<number> {
  const ids = (await listJobs(cluster)).filter(({ endedMs }) => endedMs === 0).map(({ id }) => id);
  if (ids.length === 0) throw new BasaltError("NOT_FOUND", "No job is unfinished.");
  if (ids.length > 1)
    throw cluster.call.misuse(`JOB is needed, because jobs ${ids.join(", ")} are unfinished`);
  return ids[0]!;
}

function keysOf({ call }: ClusterClient, range: string): KeysMessage {
  const [, start, end] = /^keys:(.*?)\.\.(.*)$/s.exec(range) ?? [];
  if (start !== undefined && end !== undefined)
    return { slots: [], ordered: [{ start: Buffer.from(start), end: Buffer.from(end) }] };
  const slots = range.split(",").map((part) => {
    const [, first, last = first] = /^([0-9]{1,5})(?:-([0-9]{1,5}))?$/.exec(part) ?? [];
    if (first === undefined || Number(first) > Number(last) || Number(last) >= SLOT_COUNT)
      throw call.misuse(
        `\`${part}\` is neither a range of slots within 0-${SLOT_COUNT - 1} nor keys:FROM..TO`,
      );
    return { first: Number(first), last: Number(last) };
  });
  return { slots, ordered: [] };
}
