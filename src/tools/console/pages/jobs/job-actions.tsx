// The buttons that steer a job.
import type { JSX } from "preact";
import type { Job } from "../../../../client/index";
import { isOpen } from "../../app/cluster";
import { useSession } from "../../app/session";
import type { Question } from "../../app/session";
import { AskButton } from "../../parts/index";

const ACTIONS = {
  pauseJob: {
    verb: "Pause",
    done: "is paused",
    text: "No more keys move until you resume it. Clients notice nothing.",
  },
  resumeJob: { verb: "Resume", done: "goes on", text: "It continues to move keys." },
  cancelJob: {
    verb: "Cancel",
    done: "is being cancelled",
    text: "Keys that have already moved stay in their new shard. You can roll them back afterwards.",
  },
  rollbackJob: {
    verb: "Roll back",
    done: "is being rolled back",
    text: "A new job moves the keys back to their earlier shards.",
  },
} as const;

function actionsOf(job: Job): (keyof typeof ACTIONS)[] {
  if (!isOpen(job)) return job.progress > 0 ? ["rollbackJob"] : [];
  if (job.cancelling) return [];
  return [job.status === "paused" ? "resumeJob" : "pauseJob", "cancelJob"];
}

export function JobActions({ job }: { job: Job }): JSX.Element {
  const { may } = useSession();
  const buttons = (may.operate ? actionsOf(job) : []).map((name) => {
    const { verb, done, text } = ACTIONS[name];
    const ask = (): Question => ({
      title: `${verb} job ${job.id}?`,
      text,
      verb: `${verb} the job`,
      isDangerous: name === "cancelJob",
      act: (manager) => manager[name](job.id).then(() => `Job ${job.id} ${done}.`),
    });
    return <AskButton verb={verb} of={`job ${job.id}`} ask={ask} />;
  });
  return <>{buttons}</>;
}
