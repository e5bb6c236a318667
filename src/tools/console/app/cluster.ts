// Shards, nodes and jobs. The frame loads them, so a page has them as soon as it opens.
import type { CallOptions, ClusterHealth, Job, Manager, Shard } from "../../../client/index";
import { useLoaded } from "./loading";
import type { Loaded } from "./loading";
import { useSession } from "./session";
import type { Session } from "./session";

export const POLL_MS = 2000;
const JOB_POLL_MS = 700;
/** The list of shards costs its node time, so a large one is loaded less often: every 11 seconds with 3,000 shards. */
const MS_PER_SHARD = 3;

export interface Layout {
  readonly health: ClusterHealth;
  readonly shards: readonly Shard[];
}

export interface PageProps {
  readonly cluster: ReturnType<typeof useCluster>;
  /** The part of the address after the page's name. */
  readonly section: string | undefined;
  /** The parts after that. */
  readonly rest: readonly string[];
}

/** Asks the manager again and again, and at once after each change that the user makes. */
export function usePolled<Value>(
  load: (manager: Manager, options: CallOptions) => Promise<Value>,
  everyMs = POLL_MS,
): Loaded<Value> {
  const { manager, changes } = useSession();
  return useLoaded((options) => load(manager, options), { version: changes, everyMs });
}

export function isOpen(job: Job): boolean {
  return job.completed_at === null;
}

export function useCluster({ manager, may, changes }: Session) {
  const subject = may.view;
  const nodes = useLoaded(async (options) => (may.view ? manager.listNodes(options) : []), {
    subject,
    version: changes,
    everyMs: POLL_MS,
  });
  const jobs = useLoaded<readonly Job[]>(async (options) => (may.view ? manager.listJobs(options) : []), {
    subject,
    version: changes,
    everyMs: (all) => (all?.some(isOpen) === true ? JOB_POLL_MS : POLL_MS),
  });
  // A failed node or the end of a job changes the shards, so they do not wait for their turn then.
  const news = [
    changes,
    nodes.value?.filter(({ state }) => state !== "up").length ?? 0,
    jobs.value?.filter(isOpen).length ?? 0,
  ];
  const layout = useLoaded<Layout | undefined>(
    async (options) => {
      if (!may.view) return undefined;
      const [health, shards] = await Promise.all([manager.health(options), manager.listShards(options)]);
      return { health, shards };
    },
    { subject, version: news.join(), everyMs: (last) => POLL_MS + MS_PER_SHARD * (last?.shards.length ?? 0) },
  );
  return { layout, nodes, jobs };
}
