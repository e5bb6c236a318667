// Holds transactions between their acknowledgement and their end. This file is shared by tests and holds no test.
import { nameOf } from "../../../../../src/database/transactions/group/records";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import type { RedisCluster } from "../redis-cluster";

/**
 * Groups besides the home stay prepared until the result is called: they are not told the outcome, and cannot ask for it. If `commit` is lost, the home
 * stays prepared, too.
 */
export function keepPrepared(cluster: RedisCluster, ...alsoLost: "commit"[]): () => void {
  const lost = new Set<string>(["finish", "outcome", ...alsoLost]);
  const homes = new Map<string, number>();
  let isKept = true;
  for (const { transactions } of cluster.nodes.values()) {
    const request = transactions.request.bind(transactions);
    transactions.request = (node, group, message, done): void => {
      const isEarly = message.kind === "commit" && homes.get(nameOf(message.attempt)) !== group;
      if (message.kind === "prepare") homes.set(nameOf(message.attempt), message.participants[0]!);
      if (!isKept || !(isEarly || lost.has(message.kind))) request(node, group, message, done);
    };
  }
  return () => {
    isKept = false;
    cluster.pass(8 * ELECTION_MS);
  };
}
