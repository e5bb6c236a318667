// The calls of the manager's API. Only those that read are repeated after an unknown outcome.
import { queryString, segment } from "./api";
import type { Api, ApiCall, CallOptions } from "./api";
import type { AccessKey, AuditEntry, Balancer, Catalog, ClusterEvent, ClusterHealth } from "./cluster";
import type { ClusterNode, Failover, FailoverStatus, Identity, Job, Login, Role, Shard } from "./cluster";
import type { ShardMetrics, TrafficSample, User } from "./cluster";
import { pause } from "./waiting";

export interface NewShard {
  readonly name?: string;
  /** The nodes for its copies, by id or endpoint. */
  readonly replicas?: readonly string[];
}

export interface Split {
  readonly source_shard_id: string;
  /** The new shards. Default: one. The source keeps a share. */
  readonly target_shards?: readonly { readonly name?: string }[];
  /** A slot, or an ordered key. */
  readonly split_point?: number | string;
}

export interface Merge {
  readonly source_shard_ids: readonly string[];
  /** The id of a shard, or a new one. */
  readonly target_shard?: string | { readonly name?: string };
}

export interface NewUser {
  readonly username: string;
  readonly password: string;
  readonly roles: readonly Role[];
  /** ACL rules for data, such as `["~orders:*", "+@read"]`. */
  readonly rules?: readonly string[];
}

export interface UserChange extends Partial<Omit<NewUser, "username">> {
  readonly enabled?: boolean;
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

const PREFIX = "/api/v1";
const JOB_POLL_MS = 250;

export class Manager {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** The client logs in by itself. This is for callers that want to keep the token. */
  login(username: string, password: string, options?: CallOptions): Promise<Login> {
    const call = {
      path: `${PREFIX}/auth/login`,
      body: { username, password },
      isIdempotent: true,
      isPublic: true,
    };
    return this.#api.call({ method: "POST", ...call }, options);
  }

  whoAmI(options?: CallOptions): Promise<Identity> {
    return this.#get("/auth/me", options);
  }

  health(options?: CallOptions): Promise<ClusterHealth> {
    return this.#get("/health", options);
  }

  catalog(options?: CallOptions): Promise<Catalog> {
    return this.#get("/catalog", options);
  }

  events(options?: CallOptions): Promise<ClusterEvent[]> {
    return this.#get("/events", options);
  }

  shardMetrics(options?: CallOptions): Promise<ShardMetrics[]> {
    return this.#get("/metrics/shard", options);
  }

  traffic(seconds?: number, options?: CallOptions): Promise<{ samples: TrafficSample[] }> {
    return this.#get(`/metrics/history${queryString({ seconds })}`, options);
  }

  listShards(options?: CallOptions): Promise<Shard[]> {
    return this.#get("/shards", options);
  }

  getShard(id: string, options?: CallOptions): Promise<Shard> {
    return this.#get(`/shards/${segment(id)}`, options);
  }

  createShard(shard: NewShard = {}, options?: CallOptions): Promise<Shard> {
    return this.#send("POST", "/shards", shard, options);
  }

  /** Refused while the shard owns keys. */
  deleteShard(id: string, options?: CallOptions): Promise<void> {
    return this.#send("DELETE", `/shards/${segment(id)}`, undefined, options);
  }

  /** `replica` is an endpoint or a node's id. Resolves when it leads. */
  promoteReplica(id: string, replica: string, options?: CallOptions): Promise<Shard> {
    return this.#send("POST", `/shards/${segment(id)}/promote`, { replica_endpoint: replica }, options);
  }

  setShardStatus(id: string, status: Shard["status"], options?: CallOptions): Promise<Shard> {
    return this.#send("PUT", `/shards/${segment(id)}/status`, { status }, options);
  }

  splitShard(split: Split, options?: CallOptions): Promise<Job> {
    return this.#send(
      "POST",
      "/reshard/split",
      { ...split, target_shards: split.target_shards ?? [{}] },
      options,
    );
  }

  mergeShards(merge: Merge, options?: CallOptions): Promise<Job> {
    return this.#send("POST", "/reshard/merge", merge, options);
  }

  listJobs(options?: CallOptions): Promise<Job[]> {
    return this.#get("/reshard/jobs", options);
  }

  getJob(id: string, options?: CallOptions): Promise<Job> {
    return this.#get(`/reshard/jobs/${segment(id)}`, options);
  }

  pauseJob(id: string, options?: CallOptions): Promise<Job> {
    return this.#send("POST", `/reshard/jobs/${segment(id)}/pause`, undefined, options);
  }

  resumeJob(id: string, options?: CallOptions): Promise<Job> {
    return this.#send("POST", `/reshard/jobs/${segment(id)}/resume`, undefined, options);
  }

  cancelJob(id: string, options?: CallOptions): Promise<Job> {
    return this.#send("POST", `/reshard/jobs/${segment(id)}/cancel`, undefined, options);
  }

  rollbackJob(id: string, options?: CallOptions): Promise<Job> {
    return this.#send("POST", `/reshard/jobs/${segment(id)}/rollback`, undefined, options);
  }

  /** Resolves when the job has completed, failed or been cancelled. */
  async waitForJob(id: string, options?: CallOptions): Promise<Job> {
    for (;;) {
      const job = await this.getJob(id, options);
      if (job.completed_at !== null) return job;
      await pause(JOB_POLL_MS, options?.signal);
    }
  }

  listNodes(options?: CallOptions): Promise<ClusterNode[]> {
    return this.#get("/nodes", options);
  }

  drainNode(id: string, options?: CallOptions): Promise<ClusterNode> {
    return this.#send("POST", `/nodes/${segment(id)}/drain`, undefined, options);
  }

  undrainNode(id: string, options?: CallOptions): Promise<ClusterNode> {
    return this.#send("POST", `/nodes/${segment(id)}/undrain`, undefined, options);
  }

  failoverStatus(options?: CallOptions): Promise<FailoverStatus> {
    return this.#get("/failover/status", options);
  }

  failoverHistory(options?: CallOptions): Promise<Failover[]> {
    return this.#get("/failover/history", options);
  }

  setFailover(enabled: boolean, options?: CallOptions): Promise<FailoverStatus> {
    return this.#send("POST", `/failover/${enabled ? "enable" : "disable"}`, undefined, options);
  }

  balancer(options?: CallOptions): Promise<Balancer> {
    return this.#get("/balancer", options);
  }

  setBalancer(enabled: boolean, options?: CallOptions): Promise<Balancer> {
    return this.#send("POST", `/balancer/${enabled ? "enable" : "disable"}`, undefined, options);
  }

  /** Sets a time that is far ahead back to the clocks of the machines. The result names the shards that were ahead. */
  resetTime(options?: CallOptions): Promise<{ readonly shards: readonly string[] }> {
    return this.#send("POST", "/time/reset", undefined, options);
  }

  listUsers(options?: CallOptions): Promise<User[]> {
    return this.#get("/users", options);
  }

  createUser(user: NewUser, options?: CallOptions): Promise<User> {
    return this.#send("POST", "/users", user, options);
  }

  updateUser(username: string, change: UserChange, options?: CallOptions): Promise<User> {
    return this.#send("PUT", `/users/${segment(username)}`, change, options);
  }

  deleteUser(username: string, options?: CallOptions): Promise<void> {
    return this.#send("DELETE", `/users/${segment(username)}`, undefined, options);
  }

  listAccessKeys(options?: CallOptions): Promise<AccessKey[]> {
    return this.#get("/access-keys", options);
  }

  /** For the DynamoDB API. Only this reply has the secret. */
  createAccessKey(username: string, options?: CallOptions): Promise<AccessKey & { readonly secret: string }> {
    return this.#send("POST", "/access-keys", { username }, options);
  }

  deleteAccessKey(id: string, options?: CallOptions): Promise<void> {
    return this.#send("DELETE", `/access-keys/${segment(id)}`, undefined, options);
  }

  /** Signs later tokens with a new key. `revoke` also ends all tokens at once. */
  rotateTokenKeys(revoke = false, options?: CallOptions): Promise<{ key_id: string; revoked: boolean }> {
    return this.#send("POST", "/auth/rotate-keys", { revoke }, options);
  }

  /** Newest first. */
  audit(filter: AuditFilter = {}, options?: CallOptions): Promise<AuditEntry[]> {
    return this.#get(`/audit${queryString(filter)}`, options);
  }

  #get<Reply>(path: string, options: CallOptions | undefined): Promise<Reply> {
    return this.#send("GET", path, undefined, options);
  }

  #send<Reply>(
    method: ApiCall["method"],
    path: string,
    body: object | undefined,
    options: CallOptions | undefined,
  ): Promise<Reply> {
    return this.#api.call({ method, path: PREFIX + path, body }, options);
  }
}
