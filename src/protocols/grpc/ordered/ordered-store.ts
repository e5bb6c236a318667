// Puts the parts of ordered keys together, for one node.
import type { ByteString } from "../../../base/primitives/index";
import type { GroupState, Protocol } from "../../../database/facade/index";
import type { Operation, OperationRunner } from "../../../database/dispatch/index";
import { notReady } from "../../../database/kv/index";
import type { NotReady, GroupSession } from "../../../database/kv/index";
import { Collector } from "./collector";
import type { CollectorOptions } from "./collector";
import { TRANSACTION_LIFE_MS } from "./limits";
import { orderedOperations } from "./operations/all-operations";
import { OrderedKeys } from "./ordered-keys";
import type { OrderedKeysOptions } from "./ordered-keys";
import { ownersOf } from "./ranges";
import { HORIZON, checkOrderedRow, horizonKey } from "./row-formats";
import { SpaceReturn } from "./space-return";
import type { SpaceReturnOptions } from "./space-return";

export interface OrderedStoreOptions extends Omit<CollectorOptions & OrderedKeysOptions, "operations"> {
  readonly runner: OperationRunner & { register(operation: Operation<unknown, unknown>): void };
  readonly storage: SpaceReturnOptions["storage"];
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

// Keys that move take the horizon of their group along. Otherwise their new owner would answer a read at a time whose versions are deleted.

/** The time of the group's horizon. Empty if it has none. */
function horizonOf(session: GroupSession, group: number): ByteString | NotReady {
  const row = session.get(horizonKey(group));
  if (row === notReady) return notReady;
  return row === null ? "" : HORIZON.decode(row).time;
}

function adoptHorizon(session: GroupSession, group: number, time: ByteString): void | NotReady {
  const key = horizonKey(group);
  const row = session.get(key);
  if (row === notReady) return notReady;
  const before = row === null ? undefined : HORIZON.decode(row);
  if (before !== undefined && before.time >= time) return;
  if (session.beforeRowChange(key) === notReady) return notReady;
  session.put(key, HORIZON.encode({ time, collectedBytes: before?.collectedBytes ?? 0 }));
}
