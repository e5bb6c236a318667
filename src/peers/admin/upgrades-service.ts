// The service that shows and raises the level of the cluster. basalt-admin.proto explains it.
import type { ServiceSchema } from "../../proto/index";
import type { Answer } from "./raft-administration";
import { unaryService } from "./unary-service";
import type { PortService } from "./unary-service";

export const UPGRADES = "basalt.admin.v1.Upgrades";

export interface LevelStatus {
  readonly level: number;
  /** `highestLevel` is the highest that the node's release can run; 0 if the node is not connected. */
  readonly nodes: readonly { readonly node: number; readonly highestLevel: number }[];
}

/** The node implements this. */
export interface Upgrades {
  status(): LevelStatus;
  /** Answers when the cluster has the highest level of this node's release. */
  finish(): Promise<Answer<LevelStatus>>;
}

export type UpgradesMethods = {
  readonly getLevel: { request: object; response: LevelStatus };
  readonly finishUpgrade: { request: object; response: LevelStatus };
};

export function upgradesService(schema: ServiceSchema, node: Upgrades, secret: string): PortService {
  return unaryService<UpgradesMethods>(
    schema,
    UPGRADES,
    { getLevel: () => ({ value: node.status() }), finishUpgrade: () => node.finish() },
    secret,
  );
}
