// Tests keyspace notifications: the events of every command and of expiry, their order, and that lost writes cause
// none.
import { NotificationClass } from "../../../../../src/protocols/redis/commands/key-events";
import { FrameClient } from "../../../../compat/frame-client";
import { ReferenceServer } from "../../../../compat/reference-server";
import { Sweeper } from "../../../../../src/database/kv/index";
import { GROUP } from "../../../database/kv/kv-node";
import { ALL, EVENTS_ONLY, eventsOf, listening, told } from "./keyspace-listener";

const CASES: readonly (readonly [commands: readonly string[], events: readonly string[]])[] = [
  [["SET a 1"], ["set a"]],
  [["SET a 1 EX 100"], ["set a", "expire a"]],
  [["SET a 1 NX", "SET a 1 NX"], ["set a"]],
  [["MSET a 1 b 2"], ["set a", "set b"]],
  [
    ["MSETNX a 1 a 2 b 3", "MSETNX b 1 c 2"],
    ["set a", "set a", "set b"],
  ],
  [["SETNX a 1", "SETNX a 2"], ["set a"]],
  [
    ["SETEX a 10 x", "PSETEX b 10000 x"],
    ["set a", "expire a", "set b", "expire b"],
  ],
  [
    ["SET a 1 EX 100", "SET a 1 KEEPTTL", "SET b 1 XX", "GETSET a 2"],
    ["set a", "expire a", "set a", "set a"],
  ],
  [
    [
      "SET a 1",
      "GETEX a",
      "GETEX a EX 100",
      "GETEX a PERSIST",
      "GETEX a PERSIST",
      "GETEX a EXAT 1",
      "GETEX a EX 9",
    ],
    ["set a", "expire a", "persist a", "del a"],
  ],
  [
    ["SET a 1", "GETDEL a", "GETDEL a"],
    ["set a", "del a"],
  ],
  [["INCRBYFLOAT a 1.5"], ["incrbyfloat a"]],
  [
    ["SETBIT a 7 1", "SETBIT a 7 1", "SETBIT a 7 0", "SETBIT a 100 0"],
    ["setbit a", "setbit a", "setbit a"],
  ],
  [
    [
      "BITFIELD a SET u8 0 0",
      "BITFIELD a SET u8 0 0 GET u8 0",
      "BITFIELD a INCRBY u8 0 7",
      "BITFIELD a OVERFLOW FAIL INCRBY u8 100 300",
      "BITFIELD a INCRBY u63 0 0",
    ],
    ["setbit a", "setbit a"],
  ],
  [
    ["SET a 1", "BITOP NOT b a", "BITOP AND b c d", "BITOP AND b c d"],
    ["set a", "set b", "del b"],
  ],
  [
    ["PFADD a x", "PFADD a x", "PFCOUNT a", "PFMERGE b a", "PFMERGE b a"],
    ["pfadd a", "pfadd b", "pfadd b"],
  ],
  [
    ["SET a 1", "RENAME a a", "RENAME a b", "RENAMENX b b", "RENAMENX b c"],
    ["set a", "rename_from a", "rename_to b", "rename_from b", "rename_to c"],
  ],
  [
    ["SET a 1", "COPY a b", "COPY a b", "COPY a b REPLACE"],
    ["set a", "copy_to b", "copy_to b"],
  ],
  [
    ["APPEND a x", "APPEND a y"],
    ["append a", "append a"],
  ],
  [["SETRANGE a 2 x", "SETRANGE a 0 "], ["setrange a"]],
  [
    ["INCR a", "DECRBY a 5"],
    ["incrby a", "incrby a"],
  ],
  [
    ["HSET h f v g w", "HDEL h f", "HDEL h nothing", "HDEL h g"],
    ["hset h", "hdel h", "hdel h", "del h"],
  ],
  [
    ["MSET a 1 b 2", "DEL a b c"],
    ["set a", "set b", "del a", "del b"],
  ],
  [
    ["SET a 1", "UNLINK a"],
    ["set a", "del a"],
  ],
  [
    ["SET a 1", "EXPIRE a 10", "PERSIST a", "PERSIST a", "EXPIRE a -1", "EXPIRE a 10"],
    ["set a", "expire a", "persist a", "del a"],
  ],
  [["SET a 1", "HSET a f v", "GET a", "FLUSHALL"], ["set a"]],
  [
    ["MULTI", "SET a 1", "INCR a", "EXEC"],
    ["set a", "incrby a"],
  ],
];

test.each(CASES)("the commands %j cause the expected events", (commands, events) => {
  const { node, listener } = listening(EVENTS_ONLY);
  node.ask(...commands);
  expect(told(listener)).toEqual(events);
});

const MISSES = ["SET a 1", "GET a", "GET b", "MGET a c d", "EXISTS e a", "TTL f", "HGET g x", "DEL b"];
const MISSED = ["keymiss b", "keymiss c", "keymiss d", "keymiss e", "keymiss f", "keymiss g"];
const NEW = ["SET a 1", "SET a 2", `SET b ${"x".repeat(70_000)}`, "MSET a 3 c 4", "HSET h f v", "HSET h f w"];
const NEWS = ["new a", "set a", "set a", "new b", "set b", "set a", "new c", "set c", "new h"];

test("a real redis-server sends the same events", async () => {
  const reference = await ReferenceServer.start();
  if (reference === undefined) {
    process.stdout.write("skipped: redis-server is not installed\n");
    return;
  }
  const listener = await FrameClient.connect(reference.port);
  const client = await FrameClient.connect(reference.port);
  const tellsOf = async (classes: string, commands: readonly string[]): Promise<string[]> => {
    client.send(["CONFIG", "SET", "notify-keyspace-events", classes]);
    for (const command of commands) client.send(command.split(" "));
    client.send(["FLUSHALL"]);
    await client.taken();
    return eventsOf(await listener.taken());
  };
  try {
    listener.send(["PSUBSCRIBE", "__key*"]);
    await listener.taken();
    for (const [commands, events] of CASES) expect(await tellsOf("EA", commands)).toEqual(events);
    expect(await tellsOf("Em", MISSES)).toEqual(MISSED);
    expect(await tellsOf("En$", NEW)).toEqual(NEWS);
  } finally {
    listener.close();
    client.close();
    await reference.stop();
  }
});

test("an event is sent when its write is committed, and never if the write is lost", () => {
  const { node, listener } = listening(EVENTS_ONLY);
  const client = node.client();
  client.send("SET a 1");
  const index = node.propose();
  expect(told(listener)).toEqual([]);
  node.commit(index);
  expect(told(listener)).toEqual(["set a"]);
  client.send("SET b 1");
  node.endTurn();
  node.evaluator.leadership.following();
  node.endTurn();
  expect(told(listener)).toEqual([]);
});

test("an event is sent on both channels of the client's database", () => {
  const { node, listener } = listening(
    NotificationClass.keyspace | NotificationClass.keyevent | NotificationClass.generic,
  );
  node.ask("SELECT 3", "SET a 1", "DEL a");
  expect(listener.replies()).toEqual([
    ["pmessage", "__key*", "__keyspace@3__:a", "del"],
    ["pmessage", "__key*", "__keyevent@3__:del", "a"],
  ]);
});

test("without a channel type, no events are sent", () => {
  const { node, listener } = listening(ALL & ~NotificationClass.keyspace & ~NotificationClass.keyevent);
  node.ask("SET a 1", "DEL a", "GET a");
  expect(listener.replies()).toEqual([]);
});

test("the expiry of a key is reported once, before the command that finds it", () => {
  const { node, listener } = listening(EVENTS_ONLY);
  node.ask("SET a 1 PX 10");
  told(listener);
  node.clock.wall += 20;
  node.ask("APPEND a x", "GET a");
  expect(told(listener)).toEqual(["expired a", "append a"]);
});

test("a read that finds an expired key reports it when the deletion is committed", () => {
  const { node, listener } = listening(EVENTS_ONLY);
  node.ask("SET a 1 PX 10");
  told(listener);
  node.clock.wall += 20;
  const client = node.client();
  client.send("GET a");
  const index = node.propose();
  expect(told(listener)).toEqual([]);
  node.commit(index);
  expect(told(listener)).toEqual(["expired a"]);
});

test("reads of missing keys are reported", () => {
  const { node, listener } = listening(NotificationClass.keyevent | NotificationClass.keyMiss);
  node.ask(...MISSES);
  expect(told(listener)).toEqual(MISSED);
});

test("new keys are reported, even by writes that would otherwise read nothing", () => {
  const { node, listener } = listening(
    NotificationClass.keyevent | NotificationClass.newKey | NotificationClass.string,
    { isInMemory: () => false, hotRowsBytes: 0 },
  );
  node.ask(...NEW);
  expect(told(listener)).toEqual(NEWS);
});

test("a key that replaces another value counts as new, unless it is only set again", () => {
  const { node, listener } = listening(NotificationClass.keyevent | NotificationClass.newKey);
  node.ask("MSET a 1 b 2 c 3", "RENAME a b", "COPY b c REPLACE", "BITOP NOT c b", "MSETNX d 1 d 2");
  expect(told(listener)).toEqual(["new a", "new b", "new c", "new b", "new c", "new d"]);
});

test("moves and copies are reported in the databases that they change", () => {
  const { node, listener } = listening(EVENTS_ONLY);
  node.ask("SET a 1", "COPY a b DB 3", "MOVE a 4");
  const channels = listener.replies().map((reply) => (reply as string[]).slice(2).join(" "));
  expect(channels).toEqual([
    "__keyevent@0__:set a",
    "__keyevent@3__:copy_to b",
    "__keyevent@0__:move_from a",
    "__keyevent@4__:move_to a",
  ]);
});

test("a plain SET reads nothing if no event depends on the old value", () => {
  const { node } = listening(EVENTS_ONLY & ~NotificationClass.expired, {
    isInMemory: () => false,
    hotRowsBytes: 0,
  });
  node.ask("SET a 1", "MSET a 3 c 4", "SETEX a 10 x", "SET a 1 EX 10");
  expect(node.evaluator.statistics.loadsTotal).toBe(0);
});

test.each([[["MULTI", "MGET a b", "EXEC"]], [["MULTI", "SELECT 0", "MGET a b", "EXEC"]], [["MGET a b"]]])(
  "events of commands that run again after a load are sent once: %j",
  (commands) => {
    const { node, listener } = listening(NotificationClass.keyevent | NotificationClass.keyMiss, {
      isInMemory: (key: string) => !key.endsWith("b"),
    });
    node.ask(...commands);
    expect(told(listener)).toEqual(["keymiss a", "keymiss b"]);
  },
);

test("the sweeper reports the keys that it finds expired, but not while writes are held", () => {
  const { node, listener } = listening(EVENTS_ONLY);
  let isHeld = true;
  const sweeper = new Sweeper(node.evaluator, {
    storage: node.storage,
    scheduler: node.scheduler,
    group: GROUP,
    rowsPerSecond: 10_000,
    isHeld: () => isHeld,
  });
  node.ask("SELECT 5", "SET a 1 PX 10", "SET b 1");
  listener.replies();
  node.clock.wall += 20;
  sweeper.start();
  const sweep = (): void => {
    for (let step = 0; step < 10; step++) {
      node.scheduler.pass(1000);
      node.loadAll();
      node.settle();
    }
  };
  sweep();
  expect(listener.replies()).toEqual([]);
  isHeld = false;
  sweep();
  expect(listener.replies()).toEqual([["pmessage", "__key*", "__keyevent@5__:expired", "a"]]);
  sweeper.stop();
});

test("a plain SET reports that the old value had expired", () => {
  const { node, listener } = listening(EVENTS_ONLY);
  node.ask("MSET a 1 b 2", "PEXPIRE a 10", "PEXPIRE b 10");
  told(listener);
  node.clock.wall += 20;
  node.ask("SET a 1", "MSET b 1");
  expect(told(listener)).toEqual(["expired a", "set a", "expired b", "set b"]);
});
