// Consumers that poll in vain, and deletions with KEEPREF, DELREF and ACKED. Redis 8.8 gives the same replies.
import type { Reply } from "../../../../../../src/formats/resp/index";
import { RedisNode } from "../../redis-node";

function withStream(length: number) {
  const node = new RedisNode();
  const client = node.connect();
  const call = (line: string): Reply => client.call(...line.split(" "));
  client.pipeline(...Array.from({ length }, (_, at) => ["XADD", "s", at + 1, "a", "b"]));
  call("XGROUP CREATE s g 0 MKSTREAM");
  const ids = (): number[] => (call("XRANGE s - +") as string[][]).map(([id]) => parseInt(id!, 10));
  const pending = (group: string): Reply => (call(`XPENDING s ${group}`) as Reply[])[0]!;
  return { node, client, call, ids, pending };
}

test.each(["XREADGROUP GROUP g c STREAMS s >", "XCLAIM s g c 0 1", "XAUTOCLAIM s g c 0 0"])(
  "%s creates its consumer and keeps it alive, with a write only every ten seconds",
  (poll) => {
    const { node, call } = withStream(0);
    const { evaluator } = node.server;
    call(poll);
    const before = evaluator.releasedSequence;
    for (let second = 0; second < 15; second++) {
      node.advance(1000);
      call(poll);
      const [[, name, , , , idle, , inactive]] = call("XINFO CONSUMERS s g") as [Reply[]];
      expect([name, Number(idle) < 100, inactive]).toEqual(["c", true, -1]);
    }
    expect(evaluator.releasedSequence - before).toBe(1);
  },
);

test("a consumer exists while it waits", () => {
  const { node, client, call } = withStream(0);
  node.connect().send("XREADGROUP GROUP g c BLOCK 0 STREAMS s >".split(" "));
  client.call("PING");
  expect(call("XGROUP CREATECONSUMER s g c")).toBe(0);
});

test("XACKDEL and XDELEX delete an entry when the rule allows it", () => {
  const { call, ids, pending } = withStream(7);
  for (const line of [
    "XGROUP CREATE s h 0",
    "XREADGROUP GROUP g c COUNT 5 STREAMS s >",
    "XREADGROUP GROUP h c COUNT 3 STREAMS s >",
  ])
    call(line);
  expect(call("XACKDEL s g ACKED IDS 4 1 4 6 99")).toEqual([2, 2, -1, -1]);
  expect(call("XACKDEL s h ACKED IDS 2 1 1")).toEqual([1, -1]);
  expect(call("XDELEX s IDS 3 2 6 1 ACKED")).toEqual([2, 2, -1]);
  expect([call("XDELEX s IDS 1 2"), pending("g"), pending("h")]).toEqual([[1], 3, 2]);
  expect(call("XACKDEL s h IDS 1 2")).toEqual([1]);
  expect([call("XDELEX s DELREF IDS 2 2 3"), pending("g"), pending("h")]).toEqual([[-1, 1], 1, 0]);
  expect([call("XDELEX no IDS 2 1 2"), call("XACKDEL s no IDS 1 4")]).toEqual([[-1, -1], [-1]]);
  expect(call("XDELEX s IDS 2 4 x")).toMatch(/Invalid stream ID/);
  expect(ids()).toEqual([4, 5, 6, 7]);
});

test.each([8, 3000])("trimming %d entries follows ACKED and DELREF", (length) => {
  const { call, ids, pending } = withStream(length);
  call("XREADGROUP GROUP g c COUNT 6 STREAMS s >");
  call("XACK s g 2 4 5 6");
  expect([call(`XTRIM s MAXLEN ${length - 2} ACKED`), call("XTRIM s ACKED MINID 6")]).toEqual([2, 1]);
  expect(ids().slice(0, 4)).toEqual([1, 3, 6, 7]);
  call("XREADGROUP GROUP g c STREAMS s >");
  call("XADD s DELREF MAXLEN 2 9999 a b");
  expect([ids(), pending("g")]).toEqual([[length, 9999], 1]);
});

test.each([
  ["XTRIM s MAXLEN 2", 2],
  ["XTRIM s MAXLEN 0", 0],
  ["XDEL s 2", null],
])("a group that has lost unread entries to %s has no lag when it has read the others", (removal, lag) => {
  const { call } = withStream(5);
  const shownLag = (): Reply => (call("XINFO GROUPS s") as Reply[][])[0]!.at(-1)!;
  call("XREADGROUP GROUP g c COUNT 1 STREAMS s >");
  call(removal);
  expect(shownLag()).toBe(lag);
  call("XREADGROUP GROUP g c STREAMS s >");
  expect(shownLag()).toBe(0);
});
