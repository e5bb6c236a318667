// The groups on which a command of `basalt raft` acts: all of the cluster, or the one that --group names.
import { BasaltError } from "../../base/index";
import type { MemberMessage, NodeReplicas, PlacementMessage } from "../../cluster/index";
import type { AdminClient } from "../admin-client";
import { placementAt } from "./placement";
import { RaftGroupClient } from "./raft-group";

/** Its members are those of the cluster. */
const FIRST_GROUP = 1;
const LIST_TIMEOUT_MS = 5000;

export interface NodeStatus {
  readonly member: MemberMessage;
  /** The node's groups, or the reason why it does not answer. */
  readonly replicas: NodeReplicas["replicas"] | BasaltError;
}

export class RaftClusterClient {
  constructor(
    private readonly client: AdminClient,
    /** Any node of the cluster. */
    private readonly address: string,
    private readonly named: number | undefined,
    readonly wantsJson: boolean,
  ) {}

  private group(id: number): RaftGroupClient {
    return new RaftGroupClient(this.client, this.address, id);
  }

  /** Changes of the members go to group 1. All others follow. */
  get membership(): RaftGroupClient {
    return this.group(this.named ?? FIRST_GROUP);
  }

  placement(): Promise<PlacementMessage> {
    return placementAt(this.client, this.address);
  }

  /** Each group is reached through a node that has a replica of it. */
  groups({ shards }: PlacementMessage): readonly RaftGroupClient[] {
    const { client, named } = this;
    const chosen = shards.filter(({ shard }) => shard === (named ?? shard));
    if (chosen.length === 0 && named !== undefined) return [this.group(named)];
    return chosen.map(({ shard, address }) => new RaftGroupClient(client, address || this.address, shard));
  }

  /** Asks every node about all its groups. */
  async nodes(): Promise<readonly NodeStatus[]> {
    const members = await this.group(FIRST_GROUP).configuration();
    return Promise.all(members.map(async (member) => ({ member, replicas: await this.replicasOf(member) })));
  }

  private async replicasOf({ id, address }: MemberMessage): Promise<NodeStatus["replicas"]> {
    if (address === "") return new BasaltError("NO_ADDRESS", `The address of node ${id} is not known.`);
    try {
      return (await this.listAt(address)).replicas;
    } catch (error) {
      if (error instanceof BasaltError) return error;
      throw error;
    }
  }

  private listAt(address: string): Promise<NodeReplicas> {
    return this.client.call(address, "listReplicas", {}, LIST_TIMEOUT_MS);
  }
}
