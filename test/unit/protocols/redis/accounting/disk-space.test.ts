// Tests which commands a leader refuses while its disk is short of space, alone, in transactions and in a cluster.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { ALL_COMMANDS, CommandTable } from "../../../../../src/protocols/redis/index";
import { ReplyError } from "../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { RedisCluster, newShardedCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";

const REFUSED =
  "OOM command not allowed when the leader has less free disk space than 'min-free-disk'. Delete data or enlarge the disk";

test("while the disk is short of space, data can be read and deleted, but not added", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("MSET", "a", 1, "b", 2, "c", 3);
  client.call("HSET", "h", "f", 1);
  node.disk.isShort = true;
  for (const request of ["SET a 2", "INCR a", "APPEND a x", "HSET h g 1", "COPY a d", "SETBIT a 1 1"]) {
    expect([request, client.call(...request.split(" "))]).toEqual([request, REFUSED]);
  }
  expect(client.call("GET", "a")).toBe("1");
  expect(client.call("DEL", "a")).toBe(1);
  expect(client.call("UNLINK", "b")).toBe(1);
  expect(client.call("HDEL", "h", "f")).toBe(1);
  expect(client.call("PEXPIRE", "c", 1)).toBe(1);
  expect(client.call("CONFIG", "SET", "min-free-disk", 0)).toBe("OK");
  expect(client.call("FLUSHALL")).toBe("OK");
  expect(client.call("DBSIZE")).toBe(0);
  node.disk.isShort = false;
  expect(client.call("SET", "a", 1)).toBe("OK");
});

test("commands that copy a value row by row count as adding data, although Redis does not mark them", () => {
  const table = new CommandTable(ALL_COMMANDS);
  const adding = table.everyCommand.filter(
    ({ addsData, spec }) => addsData && !spec.flags.includes("denyoom"),
  );
  expect(adding.map(({ name }) => name).sort()).toEqual(["move", "rename", "renamenx"]);
});

test("a command that is refused between MULTI and EXEC aborts the transaction", () => {
  const node = new RedisNode();
  const client = node.connect();
  node.disk.isShort = true;
  expect(client.pipeline(["MULTI"], ["DEL", "a"], ["SET", "a", 1], ["EXEC"]).map(textOf)).toEqual([
    "OK",
    "QUEUED",
    REFUSED,
    "EXECABORT Transaction discarded because of previous errors.",
  ]);
  expect(client.pipeline(["MULTI"], ["DEL", "a"], ["EXEC"])).toEqual(["OK", "QUEUED", [0]]);
});

test("if the space ran out after a command was queued, EXEC runs nothing and says why", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(["MULTI"], ["SET", "a", 1]);
  node.disk.isShort = true;
  expect(client.call("EXEC")).toBe(`EXECABORT Transaction discarded because of: ${REFUSED}`);
  expect(client.call("EXISTS", "a")).toBe(0);
  // The refused transaction has left nothing behind.
  expect(client.pipeline(["MULTI"], ["GET", "a"], ["EXEC"])).toEqual(["OK", "QUEUED", [null]]);
});

test("INFO shows the free space, the limit and the shortage", () => {
  const node = new RedisNode({ limits: { minFreeDiskBytes: 5 } });
  node.disk.isShort = true;
  const text = String(node.connect().call("INFO", "persistence"));
  expect(text).toContain("disk_free_bytes:1073741824\r\ndisk_min_free_bytes:5\r\ndisk_is_short:1\r\n");
});

test("in a cluster, the disk of the leader decides, whichever node the client uses", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const follower = cluster.connect(2);
  cluster.node(2).disk.isShort = true;
  expect(follower.call("SET", "a", 1)).toBe("OK");
  cluster.node(2).disk.isShort = false;
  cluster.node(1).disk.isShort = true;
  expect(follower.call("SET", "a", 2)).toBe(REFUSED);
  expect(follower.call("GET", "a")).toBe("1");
  follower.call("MULTI");
  expect(follower.call("SET", "a", 2)).toBe("QUEUED");
  expect(follower.call("EXEC")).toMatch(
    /^EXECABORT Transaction discarded because of: OOM .* the leader has less/,
  );
  expect(follower.call("DEL", "a")).toBe(1);
});

test("a leader with space refuses data, too, if too few other nodes have space", () => {
  const node = new RedisNode();
  node.disk.othersAreShort = true;
  const client = node.connect();
  expect(client.call("SET", "a", 1)).toBe(
    "OOM command not allowed when too few nodes of the cluster have as much free disk space as 'min-free-disk'. Delete data or enlarge the disks",
  );
  expect(client.call("DEL", "a")).toBe(0);
});

function textOf(reply: Reply): Reply {
  return reply instanceof ReplyError ? reply.message : reply;
}

test("with several groups, a node refuses data for the groups that it leads", () => {
  const cluster = newShardedCluster();
  cluster.node(2).disk.isShort = true;
  const keys = Array.from({ length: 20 }, (_, i) => `key:${i}`);
  const replies = [1, 2, 3].map((node) => {
    const client = cluster.connect(node);
    return keys.map((key) => client.call("SET", key, 1));
  });
  const expected = keys.map((key) => (slotOfString(key) % 3 === 1 ? REFUSED : "OK"));
  expect(new Set(expected).size).toBe(2);
  expect(replies).toEqual([expected, expected, expected]);
});
