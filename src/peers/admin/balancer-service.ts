// The service that shows nodes and health, and steers the balancer. balancer.proto explains it.
import type { ServiceSchema } from "../../proto/index";
import { unaryService } from "./unary-service";
import type { Handlers, PortService } from "./unary-service";

export const BALANCER_SCHEMA = "balancer.proto";
export const BALANCER = "basalt.balancer.v1.Balancer";

export interface NodeMessage {
  readonly node: number;
  readonly address: string;
  readonly zone: string;
  readonly state: "up" | "silent" | "lost";
  readonly silentMs: number;
  readonly drain: "" | "draining" | "drained";
  readonly diskBytes: number;
  readonly freeBytes: number;
  readonly isShort: boolean;
  readonly busyPercent: number;
  readonly replicas: number;
  readonly leaders: number;
  readonly dataBytes: number;
}

export interface NodeList {
  readonly copies: number;
  readonly nodes: readonly NodeMessage[];
}

export interface HealthList {
  readonly shards: readonly {
    readonly shard: number;
    readonly health: "healthy" | "degraded" | "unhealthy";
    readonly reason: string;
    readonly leader: number;
    readonly replicas: readonly number[];
    readonly bytes: number;
    readonly rowsPerSecond: number;
  }[];
  readonly failovers: readonly Readonly<
    Record<"atMs" | "shard" | "term" | "from" | "to" | "leaderlessMs", number>
  >[];
  readonly problems: readonly {
    readonly state: "degraded" | "unhealthy";
    readonly text: string;
    readonly nextStep: string;
  }[];
}

export interface BalancerStatus {
  readonly isOn: boolean;
  readonly node: number;
  readonly hasJob: boolean;
  readonly changingShards: readonly number[];
  readonly obstacles: readonly { readonly reason: string; readonly shards: readonly number[] }[];
  readonly latestSteps: readonly { readonly atMs: number; readonly text: string }[];
}

export type BalancerMethods = {
  readonly listNodes: { request: object; response: NodeList };
  readonly getHealth: { request: object; response: HealthList };
  readonly drainNode: { request: { readonly node: number; readonly undo: boolean }; response: NodeList };
  readonly getBalancer: { request: object; response: BalancerStatus };
  readonly setBalancer: { request: { readonly isOn: boolean }; response: BalancerStatus };
};

/** The node implements this. */
export type BalancerCalls = Handlers<BalancerMethods>;

export function balancerService(schema: ServiceSchema, node: BalancerCalls, secret: string): PortService {
  const handlers: BalancerCalls = {
    listNodes: (request) => node.listNodes(request),
    getHealth: (request) => node.getHealth(request),
    drainNode: (request) => node.drainNode(request),
    getBalancer: (request) => node.getBalancer(request),
    setBalancer: (request) => node.setBalancer(request),
  };
  return unaryService<BalancerMethods>(schema, BALANCER, handlers, secret);
}
