// The groups on which a command of `basalt raft` acts: all of the cluster, or the one that --group names.
import { BasaltError } from "../base/index";
import type { AdminClient, MemberMessage, NodeReplicas } from "../peers/index";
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
  ) {}

  group(id: number): RaftGroupClient {
    return new RaftGroupClient(this.client, this.address, id);
  }

  /** Changes of the members go to group 1. All others follow. */
  get membership(): RaftGroupClient {
    return this.group(this.named ?? FIRST_GROUP);
  }

  async groups(): Promise<readonly RaftGroupClient[]> {
    if (this.named !== undefined) return [this.group(this.named)];
    const { replicas } = await this.listAt(this.address);
    return replicas.map(({ groupId }) => this.group(groupId));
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
