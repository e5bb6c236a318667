// The errors of commands whose keys lie in several groups. Each text stands here as clients see it.
import { slotOfString } from "../../../../../src/base/primitives/index";
import type { TransactionAnswer, TransactionRequest } from "../../../../../src/database/transactions/index";
import { ReplyError } from "../../../../../src/formats/resp/index";
import { newShardedCluster } from "../redis-cluster";

/** A key of group 1, 2 or 3. */
function keyOf(group: number): string {
  for (let i = 0; ; i++) if (slotOfString(`key${i}`) % 3 === group - 1) return `key${i}`;
}

const [A, B] = [keyOf(1), keyOf(2)];

test("DEBUG DIGEST cannot be part of a transaction", () => {
  const client = newShardedCluster().connect(1);
  client.call("SET", A, 1);
  client.call("MULTI");
  client.call("DEL", A);
  client.call("DEBUG", "DIGEST");
  expect(client.call("EXEC")).toEqual([
    1,
    new ReplyError(
      "ERR This command reads all keys. In a cluster of several shards, it cannot be part of a transaction",
    ),
  ]);
});

test("an invalid command gets its own error, although it names no keys", () => {
  const client = newShardedCluster().connect(1);
  expect(client.call("SINTERCARD", 0, A)).toBe("ERR numkeys should be greater than 0");
  expect(client.call("XREAD", "FOO", "STREAMS", A, 0)).toBe("ERR syntax error");
});

test("only DEBUG cannot look at keys of several groups", () => {
  const client = newShardedCluster().connect(1);
  expect(client.call("DEBUG", "DIGEST-VALUE", A, B)).toBe(
    "ERR The keys of this command belong to several shards of the cluster. Send a command for each key",
  );
});

test("in cluster mode, a script may use the keys of one group", () => {
  const client = newShardedCluster({ settings: { clusterMode: true } }).connect(1);
  expect(client.call("EVAL", "return redis.pcall('get', ARGV[1]).err", 1, A, B)).toBe(
    "ERR Script attempted to access a non local key in a cluster node",
  );
});

test("a transaction over several groups cannot read more than 64 MiB", () => {
  const client = newShardedCluster().connect(1);
  const value = 65 * 1024 * 1024;
  client.call("SET", A, "x".repeat(value));
  client.call("MULTI");
  client.call("BITCOUNT", A);
  client.call("DEL", B);
  expect(client.call("EXEC")).toBe(
    "ERR The keys of this command belong to several shards of the cluster, and their values exceed a limit for such commands (64 MiB for one, 256 MiB for all clients of a node). Nothing was changed",
  );
  expect(client.call("STRLEN", A)).toBe(value);
});

test("the outcome is unknown if a group has prepared, and its answer is lost for good", () => {
  const cluster = newShardedCluster();
  for (const { transactions } of cluster.nodes.values()) {
    const serve = transactions.serve.bind(transactions);
    transactions.serve = (
      group: number,
      request: TransactionRequest,
      done: (answer: TransactionAnswer) => void,
    ) =>
      serve(group, request, (answer) =>
        done(
          request.kind === "outcome"
            ? { kind: "outcome", outcome: "unknown" }
            : request.kind === "prepare"
              ? { kind: "unanswered" }
              : answer,
        ),
      );
  }
  expect(cluster.connect(3).call("MSET", A, 1, B, 2)).toBe(
    "UNKNOWN outcome unknown: the keys belong to several shards of the cluster, and one of them has lost its leader. The command may or may not take effect, so check the data before you send it again",
  );
});
