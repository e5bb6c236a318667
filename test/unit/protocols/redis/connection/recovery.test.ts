// A node loses its leadership while replies to its own clients wait for their commit. The clients see a pause and no error, and each
// command takes effect once.
import { ERR_NOT_PROPOSED, ERR_UNKNOWN_OUTCOME } from "../../../../../src/protocols/redis/dispatch-errors";
import { slotOfString } from "../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import { RedisCluster, newShardedCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

type Words = (string | number)[];

function ledBy1(): { cluster: RedisCluster; client: ClusterClient } {
  const cluster = new RedisCluster();
  cluster.lead(1);
  return { cluster, client: cluster.connect(1) };
}

/** Node 1 is cut off while `send` runs. If its entries `survive`, they have reached the others, but it does not learn that. */
function losingLeadership(
  cluster: RedisCluster,
  entries: string,
  send: () => void,
  meanwhile?: () => void,
): void {
  if (entries === "survive") cluster.hosts.cut(2, 1).cut(3, 1);
  else cluster.hosts.isolate(1);
  send();
  cluster.settle();
  cluster.hosts.isolate(1);
  cluster.pass(4 * ELECTION_MS);
  meanwhile?.();
  cluster.hosts.heal();
  cluster.pass(4 * ELECTION_MS);
}

describe.each(["survive", "are replaced"])("if the entries of a deposed leader %s", (entries) => {
  function replies(...commands: Words[]): [Reply[], ClusterClient] {
    const { cluster, client } = ledBy1();
    const send = (): void => client.sendAll(...commands);
    losingLeadership(cluster, entries, send, () => expect(client.taken()).toEqual([]));
    return [client.taken(), client];
  }

  test("a pipeline runs once, and local commands keep their places", () => {
    const [got, client] = replies(
      ["INCR", "n"],
      ["PING"],
      ["GET", "n"],
      ["SELECT", 2],
      ["INCRBY", "n", 5],
      ["ECHO", "e"],
    );
    expect(got).toEqual([1, "PONG", "1", "OK", 5, "e"]);
    expect([client.call("GET", "n"), client.call("SELECT", 0), client.call("GET", "n")]).toEqual([
      "5",
      "OK",
      "1",
    ]);
  });

  test("transactions and scripts run once", () => {
    const script = ["EVAL", "return redis.call('INCR', KEYS[1])", 1, "n"];
    const [got, client] = replies(script, ["MULTI"], ["INCR", "n"], ["INCR", "n"], ["EXEC"], script);
    expect([got, client.call("GET", "n")]).toEqual([[1, "OK", "QUEUED", "QUEUED", [2, 3], 4], "4"]);
  });

  test("suppressed replies stay suppressed", () => {
    const [got] = replies(["INCR", "n"], ["CLIENT", "REPLY", "SKIP"], ["INCR", "n"], ["INCR", "n"]);
    expect(got).toEqual([1, 3]);
  });

  test("a later command does not overtake", () => {
    const { cluster, client } = ledBy1();
    losingLeadership(
      cluster,
      entries,
      () => client.send("APPEND", "k", "a"),
      () => client.send("APPEND", "k", "b"),
    );
    expect([client.taken(), client.call("GET", "k")]).toEqual([[1, 2], "ab"]);
  });

  test("a message behind a write is published once", () => {
    const { cluster, client } = ledBy1();
    const subscribers = [1, 3].map((id) => cluster.connect(id));
    for (const subscriber of subscribers) subscriber.call("SUBSCRIBE", "news");
    losingLeadership(cluster, entries, () => client.sendAll(["INCR", "n"], ["PUBLISH", "news", "x"]));
    expect(client.taken()).toEqual([1, 2]);
    for (const subscriber of subscribers) expect(subscriber.taken()).toEqual([["message", "news", "x"]]);
  });

  test("a new user exists on every node", () => {
    const { cluster, client } = ledBy1();
    losingLeadership(cluster, entries, () => client.send("ACL", "SETUSER", "ada"));
    expect(client.taken()).toEqual(["OK"]);
    expect([1, 2, 3].map((id) => cluster.node(id).server.access.users.get("ada")?.name)).toEqual([
      "ada",
      "ada",
      "ada",
    ]);
  });

  test("an EXEC with watched keys either stands or answers nil", () => {
    const { cluster, client } = ledBy1();
    client.call("WATCH", "n");
    losingLeadership(cluster, entries, () => client.sendAll(["MULTI"], ["INCR", "n"], ["EXEC"]));
    expect([client.taken()[2], client.call("GET", "n")]).toEqual(
      entries === "survive" ? [[1], "1"] : [null, null],
    );
  });
});

test("a command that runs again gets its new reply", () => {
  const { cluster, client } = ledBy1();
  const send = (): void => client.sendAll(["INCR", "n"], ["GET", "other"]);
  losingLeadership(cluster, "are replaced", send, () =>
    cluster.connect(2).call("MSET", "n", 99, "other", "new"),
  );
  expect(client.taken()).toEqual([100, "new"]);
});

test("a wait that has timed out runs again, too, if it follows a lost write", () => {
  const { cluster, client } = ledBy1();
  const send = (): void => client.sendAll(["INCR", "n"], ["BLPOP", "l", 0.01]);
  losingLeadership(cluster, "are replaced", send, () => {
    const other = cluster.connect(2);
    other.call("RPUSH", "l", "a");
    other.call("SET", "n", 99);
  });
  expect(client.taken()).toEqual([100, ["l", "a"]]);
});

describe("a blocking command whose element has gone to another client", () => {
  function robbed(): { cluster: RedisCluster; client: ClusterClient } {
    const { cluster, client } = ledBy1();
    client.call("RPUSH", "l", "a");
    const send = (): void => client.sendAll(["INCR", "n"], ["BLPOP", "l", 0]);
    losingLeadership(cluster, "are replaced", send, () =>
      expect(cluster.connect(2).call("LPOP", "l")).toBe("a"),
    );
    expect(client.taken()).toEqual([1]);
    return { cluster, client };
  }

  test("waits for the next one, and holds no earlier reply back", () => {
    const { cluster, client } = robbed();
    cluster.connect(2).call("RPUSH", "l", "b");
    cluster.pass(200);
    expect(client.taken()).toEqual([["l", "b"]]);
  });

  test("takes nothing after its client has left", () => {
    const { cluster, client } = robbed();
    client.endInput();
    client.close();
    cluster.pass(200);
    cluster.connect(2).call("RPUSH", "l", "b");
    cluster.pass(200);
    expect(cluster.connect(2).call("LLEN", "l")).toBe(1);
  });
});

test("of a pipeline over two lost groups, each command runs once", () => {
  const cluster = newShardedCluster();
  cluster.node(2).host.groups[1]!.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  const [a, b] = [0, 1].map((rest) =>
    ["a", "b", "c", "d", "e", "f"].find((key) => slotOfString(key) % 3 === rest)!,
  );
  const client = cluster.connect(1);
  losingLeadership(cluster, "are replaced", () =>
    client.sendAll(...[a!, b!, a!, b!].map((key) => ["INCR", key])),
  );
  expect(client.taken()).toEqual([1, 1, 2, 2]);
});

test("a forwarded write keeps its reply when a command of another group before it is refused", () => {
  const cluster = newShardedCluster();
  const [a, b] = [0, 1].map((rest) =>
    ["a", "b", "c", "d", "e", "f"].find((key) => slotOfString(key) % 3 === rest)!,
  );
  const client = cluster.connect(1);
  losingLeadership(cluster, "are replaced", () => {
    // An EXEC that selects a database cannot run again.
    client.sendAll(["MULTI"], ["SELECT", 0], ["SET", a!, 1], ["EXEC"]);
    client.send("INCR", b!);
    client.send("EXISTS", a!);
  });
  expect(client.taken().slice(3, 5)).toEqual([ERR_NOT_PROPOSED, 1]);
});

test("a node that stays cut off answers UNKNOWN after ten seconds", () => {
  const { cluster, client } = ledBy1();
  cluster.hosts.isolate(1);
  client.send("INCR", "n");
  cluster.pass(10_000);
  expect(client.taken()).toEqual([]);
  cluster.pass(4 * ELECTION_MS);
  expect(client.taken()).toEqual([ERR_UNKNOWN_OUTCOME]);
});

test("an EXEC that changes its client is not repeated, and ends the connection", () => {
  const { cluster, client } = ledBy1();
  losingLeadership(cluster, "are replaced", () =>
    client.sendAll(["MULTI"], ["SELECT", 1], ["INCR", "n"], ["EXEC"]),
  );
  expect([client.taken().at(-1), client.hasEnded]).toEqual([ERR_NOT_PROPOSED, true]);
});
