// A running cluster, reached through any of its nodes.
import type { PlacementMessage } from "../../cluster/control/index";
import { FIRST_GROUP } from "../../database/routing/index";
import type { AdminMethods, RequestOf, ResponseOf } from "./admin-client";
import type { EntranceClient } from "./entrance";
import { ANSWER_TIMEOUT_MS, RaftGroupClient } from "./raft-group";

/** The cluster waits up to ten minutes for the store of its archive. */
export const STORE_TIMEOUT_MS = 660_000;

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
  placement(): Promise<PlacementMessage> {
    return this.ask("getPlacement", {}, ANSWER_TIMEOUT_MS);
  }
}
