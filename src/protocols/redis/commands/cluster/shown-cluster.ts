// How much of the cluster a client is shown. Outside cluster mode, every node answers for the whole database, which misleads two kinds of libraries:
//
// - Some take any answer to CLUSTER SLOTS or NODES for a Redis Cluster, and then refuse commands with keys of several slots.
// - Cluster clients send SCAN, KEYS and DBSIZE to every master and join the replies. With three masters, they would see each key three times.
import type { ByteString } from "../../../../base/primitives/index";
import type { ClusterView, LiveSettings } from "../../../../database/facade/index";

/** Go's clients may rely on being cluster clients in a cluster that has begun below this level. */
const NEW_FROM_LEVEL = 6;

/** `leaders`: the leader of each shard is a master. `oneMaster`: the leader of shard 1 has all slots. */
export type ShownCluster = "leaders" | "oneMaster" | "none";

interface Asking {
  readonly connection: { readonly libraryName: ByteString; readonly name: ByteString };
  readonly server: {
    readonly settings: Pick<LiveSettings, "clusterMode" | "standaloneClients">;
    readonly topology: { readonly view: Pick<ClusterView, "firstLevel"> };
  };
}

const DOTNET_LIBRARIES = ["SE.Redis*", "NRedisStack"];
/** With several addresses, these fail unless they are shown a cluster. An application of an upgraded cluster may have such a list. */
const GO_LIBRARIES = ["rueidis", "valkey"];

/** Versions from before CLIENT SETINFO give their connections names such as "HOST(SE.Redis-v2.6.66)" and "lettuce#ClusterTopologyRefresh". */
const LIBRARY_IN_NAME = /\((SE\.Redis)-v|^(lettuce)#/;

/** A tool such as redis-cli names no library, and sees the true leaders. */
export function clusterShownTo({ connection, server: { settings, topology } }: Asking): ShownCluster {
  if (settings.clusterMode) return "leaders";
  // A framework adds its own name in parentheses.
  const library =
    connection.libraryName.replace(/\(.*/, "") || LIBRARY_IN_NAME.exec(connection.name)?.slice(1).join("");
  if (library === undefined) return "leaders";
  const isMeant = (name: string): boolean =>
    name.endsWith("*") ? library.startsWith(name.slice(0, -1)) : library === name;
  const isNew = (): boolean => (topology.view.firstLevel ?? Infinity) >= NEW_FROM_LEVEL;
  const isStandalone =
    settings.standaloneClients?.some(isMeant) ??
    (DOTNET_LIBRARIES.some(isMeant) || (GO_LIBRARIES.some(isMeant) && isNew()));
  return isStandalone ? "none" : "oneMaster";
}
