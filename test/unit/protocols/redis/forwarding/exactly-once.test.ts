// While a majority lives, a client of a living node sees a pause and no error, and each of its commands runs once. These tests lose
// requests, answers and leaders of forwarded commands. connection/recovery.test.ts loses the leadership of the client's own node.
import { ERR_LEADER_LOST, ERR_NOT_PROPOSED } from "../../../../../src/protocols/redis/dispatch-errors";
import { slotOfString } from "../../../../../src/base/primitives/index";
import { RECEIPT_RANGE } from "../../../../../src/database/dispatch/receipts/receipt-rows";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import type { Intercepted } from "../in-process-forwarding";
import { RedisCluster, moveSlot, newShardedCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

const INCR = "return redis.call('INCR', KEYS[1])";

function ledBy1(way?: (typeof WAYS)[number]): { cluster: RedisCluster; client: ClusterClient } {
  const cluster = new RedisCluster();
  cluster.lead(1);
  return { cluster, client: way === "a stand-in" ? cluster.connect(2).withStandIn() : cluster.connect(2) };
}

/** Keeps back the messages of this direction until the result is called, which returns them. Inquiries pass. */
function holding(cluster: RedisCluster, direction: "requests" | "answers"): () => Intercepted[] {
  const held: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => {
    const isHeld =
      (message.answer === undefined) === (direction === "requests") && message.request.isInquiry !== true;
    if (isHeld) held.push(message);
    else message.pass();
  };
  return () => {
    cluster.forwarding.intercept = undefined;
    expect(held).not.toEqual([]);
    return held;
  };
}

/** The commands of `send` run and are committed, but their answers are lost. `meanwhile` comes before the client's node notices. */
function withLostAnswers(
  cluster: RedisCluster,
  client: ClusterClient,
  send: () => void,
  meanwhile?: () => void,
): Reply[] {
  const held = holding(cluster, "answers");
  send();
  cluster.pass(200);
  const answers = held();
  meanwhile?.();
  for (const answer of answers) answer.lose();
  cluster.pass(4 * ELECTION_MS);
  return client.taken();
}

function receiptRows(cluster: RedisCluster): number {
  const page = cluster
    .node(3)
    .host.storage.scan(1, { ...RECEIPT_RANGE, maxRows: 1000, maxBytes: 1 << 30 }, "anywhere");
  return typeof page === "symbol" ? NaN : page.keys.length;
}

function keyIn(group: number): string {
  for (let i = 0; ; i++) if (slotOfString(`k${i}`) % 3 === group - 1) return `k${i}`;
}

const FAILURES: [string, (cluster: RedisCluster) => void][] = [
  ["the leader stays", () => undefined],
  ["the leader is cut off", (cluster) => cluster.hosts.isolate(1)],
  ["a third node takes over", (cluster) => void cluster.lead(3)],
  ["the client's node takes over", (cluster) => void cluster.lead(2)],
];

const WAYS = ["the shared request", "a stand-in"] as const;
const CASES = FAILURES.flatMap(([name, fail]) => WAYS.map((way) => [way, name, fail] as const));

describe.each(CASES)("if answers of %s are lost and %s", (way, _name, fail) => {
  function replies(...requests: (string | number)[][][]): [Reply[], ClusterClient] {
    const { cluster, client } = ledBy1(way);
    // The first call of a script needs a stand-in.
    cluster.connect(1).call("EVAL", INCR, 1, "other");
    const send = (): void => requests.forEach((commands) => client.sendAll(...commands));
    return [withLostAnswers(cluster, client, send, () => fail(cluster)), client];
  }

  test("each write of a pipeline runs once", () => {
    const incr = ["INCR", "n"];
    const [got, client] = replies([incr, incr], [incr], [["GET", "n"]]);
    expect([got, client.call("GET", "n")]).toEqual([[1, 2, 3, "3"], "3"]);
  });

  test("commands without effects do not run again behind a later write", () => {
    const [got, client] = replies(
      [["DEL", "k"]],
      [
        ["GET", "k"],
        ["SET", "k", 1],
      ],
    );
    expect([got, client.call("GET", "k")]).toEqual([[0, null, "OK"], "1"]);
  });

  test("neither do those of the same request, and reads after its last write run again", () => {
    const [got] = replies([
      ["DEL", "k"],
      ["GET", "k"],
      ["SET", "k", 1],
      ["GET", "k"],
      ["INCR", "k"],
      ["GET", "k"],
    ]);
    expect(got).toEqual([0, null, "OK", "1", 2, "2"]);
  });

  test("an EXEC runs once", () => {
    const [got, client] = replies([["MULTI"], ["INCR", "n"], ["EVAL", INCR, 1, "n"], ["EXEC"]]);
    expect([got.at(-1), client.call("GET", "n")]).toEqual([[1, 2], "2"]);
  });

  test("a script runs once", () => {
    const [got, client] = replies([["EVAL", INCR, 1, "n"]]);
    expect([got, client.call("GET", "n")]).toEqual([[1], "1"]);
  });

  test("a committed EXEC keeps its reply and its database, although its WATCH is gone", () => {
    const { cluster, client } = ledBy1();
    client.call("WATCH", "n");
    const send = (): void => client.sendAll(["MULTI"], ["SELECT", 4], ["INCR", "n"], ["EXEC"]);
    expect(withLostAnswers(cluster, client, send, () => fail(cluster)).at(-1)).toEqual(["OK", 1]);
    expect(client.call("GET", "n")).toBe("1");
  });

  test("a blocking command gets the element that it has taken", () => {
    const { cluster, client } = ledBy1();
    client.send("BLPOP", "l", 0);
    cluster.pass(200);
    const held: Intercepted[] = [];
    cluster.forwarding.intercept = (message) =>
      message.answer !== undefined && message.request.ticket !== undefined
        ? held.push(message)
        : message.pass();
    cluster.connect(1).call("RPUSH", "l", "a", "b");
    cluster.pass(200);
    cluster.forwarding.intercept = undefined;
    fail(cluster);
    expect(held.map((message) => message.lose())).toHaveLength(1);
    cluster.pass(4 * ELECTION_MS);
    expect([client.taken(), client.call("LRANGE", "l", 0, -1)]).toEqual([[["l", "a"]], ["b"]]);
  });

  test("a script that only publishes does so once", () => {
    const { cluster, client } = ledBy1(way);
    const script = "return redis.call('PUBLISH', 'news', 'x')";
    cluster.connect(1).call("EVAL", script, 0);
    const subscriber = cluster.connect(3);
    subscriber.call("SUBSCRIBE", "news");
    const send = (): void => client.send("EVAL", script, 0);
    expect(withLostAnswers(cluster, client, send, () => fail(cluster))).toEqual([1]);
    expect(subscriber.taken()).toEqual([["message", "news", "x"]]);
  });

  test("a request that arrives after its inquiry does not run", () => {
    const { cluster, client } = ledBy1(way);
    const held = holding(cluster, "requests");
    client.send("INCR", "n");
    cluster.settle();
    const [late] = held();
    fail(cluster);
    late!.lose();
    cluster.pass(4 * ELECTION_MS);
    expect(client.taken()).toEqual([1]);
    // Nothing but the ticket refuses it: its client has left, and its node leads again.
    client.close();
    cluster.hosts.heal();
    cluster.pass(2 * ELECTION_MS);
    if (!cluster.node(1).evaluator.available) cluster.lead(1);
    late!.pass();
    cluster.pass(ELECTION_MS);
    expect(cluster.connect(3).call("GET", "n")).toBe("1");
  });
});

test("a write whose batch is lost with a silent leader runs again, without a broken connection", () => {
  const { cluster, client } = ledBy1();
  cluster.hosts.isolate(1);
  const held = holding(cluster, "answers");
  client.sendAll(["INCR", "n"], ["INCR", "n"]);
  cluster.settle();
  const hold = cluster.forwarding.intercept!;
  cluster.forwarding.intercept = (message) =>
    message.request.ticket?.id === 1 ? hold(message) : message.pass();
  cluster.pass(4 * ELECTION_MS);
  held();
  expect(client.taken()).toEqual([1, 2]);
  expect(cluster.node(2).forwarder.statistics).toMatchObject({ recovered: 1, unknown: 0 });
});

test("a blocked client turns to the next leader although the last one stays silent", () => {
  const { cluster, client } = ledBy1();
  cluster.node(2).server.database.start();
  client.send("BLPOP", "l", 0);
  cluster.pass(200);
  let isHeld = false;
  cluster.forwarding.intercept = ({ answer, request, pass }) => {
    if (!isHeld && answer !== undefined && request.command.includes("AWAIT")) isHeld = true;
    else pass();
  };
  cluster.hosts.isolate(1);
  cluster.pass(4 * ELECTION_MS);
  expect([isHeld, cluster.connect(3).call("RPUSH", "l", "a")]).toEqual([true, 1]);
  cluster.pass(200);
  expect(client.taken()).toEqual([["l", "a"]]);
});

describe("if the answer is lost that an XREADGROUP has created its consumer and must wait", () => {
  const SERVED = [[["s", [["1-0", ["f", "v"]]]]]];

  function reading(): { cluster: RedisCluster; client: ClusterClient; answers: Intercepted[] } {
    const { cluster, client } = ledBy1("a stand-in");
    cluster.connect(1).call("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM");
    const held = holding(cluster, "answers");
    client.send("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "s", ">");
    cluster.pass(200);
    return { cluster, client, answers: held() };
  }

  function served(cluster: RedisCluster, client: ClusterClient): Reply[] {
    cluster.pass(4 * ELECTION_MS);
    cluster.connect(3).call("XADD", "s", "1-0", "f", "v");
    cluster.pass(200);
    return client.taken();
  }

  test("it outlasts ten seconds without a leader, and is not said not to have run", () => {
    const { cluster, client, answers } = reading();
    cluster.forwarding.intercept = ({ answer, pass, request }) => {
      pass();
      if (answer === undefined || request.isInquiry !== true) return;
      for (const id of [1, 2, 3]) cluster.hosts.isolate(id);
      cluster.forwarding.detach(1);
    };
    for (const answer of answers) answer.lose();
    cluster.pass(12_000);
    expect(client.taken()).toEqual([]);
    cluster.hosts.heal();
    cluster.lead(3);
    expect(served(cluster, client)).toEqual(SERVED);
  });

  test.each(FAILURES)("it gets the next entry if %s, although only the leader answers", (_name, fail) => {
    const { cluster, client, answers } = reading();
    cluster.forwarding.intercept = ({ node, pass }) => {
      if (cluster.node(node).evaluator.available) pass();
    };
    fail(cluster);
    cluster.pass(4 * ELECTION_MS);
    for (const answer of answers) answer.lose();
    expect(served(cluster, client)).toEqual(SERVED);
  });
});

test("a request that waits on the leader is cancelled by its inquiry", () => {
  const { cluster, client } = ledBy1("a stand-in");
  const { evaluator } = cluster.node(1);
  let resume: (() => void) | undefined;
  evaluator.longWrites.run(
    function* () {
      yield (given) => {
        resume = given;
      };
    },
    () => undefined,
  );
  const held = holding(cluster, "requests");
  client.send("INCR", "n");
  cluster.settle();
  const [request] = held();
  request!.pass();
  request!.lose();
  cluster.settle();
  resume!();
  cluster.pass(ELECTION_MS);
  expect([client.taken(), client.call("GET", "n")]).toEqual([[1], "1"]);
});

test("a change of users and settings holds on every node when its reply comes from a receipt", () => {
  const { cluster, client } = ledBy1();
  // The leader's announcements are lost, and so is its answer.
  cluster.disconnected.add(1);
  const send = (): void =>
    client.sendAll(["MULTI"], ["ACL", "SETUSER", "ada"], ["CONFIG", "SET", "timeout", 77], ["EXEC"]);
  expect(withLostAnswers(cluster, client, send, () => cluster.hosts.isolate(1)).at(-1)).toEqual(["OK", "OK"]);
  for (const id of [2, 3]) {
    const { access, parameters } = cluster.node(id).server.database;
    expect([access.users.get("ada")?.name, parameters.find("timeout")?.get()]).toEqual(["ada", "77"]);
  }
});

test("a long write has its receipt in its last batch", () => {
  const { cluster, client } = ledBy1();
  const send = (): void => client.send("APPEND", "long", "v".repeat(3_000_000));
  expect(withLostAnswers(cluster, client, send, () => cluster.lead(3))).toEqual([3_000_000]);
  expect(client.call("STRLEN", "long")).toBe(3_000_000);
});

test("a write runs once although its reply is too long to be kept", () => {
  const { cluster, client } = ledBy1();
  client.call("RPUSH", "l", "v".repeat(1_100_000), "second");
  expect(withLostAnswers(cluster, client, () => client.send("LPOP", "l"))).toEqual([
    "UNKNOWN reply lost: the command has taken effect, but its leader was lost, and replies of more than 1 MiB are not kept. Do not send it again",
  ]);
  expect(client.call("LRANGE", "l", 0, -1)).toEqual(["second"]);
});

test.each(WAYS)(
  "through %s, a write behind a long reply waits until the client's node has that reply",
  (way) => {
    const { cluster, client } = ledBy1(way);
    const old = "v".repeat(100_000);
    client.call("SET", "k", old);
    const commands = [
      ["GET", "k"],
      ["SET", "k", "new"],
    ];
    const send = (): void =>
      way === "a stand-in" ? commands.forEach((words) => client.send(...words)) : client.sendAll(...commands);
    const [read, written] = withLostAnswers(cluster, client, send, () => cluster.lead(3));
    expect([read === old, written, client.call("GET", "k")]).toEqual([true, "OK", "new"]);
  },
);

test("a write whose slot has moved is found in the receipts of its first group", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const key = keyIn(1);
  const send = (): void => client.send("INCRBY", key, 5);
  expect(withLostAnswers(cluster, client, send, () => moveSlot(cluster, key, 3))).toEqual([5]);
  // The data of this test do not move, so a second run would show here.
  expect(client.call("GET", key)).toBe(null);
});

test("an unordered pipeline over several groups of one leader is resolved group by group", () => {
  const cluster = newShardedCluster({ settings: { ordersPipelines: false } });
  cluster.node(3).host.groups[2]!.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  const client = cluster.connect(2);
  const commands = [1, 3, 2, 1, 3, 2].map((group) => ["INCR", keyIn(group)]);
  const got = withLostAnswers(
    cluster,
    client,
    () => client.sendAll(...commands),
    () => cluster.hosts.isolate(1),
  );
  expect(got).toEqual([1, 1, 1, 2, 2, 2]);
});

test("a script that reaches for another group is coordinated by the client's node, and keeps the client's WATCH", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const script = `redis.call('INCR', KEYS[1]); return redis.call('INCR', '${keyIn(3)}')`;
  expect(client.call("EVAL", script, 1, keyIn(1))).toBe(1);
  client.call("WATCH", keyIn(1));
  client.sendAll(["MULTI"], ["EVAL", script, 1, keyIn(1)], ["EXEC"]);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "QUEUED", [2]]);
  expect([1, 2].map((id) => cluster.node(id).server.coordinator!.statistics.committed > 0)).toEqual([
    false,
    true,
  ]);
});

test("a write behind a command that reaches for another group runs once, also after UNWATCH", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  const [list, counter] = [`{${keyIn(1)}}list`, `{${keyIn(1)}}counter`];
  client.call("RPUSH", list, keyIn(3));
  client.call("WATCH", list);
  client.call("UNWATCH");
  client.sendAll(["SORT", list, "BY", "nosort", "GET", "*"], ["INCR", counter]);
  cluster.pass(ELECTION_MS);
  expect([client.taken(), client.call("GET", counter)]).toEqual([[[null], 1], "1"]);
});

test("a client that was idle for a minute does not make its node look silent", () => {
  const { cluster, client } = ledBy1();
  client.call("GET", "n");
  cluster.pass(61_000);
  const sweep = (): void => cluster.node(1).receiver.receipts.of(1)!.sweep();
  expect(withLostAnswers(cluster, client, () => client.send("INCR", "n"), sweep)).toEqual([1]);
});

test("a slow request does not keep the answered ones behind it in memory", () => {
  const { cluster, client } = ledBy1();
  const held = holding(cluster, "answers");
  client.send("INCR", "n");
  cluster.pass(200);
  held();
  for (let i = 0; i < 5; i++) cluster.connect(2).call("GET", "n");
  expect(cluster.node(2).forwarder["pending"].get(1)?.size).toBe(1);
});

test("after ten seconds without a leader, a write that has left is unknown, and later ones have not run", () => {
  const { cluster, client } = ledBy1();
  const held = holding(cluster, "answers");
  client.send("INCR", "n");
  cluster.pass(200);
  for (const id of [1, 2, 3]) cluster.hosts.isolate(id);
  cluster.forwarding.detach(1);
  held();
  cluster.pass(9500);
  expect(client.taken()).toEqual([]);
  client.send("INCR", "n");
  cluster.pass(1000);
  expect(client.taken()).toEqual([ERR_LEADER_LOST, ERR_NOT_PROPOSED]);
});

test("a busy sender needs only a few rows, which go a minute after its last request", () => {
  const { cluster, client } = ledBy1();
  cluster.node(1).receiver.receipts.start();
  for (let i = 0; i < 50; i++) client.call("INCR", "n");
  cluster.pass(200);
  expect(receiptRows(cluster)).toBe(1);
  const held = holding(cluster, "answers");
  client.send("INCR", "n");
  cluster.pass(71_000);
  // Only the floor is left. It keeps the sender, which was paused all the time, from taking the missing receipt for proof.
  expect(receiptRows(cluster)).toBe(1);
  held();
  cluster.lead(3);
  cluster.pass(ELECTION_MS);
  expect([client.taken(), client.call("GET", "n")]).toEqual([[ERR_LEADER_LOST], "51"]);
});

test("a long write whose stand-in is cut off is taken back, and then runs once", () => {
  const { cluster, client } = ledBy1("a stand-in");
  const { evaluator, server } = cluster.node(1);
  client.call("RPUSH", "list", ...Array.from({ length: 6000 }, (_, at) => at));
  const run = evaluator.longWrites.run.bind(evaluator.longWrites);
  const runs = jest.spyOn(evaluator.longWrites, "run").mockImplementationOnce((steps, ...rest) =>
    run(
      function* (session) {
        for (const request of steps(session)) {
          server.clientList.disconnect();
          yield request;
        }
      },
      ...rest,
    ),
  );
  expect([(client.call("LPOP", "list", 5500) as Reply[]).length, client.call("LLEN", "list")]).toEqual([
    5500, 500,
  ]);
  expect(runs).toHaveBeenCalledTimes(2);
});
