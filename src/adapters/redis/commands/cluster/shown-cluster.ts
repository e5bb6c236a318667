// How much of the cluster a client is shown. Outside cluster mode, every node answers for the whole database, which misleads two kinds of libraries:
//
// - Some take any answer to CLUSTER SLOTS or NODES for a Redis Cluster, and then refuse commands with keys of several slots.
// - Cluster clients send SCAN, KEYS and DBSIZE to every master and join the replies. With three masters, they would see each key three times.
import type { ByteString } from "../../../../base/index";
import type { LiveSettings } from "../../../../database/index";

/** `leaders`: the leader of each shard is a master. `oneMaster`: the leader of shard 1 has all slots. */
export type ShownCluster = "leaders" | "oneMaster" | "none";

interface Asking {
  readonly connection: { readonly libraryName: ByteString; readonly name: ByteString };
  readonly server: { readonly settings: Pick<LiveSettings, "clusterMode" | "standaloneClients"> };
}

/** Versions from before CLIENT SETINFO give their connections names such as "HOST(SE.Redis-v2.6.66)" and "lettuce#ClusterTopologyRefresh". */
const LIBRARY_IN_NAME = /\((SE\.Redis)-v|^(lettuce)#/;

/** A tool such as redis-cli names no library, and sees the true leaders. */
export function clusterShownTo({ connection, server: { settings } }: Asking): ShownCluster {
  if (settings.clusterMode) return "leaders";
  // A framework adds its own name in parentheses.
  const library =
    connection.libraryName.replace(/\(.*/, "") || LIBRARY_IN_NAME.exec(connection.name)?.slice(1).join("");
  if (library === undefined) return "leaders";
  const isMeant = (name: string): boolean =>
    name.endsWith("*") ? library.startsWith(name.slice(0, -1)) : library === name;
  return settings.standaloneClients.some(isMeant) ? "none" : "oneMaster";
}
