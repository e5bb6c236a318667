// The manager's API: the generated calls, and those with simpler arguments than their routes. Only those that read are repeated after an unknown outcome.
import { MANAGER_API, segment } from "./api";
import type { CallOptions } from "./api";
import { ManagerCalls } from "./manager-calls";
import type { AccessKey, AuditEntry, Balancer, FailoverStatus, Job, JobStatus } from "./manager-calls";
import type { Role, Shard, Traffic } from "./manager-calls";
import type { IssuedToken } from "./tokens";
import { pause } from "./waiting";

export type NewShard = NonNullable<Parameters<Manager["createShard"]>[0]>;
export type Merge = Parameters<Manager["mergeShards"]>[0];
export type NewUser = Parameters<Manager["createUser"]>[0];
export type UserChange = NonNullable<Parameters<Manager["updateUser"]>[1]>;
export type ShardSize = Pick<Shard, "keys" | "bytes" | "load" | "slot_count">;
export type JobPhase = Exclude<JobStatus, "pending" | "paused" | "completed" | "failed" | "cancelled">;

export interface Login extends IssuedToken {
  readonly username: string;
  readonly roles: readonly Role[];
}

export interface Split {
  readonly source_shard_id: string;
  /** The new shards. Default: one. The source keeps a share. */
  readonly target_shards?: readonly { readonly name?: string }[];
  /** A slot, or an ordered key. */
  readonly split_point?: number | string;
}

export interface AuditFilter {
  readonly user?: string | undefined;
  readonly action?: string | undefined;
  readonly since?: Date | string | undefined;
  readonly until?: Date | string | undefined;
  readonly limit?: number | undefined;
  /** The id of the previous page's last entry. */
  readonly before?: string | undefined;
}

const JOB_POLL_MS = 250;

export class Manager extends ManagerCalls {
  /** The client logs in by itself. This is for callers that want to keep the token. */
  login(username: string, password: string, options?: CallOptions): Promise<Login> {
    const call = { method: "POST", path: `${MANAGER_API}/auth/login`, body: { username, password } } as const;
    return this.request({ ...call, isIdempotent: true, isPublic: true }, options);
  }

  /** By the second for up to 600 seconds, and otherwise by the minute. Without `node`, all nodes are added up. */
  traffic(
    seconds?: number,
    options?: CallOptions & { readonly node?: string | undefined },
  ): Promise<Traffic> {
    return this.send("GET", "/metrics/history", { seconds, node: options?.node }, options);
  }

  /** `replica` is an endpoint or a node's id. Resolves when it leads. */
  promoteReplica(id: string, replica: string, options?: CallOptions): Promise<Shard> {
    return this.send("POST", `/shards/${segment(id)}/promote`, { replica_endpoint: replica }, options);
  }

  setShardStatus(id: string, status: Shard["status"], options?: CallOptions): Promise<Shard> {
    return this.send("PUT", `/shards/${segment(id)}/status`, { status }, options);
  }

  splitShard(split: Split, options?: CallOptions): Promise<Job> {
    return this.send(
      "POST",
      "/reshard/split",
      { ...split, target_shards: split.target_shards ?? [{}] },
      options,
    );
  }

  /** Resolves when the job has completed, failed or been cancelled. */
  async waitForJob(id: string, options?: CallOptions): Promise<Job> {
    for (;;) {
      const job = await this.getJob(id, options);
      if (job.completed_at !== null) return job;
      await pause(JOB_POLL_MS, options?.signal);
    }
  }

  setFailover(enabled: boolean, options?: CallOptions): Promise<FailoverStatus> {
    return this.send("POST", `/failover/${enabled ? "enable" : "disable"}`, undefined, options);
  }

  setBalancer(enabled: boolean, options?: CallOptions): Promise<Balancer> {
    return this.send("POST", `/balancer/${enabled ? "enable" : "disable"}`, undefined, options);
  }

  /** For the DynamoDB API. Only this reply has the secret. */
  createAccessKey(username: string, options?: CallOptions): Promise<AccessKey & { readonly secret: string }> {
    return this.send("POST", "/access-keys", { username }, options);
  }

  /** Signs later tokens with a new key. `revoke` also ends all tokens at once. */
  rotateTokenKeys(revoke = false, options?: CallOptions): Promise<{ key_id: string; revoked: boolean }> {
    return this.send("POST", "/auth/rotate-keys", { revoke }, options);
  }

  /** Newest first. */
  audit(filter: AuditFilter = {}, options?: CallOptions): Promise<AuditEntry[]> {
    return this.send("GET", "/audit", filter, options);
  }
}
