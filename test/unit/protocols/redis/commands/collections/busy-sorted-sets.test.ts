// Tests a sorted set that gets thousands of changes in a row, so that the nodes of its tree are held.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { RedisNode } from "../../redis-node";

// Long members make small leaves, and so a tree with several levels.
test.each([
  ["different scores", 100_000, 10],
  ["few scores and long members", 3, 150],
])("a busy sorted set with %s keeps its order and its ranks", (_, scores, memberBytes) => {
  const random = new SeededRandom(scores);
  const node = new RedisNode({ hotRowsBytes: 1 << 20 });
  node.isInMemory = () => random.chance(0.9);
  const client = node.connect();
  const model = new Map<string, number>();
  const sorted = (): string[] =>
    [...model].sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1)).map(([member]) => member);
  for (let turn = 1; turn <= 40; turn++) {
    const commands = Array.from({ length: 200 }, () => {
      const [member, score] = [String(random.below(4000)).padEnd(memberBytes, "x"), random.below(scores) - 1];
      model.set(member, score);
      return ["ZADD", "z", score, member];
    });
    const popped = sorted().slice(0, 30);
    for (const member of popped) model.delete(member);
    const replies = client.pipeline(...commands, ...popped.map(() => ["ZPOPMIN", "z"]));
    expect(replies.slice(commands.length).map((reply) => (reply as string[])[0])).toEqual(popped);
    if (turn % 10 !== 0) continue;
    const members = sorted();
    expect(client.call("ZRANGE", "z", 0, -1)).toEqual(members);
    const ranks = Array.from({ length: 50 }, () => random.below(members.length));
    expect(client.pipeline(...ranks.map((rank) => ["ZRANK", "z", members[rank]!]))).toEqual(ranks);
  }
});
