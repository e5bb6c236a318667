// The service that adds, removes and lists the groups over which the keys are spread. basalt-admin.proto explains it.
import type { ServiceSchema } from "../../proto/index";
import type { Answer } from "./raft-administration";
import { unaryService } from "./unary-service";
import type { PortService } from "./unary-service";

export const SHARDS = "basalt.admin.v1.Shards";

export interface ShardMessage {
  readonly groupId: number;
  readonly slots: number;
  /** The slots that the ring gives to the group. */
  readonly fairSlots: number;
  readonly routes: number;
}

export interface ShardList {
  readonly catalogVersion: number;
  readonly shards: readonly ShardMessage[];
}

/** The node implements this. */
export interface Shards {
  /** Answers when the new group has its slots. */
  add(): Promise<Answer<ShardMessage>>;
  remove(group: number): Promise<Answer<undefined>>;
  list(): ShardList;
}

export type ShardsMethods = {
  readonly addShard: { request: object; response: ShardMessage };
  readonly removeShard: { request: { readonly groupId: number }; response: object };
  readonly listShards: { request: object; response: ShardList };
};

export function shardsService(schema: ServiceSchema, node: Shards, secret: string): PortService {
  return unaryService<ShardsMethods>(
    schema,
    SHARDS,
    {
      addShard: () => node.add(),
      async removeShard({ groupId }) {
        const answer = await node.remove(groupId);
        return "value" in answer ? { value: {} } : answer;
      },
      listShards: () => ({ value: node.list() }),
    },
    secret,
  );
}
