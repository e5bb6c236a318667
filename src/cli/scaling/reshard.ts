// `basalt reshard`: moves keys between shards, and steers the jobs that do so.
import { BasaltError, SLOT_COUNT } from "../../base/index";
import type { KeysMessage } from "../../cluster/index";
import { jobOptions } from "../../config/index";
import { JSON_SWITCH, runClusterCommand, usageError } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { JOB_SWITCHES, JobClient, jsonOf } from "./job-client";
import { jobsText } from "./job-text";

const MOVE_FORM = "reshard move RANGE SHARD";

function steering(action: string, meaning: string, result: string): Action<JobClient> {
  return {
    arguments: ["[JOB]"],
    meaning,
    async run(jobs, [text], print) {
      jobs.refuseJobOptions();
      const id =
        text === undefined
          ? await onlyUnfinishedJob(jobs, action)
          : numberOf(text, `reshard ${action} [JOB]`, "job");
      const job = await jobs.steer(id, action);
      print(jobs.wantsJson ? jsonOf(job) : `Job ${id} ${result}.\n`);
      return true;
    },
  };
}

const ACTIONS: Readonly<Record<string, Action<JobClient>>> = {
  split: {
    arguments: ["SHARD"],
    meaning: "add a shard, and move half of this one's keys into it",
    run: (jobs, [shard = ""]) =>
      jobs.run({ kind: "split", shard: numberOf(shard, "reshard split SHARD", "shard") }),
  },
  merge: {
    arguments: ["A", "B"],
    meaning: "move all keys of shard B into shard A, and remove B. Shard 1 always stays",
    run(jobs, [a = "", b = ""]) {
      const [into, shard] = [a, b].map((text) => numberOf(text, "reshard merge A B", "shard")) as [
        number,
        number,
      ];
      return jobs.run({ kind: "merge", shard, into });
    },
  },
  move: {
    arguments: ["RANGE", "SHARD"],
    meaning: "move slots (0-99,512) or ordered keys (keys:FROM..TO, without TO) into a shard",
    run: (jobs, [range = "", shard = ""]) =>
      jobs.run({ kind: "move", keys: keysOf(range), shard: numberOf(shard, MOVE_FORM, "shard") }),
  },
  status: {
    arguments: ["[JOB]"],
    meaning: "show the jobs, with their phase and progress",
    async run(jobs, [text], print) {
      jobs.refuseJobOptions();
      const id = text === undefined ? undefined : numberOf(text, "reshard status [JOB]", "job");
      const listed = (await jobs.list()).filter((job) => job.id === (id ?? job.id));
      if (id !== undefined && listed.length === 0)
        throw new BasaltError("NOT_FOUND", `There is no job ${id}.`);
      print(jobs.wantsJson ? jsonOf({ jobs: listed }) : jobsText(listed));
      return true;
    },
  },
  pause: steering("pause", "stop copying; nothing changes hands meanwhile", "is paused"),
  resume: steering("resume", "go on with a paused job", "goes on"),
  cancel: steering("cancel", "end a job; keys that have moved stay where they are", "is being cancelled"),
  rollback: {
    arguments: ["JOB"],
    meaning: "cancel a job if it runs, and move its keys back",
    run: (jobs, [job = ""]) =>
      jobs.run({ kind: "rollback", job: numberOf(job, "reshard rollback JOB", "job") }),
  },
};

/** Runs `basalt reshard WORDS` and returns the exit code. */
export function runReshard(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runClusterCommand(
    {
      name: "reshard",
      options: jobOptions,
      switches: { ...JOB_SWITCHES, ...JSON_SWITCH },
      actions: ACTIONS,
      introduction: `Moves keys between shards while clients go on working. Each change is a job, which the cluster finishes whichever
nodes fail. Any node will do. JOB may be left out while only one job is unfinished.`,
      failures: ", or its job has failed or was cancelled",
      target: (client, options, switches) => new JobClient(client, options, switches, line),
    },
    words,
    line,
  );
}

function numberOf(text: string, form: string, what: "shard" | "job"): number {
  if (!/^[1-9][0-9]{0,8}$/.test(text)) throw usageError(form, `\`${text}\` is not the number of a ${what}`);
  return Number(text);
}

async function onlyUnfinishedJob(jobs: JobClient, action: string): Promise<number> {
  const ids = (await jobs.list()).filter(({ endedMs }) => endedMs === 0).map(({ id }) => id);
  if (ids.length === 0) throw new BasaltError("NOT_FOUND", "No job is unfinished.");
  if (ids.length > 1)
    throw usageError(
      `reshard ${action} [JOB]`,
      `JOB is needed, because jobs ${ids.join(", ")} are unfinished`,
    );
  return ids[0]!;
}

function keysOf(range: string): KeysMessage {
  const [, start, end] = /^keys:(.*?)\.\.(.*)$/s.exec(range) ?? [];
  if (start !== undefined && end !== undefined)
    return { slots: [], ordered: [{ start: Buffer.from(start), end: Buffer.from(end) }] };
  const slots = range.split(",").map((part) => {
    const [, first, last = first] = /^([0-9]{1,5})(?:-([0-9]{1,5}))?$/.exec(part) ?? [];
    if (first === undefined || Number(first) > Number(last) || Number(last) >= SLOT_COUNT)
      throw usageError(
        MOVE_FORM,
        `\`${part}\` is neither a range of slots within 0-${SLOT_COUNT - 1} nor keys:FROM..TO`,
      );
    return { first: Number(first), last: Number(last) };
  });
  return { slots, ordered: [] };
}
