// A running cluster, reached through any of its nodes.
import { BasaltError } from "../../base/primitives/index";
import type { PlacementMessage } from "../../cluster/control/index";
import { FIRST_GROUP } from "../../database/routing/index";
import type { AdminMethods, RequestOf, ResponseOf } from "./admin-client";
import type { EntranceClient } from "./entrance";
import { RaftGroupClient } from "./raft-group";

export const LIST_TIMEOUT_MS = 5000;
/** The cluster waits up to ten minutes for the store of its archive. */
export const STORE_TIMEOUT_MS = 660_000;
const EVERYWHERE = {
  address: "",
  isEverywhere: true,
  voters: [],
  learners: [],
  leaving: [],
  isChanging: false,
};

export class ClusterCalls {
  /** Any node of the cluster. */
  readonly address: string;

  constructor(
    readonly admin: EntranceClient,
    private readonly timeoutMs: number,
  ) {
    this.address = admin.address;
  }

  ask<Name extends keyof AdminMethods>(
    name: Name,
    request: RequestOf<Name>,
    timeoutMs = this.timeoutMs,
  ): ResponseOf<Name> {
    return this.admin.call(this.address, name, request, timeoutMs);
  }

  /** Asks the leader of group 1, which stores the catalog. */
  askLeader<Name extends keyof AdminMethods>(
    name: Name,
    request: RequestOf<Name>,
    timeoutMs = this.timeoutMs,
  ): ResponseOf<Name> {
    return this.group().atLeader((leader) => this.admin.call(leader, name, request, timeoutMs));
  }

  /** The members of group 1 are those of the cluster. */
  group(id: number = FIRST_GROUP, address = this.address): RaftGroupClient {
    return new RaftGroupClient(this.admin, address, id);
  }

  /** Which nodes have which shards. */
  async placement(): Promise<PlacementMessage> {
    try {
      return await this.ask("getPlacement", {}, LIST_TIMEOUT_MS);
    } catch (error) {
      if (!(error instanceof BasaltError) || error.code !== "UNIMPLEMENTED") throw error;
    }
    // A node of an earlier release has every shard.
    const { replicas } = await this.ask("listReplicas", {}, LIST_TIMEOUT_MS);
    const shards = replicas.map(({ groupId, leader }) => ({ shard: groupId, leader, ...EVERYWHERE }));
    return { factor: 0, votingNodes: [], shards };
  }
}
