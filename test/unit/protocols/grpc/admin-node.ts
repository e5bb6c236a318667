// A gRPC port with the services of administration. The node behind them is a fake that records what it is asked. This file is
// shared by the tests of this folder and holds no test.
import { RaftState } from "../../../../src/base/primitives/terms/raft-state";
import type { AdministeredNode } from "../../../../src/cluster/control/administration/administered-node";
import type {
  NodeReplicas,
  StatusResponse,
} from "../../../../src/cluster/control/administration/group-status";
import type { GroupAdministration } from "../../../../src/cluster/control/administration/raft-administration";
import { refused } from "../../../../src/cluster/control/administration/refusals";
import type {
  ReplicaDigest,
  ReplicaDigests,
} from "../../../../src/cluster/control/administration/replica-digests";
import type { Distribution } from "../../../../src/cluster/control/catalog/distribution";
import { ShardAdministration } from "../../../../src/cluster/control/shards/shard-administration";
import type { ShardAdministrationOptions } from "../../../../src/cluster/control/shards/shard-administration";
import type { Answer, NodeLinksOptions } from "../../../../src/cluster/peers/index";
import { adminServices } from "../../../../src/protocols/grpc/index";
import { ShardCatalog } from "../../../../src/cluster/control/index";
import { GROUP, KvNode } from "../../database/kv/kv-node";
import { startNode } from "../../cluster/peers/linked-node";
import type { LinkedNode } from "../../cluster/peers/linked-node";

export type RaftAdministration = Pick<GroupAdministration, keyof GroupAdministration>;
type Replicas = Pick<ReplicaDigests, "mark" | "digest">;

export const STATUS: StatusResponse = {
  state: RaftState.follower,
  leaderId: "2",
  leaderAddress: "host2:7379",
  term: 2 ** 40,
  commitIndex: 20,
  appliedIndex: 17,
  lastLogIndex: 21,
  lastSnapshotIndex: 5,
  fsmPending: 3,
  numPeers: 2,
  lastContactNanos: 1_500_000,
  configurationIndex: 9,
  pendingConfChange: true,
};

const UNPLACED = {
  shard: 1,
  leader: 1,
  address: "",
  isEverywhere: true,
  voters: [],
  learners: [],
  leaving: [],
  isChanging: false,
};
const NO_PLACEMENT = {
  getPlacement: () => ({ value: { factor: 0, votingNodes: [], shards: [UNPLACED] } }),
};
const ONLY_REPLICA = {
  groupId: 1,
  leader: 1,
  term: 7,
  commitIndex: 20,
  appliedIndex: 17,
  voters: [1, 2],
  learners: [],
} as const;

export class FakeAdministration implements RaftAdministration {
  /** The calls, with their arguments. */
  readonly asked: unknown[][] = [];
  change: () => Answer<number> = () => ({ value: 12 });

  status(group: number): Answer<StatusResponse> {
    this.asked.push(["status", group]);
    return { value: STATUS };
  }

  members(): ReturnType<RaftAdministration["members"]> {
    return {
      value: {
        servers: [
          { id: "1", address: "host1:7379", suffrage: "voter" },
          { id: "4", address: "host4:7379", suffrage: "learner" },
        ],
      },
    };
  }

  add = this.recorded("add");
  promote = this.recorded("promote");
  remove = this.recorded("remove");
  transfer = this.recorded("transfer");

  private recorded(name: string) {
    return async (...given: unknown[]): Promise<Answer<number>> => {
      this.asked.push([name, ...given]);
      return this.change();
    };
  }
}

export class FakeReplicas implements Replicas {
  readonly marked: unknown[][] = [];
  digests: ReplicaDigest = { digest: Buffer.from("ab12", "hex"), rows: 3 };
  /** The log has passed this index. */
  passedIndex = 0;

  mark(group: number, index: number): Answer<undefined> {
    if (index <= this.passedIndex) return { refusal: { status: "OUT_OF_RANGE", reason: "too late" } };
    this.marked.push([group, index]);
    return { value: undefined };
  }

  async digest(): Promise<Answer<ReplicaDigest>> {
    return { value: this.digests };
  }
}

/** The catalog of a node that leads group 1, unless the test ends that. */
export function distributionOf({ storage, scheduler, evaluator }: KvNode): Distribution {
  const catalog = new ShardCatalog({ storage, scheduler, evaluator, group: GROUP });
  void catalog.start();
  return {
    catalog,
    notLeading: () => refused("FAILED_PRECONDITION", "Node 2 leads the group."),
  };
}

export async function startAdminNode(
  administration: RaftAdministration,
  secret = "",
  options: Partial<NodeLinksOptions> = {},
  replicas: Replicas = new FakeReplicas(),
  distribution: Distribution = distributionOf(new KvNode()),
  listReplicas = (): NodeReplicas => ({ node: 1, replicas: [ONLY_REPLICA] }),
): Promise<LinkedNode> {
  // Its list needs only the catalog.
  const shards = new ShardAdministration({ catalog: distribution.catalog } as ShardAdministrationOptions);
  const node = { administration, replication: NO_PLACEMENT, replicas, listReplicas, distribution, shards };
  const services = adminServices({ ...node, standby: () => undefined } as unknown as AdministeredNode, {
    secret,
  });
  return startNode(1, {}, { secret, services, ...options });
}
