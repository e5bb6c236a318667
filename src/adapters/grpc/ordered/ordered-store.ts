// Puts the parts of ordered keys together, for one node.
import type { ByteString, Clock, ClusterLevel, Scheduler } from "../../../base/index";
import type { GroupState, Protocol } from "../../../database/index";
import type { Operation, OperationRunner } from "../../../dispatch/index";
import { Collector } from "./collector";
import { TRANSACTION_LIFE_MS } from "./limits";
import { adoptHorizon, horizonOf } from "./moved-horizon";
import { orderedOperations } from "./operations/all-operations";
import { OrderedKeys } from "./ordered-keys";
import { ownersOf } from "./ranges";
import type { OrderedRoutes } from "./ranges";
import { checkOrderedRow } from "./row-formats";
import { SpaceReturn } from "./space-return";
import type { SpaceReturnOptions } from "./space-return";

export interface OrderedStoreOptions {
  readonly runner: OperationRunner & { register(operation: Operation<unknown, unknown>): void };
  readonly routes: () => OrderedRoutes;
  readonly ledGroups: () => readonly number[];
  readonly level: ClusterLevel;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly storage: SpaceReturnOptions["storage"];
  readonly retentionMs: number;
  /** For the collector. */
  readonly rowsPerSecond: number;
  /** Only tests change it, and then on all nodes. */
  readonly transactionLifeMs?: number | undefined;
}

const SPACE_POLL_MS = { min: 1000, max: 10_000 } as const;

export class OrderedStore implements Protocol {
  readonly groupState: Partial<GroupState> = {
    factsOf: (session, group, keys) => (keys.ordered.length === 0 ? "" : horizonOf(session, group)),
    adopt: (session, group, facts) => (facts === "" ? undefined : adoptHorizon(session, group, facts)),
  };
  readonly keys: OrderedKeys;
  readonly collector: Collector;
  private readonly spaceReturn: SpaceReturn;

  /** Registers the operations with the runner. */
  constructor(options: OrderedStoreOptions) {
    const { runner, routes, retentionMs, transactionLifeMs = TRANSACTION_LIFE_MS } = options;
    const operations = orderedOperations(routes, { retentionMs, transactionLifeMs });
    for (const operation of Object.values(operations)) runner.register(operation);
    this.keys = new OrderedKeys({ ...options, operations });
    this.collector = new Collector({ ...options, operations });
    const intervalMs = Math.min(Math.max(retentionMs / 2, SPACE_POLL_MS.min), SPACE_POLL_MS.max);
    this.spaceReturn = new SpaceReturn({ ...options, intervalMs, groups: () => ownersOf(routes()) });
  }

  isReadableRow(key: ByteString, value: ByteString): boolean {
    checkOrderedRow(key, value);
    return true;
  }

  start(): void {
    this.collector.start();
    this.spaceReturn.start();
  }

  stop(): void {
    this.collector.stop();
    this.spaceReturn.stop();
  }
}
