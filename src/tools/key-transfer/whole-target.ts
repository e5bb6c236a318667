// A node in cluster mode redirects the keys of other nodes' shards. A transfer has keys of all shards, so it asks the nodes to forward them.
// They forward one command at a time, so the bulk of the keys goes straight to the leaders.
import { ReplyError } from "../../formats/resp/index";
import type { ProgressLine } from "../terminal/index";
import type { TargetOptions } from "./key-loader";
import { RedisConnection, infoField } from "./redis-connection";
import { clusterView } from "./servers/cluster-nodes";

/** The options with which Basalt takes the keys of all shards. */
export async function wholeTarget<Options extends TargetOptions>(
  options: Options,
  progress: ProgressLine,
): Promise<Options> {
  const { address, databases } = options;
  return (await RedisConnection.open(address)).use(async (node) => {
    if (!(await isClusteredBasalt(node))) return options;
    const reply = await node.call("REPLCONF", "all-shards", 1);
    if (reply instanceof ReplyError)
      progress.say(
        `Warning: in cluster mode, the nodes forward keys only for a user who may run REPLCONF: ${reply.message}`,
      );
    const forwarding = { ...address, seesAllShards: !(reply instanceof ReplyError) };
    const nodes = await node.call("CLUSTER", "NODES");
    const leaders = typeof nodes === "string" ? clusterView(nodes, forwarding).owners : [];
    // Such a node would also accept the other databases, which its clients cannot select.
    return { ...options, address: forwarding, leaders, databases: databases.withFirstOnly() };
  });
}

export async function isClusteredBasalt(node: RedisConnection): Promise<boolean> {
  const info = await node.call("INFO", "server");
  return (
    typeof info === "string" &&
    infoField(info, "redis_mode") === "cluster" &&
    infoField(info, "basalt_version") !== undefined
  );
}
