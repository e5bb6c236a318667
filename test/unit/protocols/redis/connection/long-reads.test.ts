// Tests the replies of long reads. A slow client gets the reply in parts. A client that disconnects ends the work for its
// reply. The reply shows the data as they were when the command arrived.
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const MIB = 1024 * 1024;
const LIMIT = MIB;
const LONG_BYTES = 12 * MIB;

/** A database with a large hash and a long string that consists mostly of gaps. */
function populated(): { node: RedisNode; client: CommandClient } {
  const node = new RedisNode({ outputLimitBytes: LIMIT });
  const client = node.connect();
  client.pipeline(["SETRANGE", "s", 6 * MIB, "middle"], ["SETRANGE", "s", LONG_BYTES - 1, "e"]);
  const fields = Array.from({ length: 8000 }, (_, i) => [`field:${10_000 + i}`, "v".repeat(200)]).flat();
  for (let i = 0; i < fields.length; i += 4000) client.call("HSET", "h", ...fields.slice(i, i + 4000));
  return { node, client };
}

/** Commands with the total size of the texts in their replies. */
const COMMANDS: readonly (readonly [name: string, words: readonly string[], replyBytes: number])[] = [
  ["GET", ["GET", "s"], LONG_BYTES],
  ["GETRANGE", ["GETRANGE", "s", "5", "-5"], LONG_BYTES - 9],
  ["MGET", ["MGET", "s", "none", "s"], 2 * LONG_BYTES],
  ["HGETALL", ["HGETALL", "h"], 8000 * 211],
];

test.each(COMMANDS)(
  "%s sends its reply in parts, only as fast as the client reads",
  (_, words, replyBytes) => {
    const { node, client } = populated();
    const slow = node.connect();
    slow.socket.takesAll = false;
    slow.send(words, ["PING"]);
    let most = 0;
    let blocks = 0;
    const replies: unknown[] = [];
    for (let turn = 0; replies.length < 2; turn++) {
      node.turn();
      most = Math.max(most, node.pool.lentBytes);
      if (turn % 7 !== 0) continue;
      slow.drain();
      blocks += slow.socket.received.length;
      replies.push(...slow.taken());
    }
    expect(sizeOf(replies[0])).toBe(replyBytes);
    expect(replies[1]).toBe("PONG");
    expect(blocks).toBeGreaterThan(3);
    expect(most).toBeLessThan(LIMIT + 6 * MIB);
    expect(client.call("STRLEN", "s")).toBe(LONG_BYTES);
  },
);

function sizeOf(reply: unknown): number {
  if (Array.isArray(reply)) return reply.reduce((sum: number, item: unknown) => sum + sizeOf(item), 0);
  return typeof reply === "string" ? reply.length : 0;
}

test.each(COMMANDS)(
  "%s ends when its client disconnects and leaves no memory or snapshot in use",
  (_, words) => {
    for (const turns of [0, 1, 3]) {
      const { node, client } = populated();
      const gone = node.connect();
      gone.socket.takesAll = false;
      gone.send(words, ["PING"]);
      for (let i = 0; i < turns; i++) node.turn();
      gone.socket.take();
      gone.close();
      for (let i = 0; i < 10; i++) node.turn();
      expect(node.pool.lentBytes).toBe(0);
      expect(node.kv.storage.statistics()["pinnedSnapshots"]).toBe(0);
      expect(client.call("PING")).toBe("PONG");
    }
  },
);

test("a long read does not show later writes", () => {
  const { node, client } = populated();
  const reader = node.connect();
  reader.socket.takesAll = false;
  reader.send(["HGETALL", "h"]);
  for (let i = 0; i < 3; i++) node.turn();
  client.pipeline(["DEL", "h"], ["HSET", "h", "field:10001", "new"]);
  const replies: unknown[] = [];
  while (replies.length === 0) {
    node.turn();
    reader.drain();
    replies.push(...reader.taken());
  }
  const items = replies[0] as string[];
  expect(items).toHaveLength(16_000);
  expect(items).not.toContain("new");
});

test("a long reply that leaves out an expired key is sent only after its time is logged", () => {
  const { node, client } = populated();
  client.call("SET", "short", "x", "PX", 10);
  node.kv.clock.wall += 10;
  const reader = node.connect();
  reader.send(["MGET", "short", "s"]);
  const { lastIndex } = node.kv.group;
  for (let i = 0; i < 5; i++) {
    // Everything runs except the commit of the time.
    node.kv.loadAll();
    node.kv.scheduler.pass(1);
  }
  expect(node.kv.group.lastIndex).toBe(lastIndex + 1);
  expect(reader.socket.received).toHaveLength(0);
  node.kv.commitAll();
  node.kv.scheduler.pass(1);
  expect(reader.socket.received.length).toBeGreaterThan(0);
});

test("a key that a long reply left out as expired stays expired, even if the clock goes back", () => {
  const { node, client } = populated();
  client.call("SET", "short", "x", "PX", 10);
  node.kv.clock.wall += 10;
  const [first, none] = client.call("MGET", "s", "short") as (string | null)[];
  expect(first).toHaveLength(LONG_BYTES);
  expect(none).toBeNull();
  node.kv.clock.wall -= 10;
  expect(client.call("EXISTS", "short")).toBe(0);
});

test("DBSIZE does not wait for the end of another client's long write", () => {
  const { node, client } = populated();
  const { clock, evaluator } = node.kv;
  // Without an expired key, DBSIZE would read nothing.
  client.call("SET", "expired", "x", "PX", 5);
  clock.wall += 10;
  client.send(["SET", "new", "x"]);
  clock.wall += 10;
  let end: (() => void) | undefined;
  const ended = jest.fn();
  evaluator.longWrites.run(function* () {
    yield (resume) => {
      end = resume;
    };
  }, ended);
  expect(node.connect().call("DBSIZE")).toBe(3);
  expect(ended).not.toHaveBeenCalled();
  end?.();
  expect(ended).toHaveBeenCalled();
});

test.each(["DBSIZE", "INFO"])("%s stops counting when its client disconnects", (command) => {
  const { node, client } = populated();
  client.call("SET", "expired", "x", "PX", 5);
  node.kv.clock.wall += 10;
  const gone = node.connect();
  gone.send([command]);
  expect(node.kv.storage.statistics()["pinnedSnapshots"]).toBe(1);
  gone.close();
  expect(node.kv.storage.statistics()["pinnedSnapshots"]).toBe(0);
  node.turn();
});
