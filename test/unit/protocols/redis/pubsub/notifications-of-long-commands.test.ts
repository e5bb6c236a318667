// Tests keyspace notifications of commands that wait for rows, run more than once or take several turns: each event is sent once, in
// its order.
import { NotificationClass } from "../../../../../src/protocols/redis/commands/key-events";
import { FrameClient } from "../../../../compat/frame-client";
import { ReferenceServer } from "../../../../compat/reference-server";
import { ALL, EVENTS_ONLY, asked, eventsOf, listening, told } from "./keyspace-listener";

/** Nothing is in memory, and loaded rows do not stay there. */
const SEVERALLY = { isInMemory: () => false, hotRowsBytes: 0, outputLimitBytes: 1 << 26 };

/** The keys a to d exist, and a and c have expired. Lists the events of each command in their order. */
const EXPIRED_AMONG: readonly (readonly [command: string, events: readonly string[]])[] = [
  ["DEL a b c d", ["expired a", "del b", "expired c", "del d"]],
  ["UNLINK d c b a", ["del d", "expired c", "del b", "expired a"]],
  ["MSET a 1 b 2 c 3", ["expired a", "new a", "set a", "set b", "expired c", "new c", "set c"]],
  ["MSETNX c 1 e 2 a 3", ["expired c", "expired a", "new c", "set c", "new e", "set e", "new a", "set a"]],
  ["MSETNX a 1 b 2 c 3", ["expired a"]],
  ["EXISTS a b c e", ["expired a", "keymiss a", "expired c", "keymiss c", "keymiss e"]],
  ["TOUCH a b c", ["expired a", "keymiss a", "expired c", "keymiss c"]],
  ["MGET a b c", ["expired a", "keymiss a", "expired c", "keymiss c"]],
  ["BITOP OR e b a c", ["expired a", "keymiss a", "expired c", "keymiss c", "new e", "set e"]],
  ["BITOP OR e a b h c", ["expired a", "keymiss a"]],
  ["PFCOUNT a c", ["expired a", "keymiss a", "expired c", "keymiss c"]],
  ["PFCOUNT a b c", ["expired a", "keymiss a"]],
  ["LCS a c", ["expired a", "keymiss a", "expired c", "keymiss c"]],
  ["COPY b c", ["expired c", "new c", "copy_to c"]],
  ["RENAME b c", ["expired c", "new c", "rename_from b", "rename_to c"]],
];

test.each(EXPIRED_AMONG)(
  "%s reports expired keys in the right order among its other events",
  (command, events) => {
    for (const options of [{}, SEVERALLY]) {
      const { node, listener } = listening(ALL & ~NotificationClass.keyspace, options);
      asked(node, "MSET a 1 b 2 c 3 d 4", "HSET h f v", "PEXPIRE a 10", "PEXPIRE c 10");
      told(listener);
      node.clock.wall += 20;
      asked(node, command);
      expect(told(listener)).toEqual(events);
    }
  },
);

test("a real redis-server reports expired keys in the same order", async () => {
  const reference = await ReferenceServer.start(["--enable-debug-command", "yes"]);
  if (reference === undefined) {
    process.stdout.write("skipped: redis-server is not installed\n");
    return;
  }
  const listener = await FrameClient.connect(reference.port);
  const client = await FrameClient.connect(reference.port);
  try {
    client.send(["DEBUG", "SET-ACTIVE-EXPIRE", "0"]);
    client.send(["CONFIG", "SET", "notify-keyspace-events", "EAmn"]);
    listener.send(["PSUBSCRIBE", "__key*"]);
    await listener.taken();
    for (const [command, events] of EXPIRED_AMONG) {
      for (const line of ["FLUSHALL", "MSET a 1 b 2 c 3 d 4", "HSET h f v", "PEXPIRE a 20", "PEXPIRE c 20"])
        client.send(line.split(" "));
      await client.taken();
      await listener.taken();
      // The time to live is 20 ms. With a much shorter one, a busy server could find the key expired when it sets it.
      await new Promise((resolve) => setTimeout(resolve, 30));
      client.send(command.split(" "));
      await client.taken();
      expect([command, ...eventsOf(await listener.taken())]).toEqual([command, ...events]);
    }
  } finally {
    listener.close();
    client.close();
    await reference.stop();
  }
});

// ── Evaluations that run more than once ──

const LONG = "x".repeat(1_200_000);
const WRITES: readonly (readonly [command: string, events: readonly string[]])[] = [
  [`SET a ${LONG} EX 100`, ["new a", "set a", "expire a"]],
  [`SET a ${LONG} GET`, ["keymiss a", "new a", "set a"]],
  [`SETEX a 100 ${LONG}`, ["new a", "set a", "expire a"]],
  [`MSET a 1 b ${LONG} c 2`, ["new a", "set a", "new b", "set b", "new c", "set c"]],
  [`MSETNX a 1 b ${LONG} a 2`, ["new a", "set a", "new b", "set b", "set a"]],
  [`APPEND a ${LONG}`, ["new a", "append a"]],
  ["GETDEL long", ["del long"]],
  [`GETSET long ${LONG}`, ["set long"]],
  ["GETEX long EX 10", ["expire long"]],
  ["BITOP OR a nothing long long", ["keymiss nothing", "new a", "set a"]],
  [`PFADD a ${Array.from({ length: 1500 }, (_, i) => i).join(" ")}`, ["new a", "pfadd a"]],
  ["COPY long a", ["new a", "copy_to a"]],
  ["RENAME long short", ["new short", "rename_from long", "rename_to short"]],
  ["DEL short long nothing", ["del short", "del long"]],
];

function longListening(): ReturnType<typeof listening> {
  const { node, listener } = listening(0, SEVERALLY);
  asked(node, `SET long ${LONG}y`, "SET short 1");
  node.limits.keyspaceEvents = ALL & ~NotificationClass.keyspace;
  return { node, listener };
}

test.each(WRITES.map(([command, events]) => [command.slice(0, 30), command, events] as const))(
  "a long write sends each event once: %s",
  (_, command, events) => {
    const { node, listener } = longListening();
    asked(node, command);
    expect(told(listener)).toEqual(events);
    expect(node.evaluator.statistics.loadsTotal).toBeGreaterThan(0);
  },
);

test.each(WRITES.map(([command, events]) => [command.slice(0, 30), command, events] as const))(
  "a long write within a transaction sends each event once: %s",
  (_, command, events) => {
    const { node, listener } = longListening();
    asked(node, "MULTI", "SET before 1", command, "SET behind 1", "EXEC");
    expect(told(listener)).toEqual(["new before", "set before", ...events, "new behind", "set behind"]);
  },
);

test("a transaction in one turn that waits for a load sends each event once", () => {
  const { node, listener } = longListening();
  asked(node, "MULTI", "SET a 1", "INCR a", "GET nothing", "APPEND short x", "EXEC");
  expect(told(listener)).toEqual(["new a", "set a", "incrby a", "keymiss nothing", "append short"]);
});

test("a long write that is lost or refused causes no events", () => {
  const { node, listener } = listening(EVENTS_ONLY, { maxEffectsBytes: 2_000_000 });
  const client = node.client();
  // Behind the first SET, nothing can be staged, so the limit applies to all effects together.
  client.send("MULTI", "SET short 1", `SET a ${LONG}`, `SET b ${LONG}`, "EXEC");
  for (let round = 0; round < 50; round++) {
    node.settle();
    node.scheduler.pass(1);
  }
  expect(client.replies().pop()).toMatch(/^-/);
  expect(told(listener)).toEqual([]);
  client.send("SET c 1", `SET a ${LONG}`);
  node.evaluator.leadership.following();
  node.settle();
  node.scheduler.pass(1);
  expect(told(listener)).toEqual([]);
});

test.each([
  ["MGET long long nothing", ["keymiss nothing"]],
  ["GET nothing", ["keymiss nothing"]],
  ["LCS short nothing", ["keymiss nothing"]],
  ["LCS long nothing", ["keymiss nothing"]],
  ["PFCOUNT nothing nothing", ["keymiss nothing", "keymiss nothing"]],
  ["OBJECT ENCODING nothing", []],
  ["COPY nothing short", ["keymiss nothing"]],
  ["GETEX nothing", ["keymiss nothing"]],
])("a missing key is reported once, even by a long read: %s", (command, events) => {
  const { node, listener } = longListening();
  asked(node, command);
  expect(told(listener)).toEqual(events);
  asked(node, "MULTI", "INCR short", command, "INCR short", "EXEC");
  expect(told(listener)).toEqual(["incrby short", ...events, "incrby short"]);
  const { keyspaceMissesTotal } = node.server.statistics;
  asked(node, command);
  expect(node.server.statistics.keyspaceMissesTotal - keyspaceMissesTotal).toBe(Math.max(1, events.length));
});
