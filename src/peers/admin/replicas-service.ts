// The service with which an administrator lists and compares replicas. basalt-admin.proto explains it.
import type { ServiceSchema } from "../../proto/index";
import type { Answer } from "./raft-administration";
import { unaryService } from "./unary-service";
import type { PortService } from "./unary-service";

export const REPLICAS = "basalt.admin.v1.Replicas";
export const REPLICAS_SCHEMA = "basalt-admin.proto";

export interface ReplicaDigest {
  readonly digest: Uint8Array;
  readonly rows: number;
}

/** The node implements this. */
export interface Replicas {
  mark(group: number, index: number): Answer<undefined>;
  digest(group: number, index: number): Promise<Answer<ReplicaDigest>>;
}

/** One of the groups of a node, as that node sees it. */
export interface ReplicaDescription {
  readonly groupId: number;
  /** 0 if the node knows none. */
  readonly leader: number;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
}

export interface NodeReplicas {
  readonly node: number;
  readonly replicas: readonly ReplicaDescription[];
}

interface AtIndex {
  readonly groupId: number;
  readonly index: number;
}

export type ReplicasMethods = {
  readonly markReplica: { request: AtIndex; response: object };
  readonly digestReplica: { request: AtIndex; response: ReplicaDigest };
  readonly listReplicas: { request: object; response: NodeReplicas };
};

export function replicasService(
  schema: ServiceSchema,
  node: Replicas,
  list: () => NodeReplicas,
  secret: string,
): PortService {
  return unaryService<ReplicasMethods>(
    schema,
    REPLICAS,
    {
      markReplica: ({ groupId, index }) => {
        const answer = node.mark(groupId, index);
        return "value" in answer ? { value: {} } : answer;
      },
      digestReplica: ({ groupId, index }) => node.digest(groupId, index),
      listReplicas: () => ({ value: list() }),
    },
    secret,
  );
}
