// Connects a standby to its node. The server and the simulator use this.
import { assert } from "../../base/primitives/index";
import type { Node } from "../assembly/index";
import { Standby } from "./standby";
import type { StandbyOptions } from "./standby";
import { STANDBY_LIMITS } from "./standby-limits";

export type StandbyOwner = Pick<StandbyOptions, "files" | "delayMs" | "rebuild" | "restart">;

/** Call this after the node's `start`, and start the standby before clients can connect. */
export function standbyOf(node: Node, owner: StandbyOwner, limits = STANDBY_LIMITS): Standby {
  const { shards, database, monitor } = node;
  const { clock, scheduler, random, logger, disk, standby: state } = node.options;
  assert(state !== undefined, "the node was assembled as a standby");
  const standby = new Standby({
    ...owner,
    clock,
    scheduler,
    random,
    logger,
    state,
    readOnly: shards.placement.readOnly,
    limits,
    storage: disk.storage,
    level: disk.level,
    catalog: shards.catalog,
    replicas: shards.groups.all,
    refresh: () => database.refresh(),
    isDiskShort: () => monitor?.isShort === true,
    failed: (error) => node.fail(error),
  });
  node.standby = standby;
  return standby;
}
