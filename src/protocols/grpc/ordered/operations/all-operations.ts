// The operations on ordered keys. Every node registers them, also if its port is closed, because it may lead a group.
import type { Lifetimes } from "../limits";
import type { OrderedRoutes } from "../ranges";
import { commitOperation, preWriteOperation, rollbackOperation } from "./client-transactions";
import { CLOCK, NEW_TIMESTAMP } from "./clocks";
import { deleteGarbageOperation, findGarbageOperation } from "./garbage";
import { scanPageOperation } from "./scan-page";
import { DELETE, LATEST_COMMIT, PUT, getOperation } from "./single-keys";

export type OrderedOperations = ReturnType<typeof orderedOperations>;

export function orderedOperations(routes: () => OrderedRoutes, lifetimes: Lifetimes) {
  return {
    put: PUT,
    delete: DELETE,
    get: getOperation(lifetimes),
    latestCommit: LATEST_COMMIT,
    scanPage: scanPageOperation(routes, lifetimes),
    clock: CLOCK,
    newTimestamp: NEW_TIMESTAMP,
    preWrite: preWriteOperation("write", lifetimes),
    preDelete: preWriteOperation("remove", lifetimes),
    commit: commitOperation(lifetimes),
    rollback: rollbackOperation(lifetimes),
    findGarbage: findGarbageOperation(lifetimes),
    deleteGarbage: deleteGarbageOperation(lifetimes),
  } as const;
}
