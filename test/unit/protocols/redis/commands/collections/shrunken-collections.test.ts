// Reads of sets and hashes that have just lost most of their elements. Until the removal is applied, storage still has the
// rows, so a page can be empty although more elements follow.
import { keyHashOfString } from "../../../../../../src/base/primitives/index";
import { RedisNode } from "../../redis-node";

const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `m${at}`);

test("SSCAN of a small set with rows of its own ends when it runs as a long read", () => {
  const node = new RedisNode();
  const client = node.connect();
  const members = [...names(99), "x".repeat(10_000)];
  const removed = names(1000).slice(99);
  client.call("SADD", "set", ...members, ...removed);
  // Each read takes so long that the command begins again over a pinned view.
  node.isInMemory = () => {
    node.advance(5);
    return true;
  };
  const replies = client.pipeline(["SREM", "set", ...removed], ["SSCAN", "set", 0]);
  const [second, found] = replies[1] as [string, string[]];
  for (let cursor = second; cursor !== "0";) {
    const [next, page] = client.call("SSCAN", "set", cursor) as [string, string[]];
    found.push(...page);
    cursor = next;
  }
  expect(found.sort()).toEqual(members.sort());
});

test("the encoding does not depend on whether a removal is applied", () => {
  const client = new RedisNode().connect();
  const all = names(900);
  client.call("SADD", "set", ...all);
  client.call("HSET", "hash", ...all.flatMap((name) => [name, "v"]));
  const replies = client.pipeline(
    ["SREM", "set", ...all.slice(100)],
    ["HDEL", "hash", ...all.slice(100)],
    ["OBJECT", "ENCODING", "set"],
    ["OBJECT", "ENCODING", "hash"],
  );
  expect(replies).toEqual([800, 800, "listpack", "listpack"]);
});

test("random members are drawn while the first rows of the set are being removed", () => {
  const client = new RedisNode().connect();
  const all = names(1000).sort((a, b) => (keyHashOfString(a) >>> 0) - (keyHashOfString(b) >>> 0));
  client.call("SADD", "set", ...all);
  const draws = Array.from({ length: 20 }, () => ["SRANDMEMBER", "set"]);
  const replies = client.pipeline(["MULTI"], ["SREM", "set", ...all.slice(0, 900)], ...draws, ["EXEC"]);
  const [removed, ...drawn] = replies.at(-1) as unknown[];
  expect(removed).toBe(900);
  for (const member of drawn) expect(all.slice(900)).toContain(member);
});
