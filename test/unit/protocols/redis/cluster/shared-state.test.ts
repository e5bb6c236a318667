// State that nodes keep outside the log: settings, users, subscriptions, scripts of EVAL. A change must hold on every node when it is
// acknowledged.
import { bytesOf } from "../../../../../src/base/primitives/index";
import { decodeBusMessage, encodeBusMessage } from "../../../../../src/database/facade/bus/bus-message";
import { Broadcasts } from "../../../../../src/database/facade/bus/broadcasts";
import { settingsWith } from "../../../../../src/database/facade/settings/live-settings";
import { ParameterRegistry } from "../../../../../src/database/facade/settings/parameter-registry";
import { redisParameters } from "../../../../../src/database/facade/settings/redis-parameters";
import { SharedSettings } from "../../../../../src/database/facade/settings/shared-settings";
import { decodeCopy, encodeCopy } from "../../../../../src/database/facade/settings/stored-settings";
import { AccessControl } from "../../../../../src/database/facade/users/access-control";
import { CommandParser } from "../../../../../src/formats/resp/index";
import { versionBytes } from "../../../../../src/storage/engine/index";
import { Level } from "../../../../../src/base/primitives/index";
import { fixedLevel } from "../../../../support/fixed-level";
import { TestScheduler } from "../../../database/kv/kv-node";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import type { ClusterClient, RedisCluster, RedisClusterOptions } from "../redis-cluster";

const NODES = [1, 2, 3];
/** Keys of the groups 1 and 3. */
const [A, C] = ["a", "foo"];

function newCluster(options: RedisClusterOptions = {}): RedisCluster {
  const cluster = newShardedCluster(options);
  for (const { server } of cluster.nodes.values()) server.database.start();
  return cluster;
}

function valuesOf(cluster: RedisCluster, name: string): unknown[] {
  return NODES.map((node) => cluster.node(node).server.database.parameters.find(name)!.get());
}

/** Keeps the messages to a node back until the result is called. */
function delayMessages(cluster: RedisCluster, node: number): () => void {
  const { server } = cluster.node(node);
  const receive = server.database.receive.bind(server.database);
  const held: Buffer[] = [];
  server.database.receive = (message) => void held.push(message);
  return () => {
    server.database.receive = receive;
    held.forEach(receive);
    cluster.pass(TICK_MS);
  };
}

test("golden bytes", () => {
  const settings = [{ name: "timeout", value: "5", version: "\0\x01" }];
  const row = "01" + "0774696d656f7574" + "0135" + "020001";
  const counts = [{ kind: "pattern", name: "n*", count: 300 }] as const;
  const cases = [
    ["0109" + "72657475726e2031", { kind: "script", code: "return 1" }],
    ["010a00000000000000020000000000000007", { kind: "confirm", node: 2, number: 7 }],
    ["010b00000000000000020000000000000007", { kind: "confirmed", node: 2, number: 7 }],
    [
      "010c00000000000000020000000000000007" + "00000009" + "07010000012c6e2a",
      { kind: "subscriptions", node: 2, number: 7, table: 9, counts },
    ],
    ["010d00000000000000020000000000000000", { kind: "resubscribe", node: 2, number: 0 }],
    [
      "011100000002000000000000013501",
      { kind: "groupSizes", sizes: [{ group: 2, bytes: 309, canEvict: true }] },
    ],
    [
      "0112" + "00000002" + "0000000000000009" + "01" + "0000000000000135" + "0000000000000004",
      { kind: "groupRanks", ranks: [{ group: 2, keys: 9, points: [{ rank: 309, keys: 4 }] }] },
    ],
    [`010e${row}`, { kind: "sharedSettings", settings }],
    ["010f01610131", { kind: "ownSettings", pairs: [["a", "1"]] }],
  ] as const;
  for (const [hex, decoded] of cases) {
    const message = encodeBusMessage(decoded);
    expect(message.toString("hex")).toBe(hex);
    expect(decodeBusMessage(message)).toEqual(decoded);
    if (decoded.kind !== "script") expect(decodeBusMessage(message.subarray(0, -1))).toBeUndefined();
  }
  const copy = [{ ...settings[0]!, replaced: "x" }];
  expect(bytesOf(encodeCopy(copy)).toString("hex")).toBe(`${row}0178`);
  expect(decodeCopy(encodeCopy(copy))).toEqual(copy);
});

describe("the reply waits until all nodes know the change", () => {
  const cases: readonly (readonly string[])[] = [
    ["CONFIG", "SET", "timeout", "5"],
    ["ACL", "SETUSER", "ada", "on"],
    ["SCRIPT", "FLUSH"],
    ["EVAL", "return 7", "1", A],
    ["CLIENT", "PAUSE", "10", "WRITE"],
    ["CLIENT", "UNPAUSE"],
    ["SUBSCRIBE", "news"],
    ["PUNSUBSCRIBE", "n*"],
  ];
  test.each(cases.map((words) => [words.join(" "), words] as const))("%s", (_name, words) => {
    const cluster = newCluster();
    const client = cluster.connect(2);
    const arrive = delayMessages(cluster, 3);
    client.send(...words);
    cluster.pass(5 * TICK_MS);
    expect(client.taken()).toEqual([]);
    arrive();
    expect(client.taken()).toEqual([expect.not.stringMatching(/^(ERR|UNKNOWN|TRYAGAIN)/)]);
  });

  test.each([1, 5000, 2 ** 50])("an answer to round %i of an earlier process does not count", (number) => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    const arrive = delayMessages(cluster, 3);
    client.send("ACL", "SETUSER", "anna", "on");
    cluster.pass(5 * TICK_MS);
    cluster.node(1).server.database.receive(encodeBusMessage({ kind: "confirmed", node: 3, number }));
    cluster.pass(TICK_MS);
    expect(client.taken()).toEqual([]);
    arrive();
    expect(client.taken()).toEqual(["OK"]);
  });

  test("but a silent node delays only the first reply, by a second", () => {
    const cluster = newCluster();
    const client = cluster.connect(2);
    cluster.deaf.add(3);
    client.send("SUBSCRIBE", "first");
    cluster.pass(1200);
    expect(client.taken()).toHaveLength(1);
    client.send("SUBSCRIBE", "second");
    cluster.pass(TICK_MS);
    expect(client.taken()).toHaveLength(1);
  });

  test("and that node is waited for again when it is back", () => {
    const cluster = newCluster();
    const client = cluster.connect(2);
    cluster.deaf.add(3);
    client.send("SUBSCRIBE", "first");
    cluster.pass(1200);
    cluster.deaf.clear();
    cluster.pass(1200);
    client.taken();
    const arrive = delayMessages(cluster, 3);
    client.send("SUBSCRIBE", "second");
    cluster.pass(5 * TICK_MS);
    expect(client.taken()).toEqual([]);
    arrive();
    expect(client.taken()).toHaveLength(1);
  });
});

describe("CONFIG SET", () => {
  test.each(NODES)("requirepass through node %i closes all nodes", (node) => {
    const cluster = newCluster();
    expect(cluster.connect(node).call("CONFIG", "SET", "requirepass", "secret")).toBe("OK");
    expect(valuesOf(cluster, "requirepass")).toEqual(["secret", "secret", "secret"]);
    for (const other of NODES) expect(cluster.connect(other).call("GET", A)).toMatch(/^NOAUTH/);
  });

  test("leaves the parameters of one machine on the client's node, also beside shared ones and within MULTI", () => {
    const cluster = newCluster();
    const client = cluster.connect(2);
    expect(client.call("CONFIG", "SET", "maxclients", 7)).toBe("OK");
    expect(valuesOf(cluster, "maxclients")).toEqual(["100", "7", "100"]);
    expect(client.call("CONFIG", "SET", "maxclients", 8, "timeout", 9)).toBe("OK");
    expect([valuesOf(cluster, "maxclients"), valuesOf(cluster, "timeout")]).toEqual([
      ["100", "8", "100"],
      ["9", "9", "9"],
    ]);
    for (const words of [["MULTI"], ["SET", C, 1], ["CONFIG", "SET", "maxclients", 6, "timeout", 4]])
      client.call(...words);
    expect(client.call("EXEC")).toEqual(["OK", "OK"]);
    expect([valuesOf(cluster, "maxclients"), valuesOf(cluster, "timeout")]).toEqual([
      ["100", "6", "100"],
      ["4", "4", "4"],
    ]);
  });

  test("changes nothing if one value is wrong", () => {
    const cluster = newCluster();
    expect(cluster.connect(3).call("CONFIG", "SET", "timeout", 9, "maxclients", "many")).toMatch(
      /maxclients/,
    );
    expect(valuesOf(cluster, "timeout")).toEqual(["0", "0", "0"]);
  });

  test("reaches a node that has missed the messages, with parts of a setting and second names in their order", () => {
    const cluster = newCluster();
    const client = cluster.connect(2);
    cluster.disconnected.add(3);
    const { sharedSettings } = cluster.node(3).server.database;
    const refresh = jest.spyOn(sharedSettings, "refresh").mockImplementation(() => undefined);
    client.call("CONFIG", "SET", "client-output-buffer-limit", "normal 1000 2000 3", "lua-time-limit", 1);
    client.call("CONFIG", "SET", "client-output-buffer-limit", "pubsub 4 5 6", "busy-reply-threshold", 2);
    client.call("CONFIG", "SET", "lua-time-limit", 3);
    refresh.mockRestore();
    cluster.pass(ELECTION_MS);
    expect(valuesOf(cluster, "client-output-buffer-limit")[2]).toMatch(
      /^normal 1000 2000 3 .* pubsub 4 5 6$/,
    );
    expect(valuesOf(cluster, "busy-reply-threshold")).toEqual(["3", "3", "3"]);
  });

  test("is taken back on a leader that cannot commit it", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    client.call("CONFIG", "SET", "timeout", 500);
    cluster.hosts.isolate(1);
    client.send("CONFIG", "SET", "timeout", 600, "slowlog-max-len", 7);
    cluster.settle();
    expect(valuesOf(cluster, "timeout")).toEqual(["600", "500", "500"]);
    cluster.pass(12_000);
    expect(client.taken()).toEqual([expect.stringMatching(/^UNKNOWN/)]);
    expect([valuesOf(cluster, "timeout"), valuesOf(cluster, "slowlog-max-len")]).toEqual([
      ["500", "500", "500"],
      ["128", "128", "128"],
    ]);
  });

  test("goes to the leader through a node that does not know the level of a new cluster yet", () => {
    const cluster = newCluster();
    Object.assign(cluster.node(2).server.level, fixedLevel(Level.seriesDefaults - 1), { isKnown: false });
    expect(cluster.connect(2).call("CONFIG", "SET", "ts-duplicate-policy", "last")).toBe("OK");
    expect(valuesOf(cluster, "ts-duplicate-policy")).toEqual(["last", "last", "last"]);
  });

  test("stores nothing if an earlier release would refuse one of the values", () => {
    const cluster = newCluster({ level: Level.seriesDefaults - 1 });
    const client = cluster.connect(2);
    expect(client.call("CONFIG", "SET", "timeout", 5, "ts-duplicate-policy", "last")).toBe(
      "ERR CONFIG SET failed (possibly related to argument 'ts-duplicate-policy') - this value needs cluster level 10. Upgrade all nodes, then run: basalt upgrade finish",
    );
    expect(valuesOf(cluster, "timeout")).toEqual(["0", "0", "0"]);
  });
});

describe("ACL SETUSER", () => {
  const namesOn = (cluster: RedisCluster, node: number): string[] =>
    cluster
      .node(node)
      .server.access.users.all.map(({ name }) => name)
      .sort();

  test("holds on a node that has missed an earlier change, also when that one arrives", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    const { access } = cluster.node(3).server;
    jest.spyOn(access, "refresh").mockImplementation(() => undefined);
    const told = jest.spyOn(access, "told").mockImplementationOnce(() => undefined);
    client.call("ACL", "SETUSER", "ada", "on");
    client.call("ACL", "SETUSER", "bob", "on");
    expect(namesOn(cluster, 3)).toEqual(["bob", "default"]);
    access.told(told.mock.calls[0]![0]);
    expect(namesOn(cluster, 3)).toEqual(["ada", "bob", "default"]);
  });

  test("is taken back without the storage, which may have failed, and earlier changes stay", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    client.call("ACL", "SETUSER", "ada", "on");
    const { server, host } = cluster.node(1);
    cluster.hosts.isolate(1);
    client.send("ACL", "SETUSER", "bob", "on");
    cluster.settle();
    expect(namesOn(cluster, 1)).toEqual(["ada", "bob", "default"]);
    void server.database.close();
    const get = jest.spyOn(host.storage, "get");
    cluster.pass(4 * ELECTION_MS);
    expect([namesOn(cluster, 1), get.mock.calls]).toEqual([["ada", "default"], []]);
  });
});

test.each([
  ["CONFIG", "SET", "timeout", "5"],
  ["ACL", "SETUSER", "default", "~*"],
])("a node that has stopped leaves its storage alone when it hears of %s %s", (...words) => {
  const cluster = newCluster();
  const { server, host } = cluster.node(3);
  void server.database.close();
  const write = jest.spyOn(host.storage, "writeMetadata");
  expect([cluster.connect(1).call(...words), write.mock.calls]).toEqual(["OK", []]);
});

describe("a node that starts again, and has not replayed its log,", () => {
  function restarted(cluster: RedisCluster, password: string) {
    const { storage: disk } = cluster.node(3).host;
    const storage = {
      get: () => null,
      readMetadata: disk.readMetadata.bind(disk),
      writeMetadata: disk.writeMetadata.bind(disk),
    };
    const settings = settingsWith({ password });
    const broadcasts = new Broadcasts(
      { broadcast: () => 0, tell: () => true, connectedNodes: [] },
      new TestScheduler(),
    );
    const missedChanges = { includes: () => true, taking: (_: string, take: () => void) => take() };
    return { storage, settings, broadcasts, missedChanges };
  }

  function startedWith(cluster: RedisCluster, password: string) {
    const parts = restarted(cluster, password);
    const listener = {
      limitsChanged: jest.fn(),
      dataLimitChanged: jest.fn(),
      hasOwnPassword: () => false,
    };
    const parameters = new ParameterRegistry(parts.settings, redisParameters(parts.settings, listener));
    const shared = new SharedSettings({ ...parts, parameters });
    shared.start();
    return { shared, parameters, settings: parts.settings };
  }

  test("has the stored password, unless its option has changed since", () => {
    const cluster = newCluster({ settings: { password: "first" } });
    const client = cluster.connect(1);
    client.call("AUTH", "first");
    client.call("CONFIG", "SET", "requirepass", "second");
    const passwordWith = (option: string): unknown => {
      const { settings, shared } = startedWith(cluster, option);
      return [settings.password, shared.differences];
    };
    expect(passwordWith("first")).toEqual(["second", { stored: ["requirepass"], configured: [] }]);
    expect(passwordWith("third")).toEqual(["third", { stored: [], configured: ["requirepass"] }]);
    expect(passwordWith("")).toEqual(["second", { stored: ["requirepass"], configured: [] }]);
  });

  test("does not take what CONFIG REWRITE has written for a changed option", () => {
    const cluster = newCluster();
    const client = cluster.connect(1);
    client.call("CONFIG", "SET", "requirepass", "first");
    cluster.node(3).server.database.sharedSettings.rewriting();
    client.call("CONFIG", "SET", "requirepass", "second");
    expect(["first", "", "third"].map((option) => startedWith(cluster, option).settings.password)).toEqual([
      "second",
      "second",
      "third",
    ]);
  });

  test("does not take a value that was set on this node alone for its option", () => {
    const cluster = newCluster();
    cluster.node(3).server.database.parameters.set([["timeout", "7"]]);
    cluster.connect(1).call("CONFIG", "SET", "timeout", "9");
    expect(startedWith(cluster, "").parameters.find("timeout")!.get()).toBe("9");
  });

  test("keeps its own password if the cluster's was emptied before its start", () => {
    const cluster = newCluster();
    const { shared, settings } = startedWith(cluster, "own");
    shared.take([{ name: "requirepass", value: "", version: versionBytes(1, 0) }]);
    expect([settings.password, startedWith(cluster, "own").settings.password]).toEqual(["own", "own"]);
  });

  test("demands the password that ACL SETUSER has given the default user", () => {
    const cluster = newCluster();
    cluster.connect(1).call("ACL", "SETUSER", "default", ">secret");
    const { server, host } = cluster.node(3);
    const parts = restarted(cluster, "");
    const access = new AccessControl({
      ...parts,
      storage: Object.assign(Object.create(host.storage) as typeof host.storage, parts.storage),
      commands: server.table.all,
      clock: server.clock,
      listener: { changed: jest.fn(), deleted: jest.fn() },
      file: undefined,
      configured: undefined,
    });
    expect(access.users.areOptional).toBe(false);
  });
});

test.each([
  ["CONFIG", "SET", "requirepass", "secret"],
  ["ACL", "SETUSER", "default", ">secret"],
])("a node that connects gets the password of %s before it has the log", (...words) => {
  const cluster = newCluster();
  cluster.hosts.isolate(3);
  cluster.disconnected.add(3);
  expect(cluster.connect(1).call(...words)).toBe("OK");
  cluster.pass(200);
  expect(cluster.connect(3).call("PING")).toBe("PONG");
  cluster.disconnected.clear();
  cluster.pass(200);
  const client = cluster.connect(3);
  expect([client.call("PING"), client.call("AUTH", "secret")]).toEqual([
    expect.stringMatching(/^NOAUTH/),
    "OK",
  ]);
});

describe.each(["CONFIG SET", "ACL SETUSER"])(
  "a client is connected when its node hears of a password of %s.",
  (command) => {
    function answerAfter(startDelayMs: number): unknown {
      const cluster = newCluster();
      const { server } = cluster.node(3);
      const client = cluster.connect(3);
      const version = versionBytes(server.clock.wallMs() - startDelayMs, 0);
      if (command === "CONFIG SET")
        server.database.sharedSettings.take([{ name: "requirepass", value: "x", version }]);
      else {
        const rows = new Map([["default", `\x01\x00on #${"0".repeat(64)} ~* &* +@all`]]);
        server.access.told({ previous: "", version: `\x01${version}`, rows });
      }
      expect(cluster.connect(3).call("PING")).toMatch(/^NOAUTH/);
      return client.call("PING");
    }

    test("It stays logged in if the password is new", () => expect(answerAfter(0)).toBe("PONG"));
    test("It must log in if the password is older than the node's start", () =>
      expect(answerAfter(60_000)).toMatch(/^NOAUTH/));
  },
);

describe("PUBLISH and PUBSUB", () => {
  function subscribers(cluster: RedisCluster): ClusterClient[] {
    return NODES.map((node) => {
      const client = cluster.connect(node);
      client.call("SUBSCRIBE", "all");
      client.call("SUBSCRIBE", `only:${node}`);
      client.call("PSUBSCRIBE", "only:*");
      client.call("SSUBSCRIBE", "shard");
      return client;
    });
  }

  test("count the subscribers of all nodes", () => {
    const cluster = newCluster();
    const [, second, third] = subscribers(cluster);
    const client = cluster.connect(1);
    expect(client.call("PUBSUB", "NUMSUB", "all", "only:2", "none")).toEqual([
      "all",
      3,
      "only:2",
      1,
      "none",
      0,
    ]);
    expect(client.call("PUBSUB", "SHARDNUMSUB", "shard")).toEqual(["shard", 3]);
    expect(client.call("PUBSUB", "NUMPAT")).toBe(1);
    expect((client.call("PUBSUB", "CHANNELS") as string[]).sort()).toEqual([
      "all",
      "only:1",
      "only:2",
      "only:3",
    ]);
    expect(client.call("PUBSUB", "SHARDCHANNELS")).toEqual(["shard"]);
    expect(second!.call("UNSUBSCRIBE", "all")).toEqual(["unsubscribe", "all", 2]);
    expect(client.call("PUBLISH", "all", "x")).toBe(2);
    expect(client.call("EVAL", "return redis.call('PUBLISH', 'only:2', 'x')", 1, C)).toBe(4);
    third!.close();
    cluster.settle();
    expect([client.call("PUBLISH", "only:3", "x"), client.call("SPUBLISH", "shard", "x")]).toEqual([2, 2]);
  });

  test("leave out a node without a connection, and make up for lost messages", () => {
    const cluster = newCluster();
    const [, , third] = subscribers(cluster);
    const count = (channel: string): unknown => cluster.connect(1).call("PUBLISH", channel, "x");
    cluster.disconnected.add(3);
    cluster.pass(200);
    expect(count("all")).toBe(2);
    cluster.disconnected.clear();
    cluster.pass(200);
    expect(count("all")).toBe(3);
    cluster.deaf.add(1);
    third!.send("SUBSCRIBE", "late");
    cluster.settle();
    cluster.deaf.clear();
    expect(count("late")).toBe(0);
    cluster.pass(1300);
    expect(count("late")).toBe(1);
  });

  test("forget the subscribers in a late message of a node's earlier process", () => {
    const cluster = newCluster();
    cluster.pass(200);
    cluster.node(1).server.remoteSubscriptions.told(3, 1, 0, [{ kind: "channel", name: "old", count: 2 }]);
    const count = (): unknown => cluster.connect(1).call("PUBLISH", "old", "x");
    expect(count()).toBe(2);
    cluster.pass(1300);
    expect(count()).toBe(0);
  });

  test("take a table that needs several messages", () => {
    const cluster = newCluster();
    const names = Array.from({ length: 80 }, (_, at) => `${at}`.padEnd(50_000));
    cluster.disconnected.add(3);
    cluster.connect(3).send("SUBSCRIBE", ...names);
    cluster.pass(200);
    cluster.disconnected.clear();
    cluster.pass(1000);
    expect(cluster.connect(1).call("PUBSUB", "CHANNELS")).toHaveLength(80);
  });

  test("count one node in cluster mode", () => {
    const cluster = newCluster({ settings: { clusterMode: true } });
    for (const node of NODES) cluster.connect(node).call("SUBSCRIBE", "all");
    cluster.pass(ELECTION_MS);
    expect(cluster.connect(1).call("PUBLISH", "all", "x")).toBe(1);
  });
});

test("a script that EVAL has sent to one shard is known to all", () => {
  const cluster = newCluster();
  const client = cluster.connect(2);
  expect(client.call("EVAL", "return 7", 1, A)).toBe(7);
  expect(client.call("EVALSHA", "59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9", 1, C)).toBe(7);
});

test("EVALSHA of a stored script tells no other node, so no late message can undo SCRIPT FLUSH", () => {
  const cluster = newCluster();
  const client = cluster.connect(2);
  const digest = client.call("SCRIPT", "LOAD", "return 7") as string;
  for (const { server } of cluster.nodes.values()) server.scripts.forgetAll();
  expect(client.call("EVALSHA", digest, 1, A)).toBe(7);
  expect(NODES.filter((node) => cluster.node(node).server.scripts.known(digest) !== undefined)).toHaveLength(
    1,
  );
});

test("SCRIPT KILL finds a script on the leader of any shard", () => {
  const cluster = newCluster();
  const client = cluster.connect(2);
  expect(client.call("SCRIPT", "KILL")).toMatch(/^NOTBUSY/);
  const { scripts } = cluster.node(3).server;
  const running = scripts.begin("script", "name", new CommandParser().args);
  expect(client.call("FUNCTION", "KILL")).toMatch(/^BUSY .* SCRIPT KILL/);
  expect(running.killedBy).toBeUndefined();
  expect(client.call("SCRIPT", "KILL")).toBe("OK");
  expect(running.killedBy).toMatch(/killed/);
});

test("FUNCTION STATS names a function that runs on any node", () => {
  const cluster = newCluster();
  const { scripts } = cluster.node(3).server;
  const running = scripts.begin("function", "spin", new CommandParser().args);
  const shown = (node: number): unknown => (cluster.connect(node).call("FUNCTION", "STATS") as unknown[])[1];
  for (const node of NODES) expect(shown(node)).toContain("spin");
  scripts.end(running);
  expect(NODES.map(shown)).toEqual([null, null, null]);
});

test("no node claims to be read-only, and with always-master every node is a master", () => {
  const follower = newCluster().connect(2);
  expect(follower.call("INFO", "replication")).toMatch(/role:slave[^]*slave_read_only:0/);
  const client = newCluster({ settings: { isAlwaysMaster: true } }).connect(2);
  expect(client.call("INFO", "replication")).toMatch(/role:master\r\nconnected_slaves:0/);
  expect(client.call("ROLE")).toEqual(["master", expect.any(Number), []]);
  expect(client.call("HELLO")).toContain("master");
  expect(client.call("REPLICAOF", "NO", "ONE")).toBe("OK");
});
