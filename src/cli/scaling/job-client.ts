// Submits resharding jobs to a cluster, and follows them through changes of its leader.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/index";
import type { JobMessage, SubmitJobRequest } from "../../cluster/index";
import type { AdminClient } from "../admin-client";
import type { ClusterCommandLine } from "../cluster-command";
import { endText, planText, progressText } from "./job-text";
import { RaftGroupClient } from "../raft/raft-group";
import { ProgressLine } from "../transfer/progress-line";

export const JOB_SWITCHES = {
  "--dry-run": "show which keys would move, and change nothing",
  "--detach": "do not wait for the job",
} as const;

const FIRST_GROUP = 1;
const LIST_TIMEOUT_MS = 5000;
/** The plan of a split reads the names of all ordered keys of its shard. */
const SUBMIT_TIMEOUT_MS = 600_000;
const POLL_MS = 100;
/** The job goes on after this, but the command stops following it. */
const UNREACHABLE_MS = 60_000;

export interface JobClientOptions {
  /** Any node of the cluster. */
  readonly address: string;
  /** In bytes per second. 0 is no limit. */
  readonly rate?: number | undefined;
}

export class JobClient {
  /** The nodes that can be asked for the leader. After a failure, the next one comes first. */
  private readonly addresses: string[];

  constructor(
    private readonly client: AdminClient,
    private readonly options: JobClientOptions,
    private readonly switches: ReadonlySet<string>,
    private readonly line: ClusterCommandLine,
  ) {
    this.addresses = [options.address];
  }

  get wantsJson(): boolean {
    return this.switches.has("--json");
  }

  async list(): Promise<readonly JobMessage[]> {
    return (await this.client.call(await this.leader(), "listJobs", {}, LIST_TIMEOUT_MS)).jobs;
  }

  /** Throws for options that would have no effect. */
  refuseJobOptions(): void {
    const stray =
      Object.keys(JOB_SWITCHES).find((name) => this.switches.has(name)) ??
      (this.options.rate === undefined ? undefined : "--rate");
    if (stray !== undefined)
      throw new BasaltError("BAD_OPTION", `${stray} belongs to commands that begin a job.`);
  }

  async steer(job: number, action: string): Promise<JobMessage> {
    return this.client.call(await this.leader(), "steerJob", { job, action }, LIST_TIMEOUT_MS);
  }

  /** Submits a job, and prints what becomes of it. Returns whether all is well. */
  async run(request: Partial<SubmitJobRequest>): Promise<boolean> {
    const { line, switches, wantsJson } = this;
    const { rate } = this.options;
    const dryRun = switches.has("--dry-run");
    const leader = await this.leader();
    const members = await new RaftGroupClient(this.client, leader, FIRST_GROUP).configuration();
    this.addresses.push(...members.map(({ address }) => address));
    const limits = { bytesPerSecond: rate ?? 0, unlimited: rate === 0 };
    const submitted = await this.client.call(
      leader,
      "submitJob",
      { ...request, ...limits, dryRun },
      SUBMIT_TIMEOUT_MS,
    );
    const isFollowed = !dryRun && !switches.has("--detach");
    if (!wantsJson)
      line.print(
        dryRun
          ? planText(submitted)
          : `Job ${submitted.id} has begun.${isFollowed ? " Ctrl-C leaves it running." : ""}\n`,
      );
    const job = isFollowed ? await this.follow(submitted) : submitted;
    if (wantsJson) line.print(jsonOf(job));
    else if (isFollowed) line.print(endText(job));
    return job.state !== "failed" && job.state !== "cancelled";
  }

  private async follow(submitted: JobMessage): Promise<JobMessage> {
    const { line } = this;
    const isTerminal = line.isTerminal === true && !this.wantsJson;
    const progress = new ProgressLine({
      isTerminal,
      print: (text) => (this.wantsJson ? undefined : line.print(text)),
    });
    const user = { hasInterrupted: false };
    line.onInterrupt?.(() => (user.hasInterrupted = true));
    progress.postpone();
    let job = submitted;
    for (let heardMs = Date.now(); job.endedMs === 0 && !user.hasInterrupted;) {
      await sleep(POLL_MS);
      try {
        job = (await this.list()).find(({ id }) => id === submitted.id) ?? job;
        heardMs = Date.now();
      } catch (error) {
        if (!(error instanceof BasaltError) || Date.now() - heardMs > UNREACHABLE_MS) throw error;
        this.addresses.push(this.addresses.shift()!);
      }
      progress.show(job.progress, () => progressText(job));
    }
    if (isTerminal) line.print("\r\x1b[K");
    return job;
  }

  private leader(): Promise<string> {
    return new RaftGroupClient(this.client, this.addresses[0]!, FIRST_GROUP).leader();
  }
}

/** Ordered keys appear as text in UTF-8. */
export function jsonOf(value: JobMessage | { readonly jobs: readonly JobMessage[] }): string {
  function withText(this: Record<string, unknown>, name: string, field: unknown): unknown {
    const raw = this[name];
    return raw instanceof Uint8Array ? Buffer.from(raw).toString() : field;
  }
  return `${JSON.stringify(value, withText, 2)}\n`;
}
