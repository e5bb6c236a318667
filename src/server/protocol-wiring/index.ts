// The door of server/protocol-wiring/: the list of all protocols.
import type { NodeWith } from "../assembly/index";
import { orderedProtocol } from "./ordered";
import { redisProtocol } from "./redis";
import type { RedisProcess } from "./redis";
import { tablesProtocol } from "./tables";
import type { ReadArchivedItems } from "./tables";

export type { ReadArchivedItems };

/** A server has all of them, whichever ports it opens: it may lead a shard for the clients of other nodes. */
export function allProtocols(redis: RedisProcess, readArchivedItems?: ReadArchivedItems) {
  return { redis: redisProtocol(redis), ordered: orderedProtocol, tables: tablesProtocol(readArchivedItems) };
}

export type FullNode = NodeWith<ReturnType<typeof allProtocols>>;
