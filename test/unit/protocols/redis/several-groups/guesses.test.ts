// Scripts over several groups that use large collections. Their members count as absent until they are read.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { newShardedCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";

/** Keys of groups 1, 1 and 3. */
const [HASH, SET, SORTED] = ["a", "b", "foo"] as const;
const IN_GROUP_2 = "k1";
const MEMBERS = 300;
/** Runs the commands in its argument, which are separated by commas. */
const RUN = `
  local replies = {}
  for command in string.gmatch(ARGV[1], "[^,]+") do
    local words = {}
    for word in string.gmatch(command, "%S+") do words[#words + 1] = word end
    replies[#replies + 1] = redis.call(unpack(words))
  end
  return replies`;

function filled() {
  const cluster = newShardedCluster();
  const [client, single] = [cluster.connect(1), new RedisNode().connect()];
  const members = Array.from({ length: MEMBERS }, (_, at) => `m${at}`);
  for (const each of [client, single]) {
    each.call("HSET", HASH, ...members.flatMap((member) => [member, 1]));
    each.call("SADD", SET, ...members);
    each.call("ZADD", SORTED, ...members.flatMap((member) => [1, member]));
  }
  const { transactions } = cluster.node(1);
  const request = transactions.request.bind(transactions);
  let reads = 0;
  transactions.request = (node, group, message, done): void => {
    if (message.kind === "read") reads++;
    request(node, group, message, done);
  };
  /** Compares the replies with those of a single server. Returns the number of reads. */
  return (commands: readonly string[]): number => {
    reads = 0;
    const words = ["EVAL", RUN, 2, HASH, SORTED, commands.join()];
    expect([commands, client.call(...words)]).toEqual([commands, single.call(...words)]);
    return reads;
  };
}

test("new members are read together, and the usual rows in the first round", () => {
  const run = filled();
  const adding = (round: number): string[] =>
    Array.from({ length: 20 }, (_, at) => `new${round}:${at}`).flatMap((member) => [
      `HSET ${HASH} ${member} 1`,
      `SADD ${SET} ${member}`,
    ]);
  const reads = [1, 2, 3].map((round) => run(adding(round)));
  expect(reads[0]).toBeLessThanOrEqual(5);
  expect(reads[2]).toBeLessThan(reads[0]!);
});

test("a wrong guess changes no reply and no data", () => {
  const run = filled();
  const random = new SeededRandom(1);
  const member = (): string => `m${random.below(MEMBERS + 20)}`;
  const commands = [
    () => `HINCRBY ${HASH} ${member()} 1`,
    () => `HDEL ${HASH} ${member()}`,
    () => `HLEN ${HASH}`,
    () => `HSCAN ${HASH} 0 COUNT 5`,
    () => `SADD ${SET} ${member()}`,
    () => `SREM ${SET} ${member()}`,
    () => `SINTERCARD 2 ${SET} ${SET}`,
    () => `ZADD ${SORTED} 1 ${member()}`,
    () => `ZINCRBY ${SORTED} 1 ${member()}`,
    () => `ZREM ${SORTED} ${member()}`,
    () => `ZRANK ${SORTED} ${member()}`,
    () => `ZPOPMIN ${SORTED}`,
    () => `ZRANGE ${SORTED} -3 -1`,
  ];
  for (let script = 0; script < 60; script++) run(Array.from({ length: 12 }, () => random.pick(commands)()));
  // Each member of the tree is there twice while the guesses last.
  const all = Array.from({ length: MEMBERS }, (_, at) => `m${at}`);
  run([
    ...all.map((each) => `ZADD ${SORTED} 1 ${each}`),
    ...all.slice(9).map((each) => `ZREM ${SORTED} ${each}`),
  ]);
  run([`HGETALL ${HASH}`, `SMEMBERS ${SET}`, `ZRANGE ${SORTED} 0 -1 WITHSCORES`]);
});

test.each([
  ["HRANDFIELD", HASH],
  ["SRANDMEMBER", SET],
  ["SPOP", SET],
])("%s finds the members that it has drawn from a range", (command, key) => {
  const client = newShardedCluster().connect(1);
  const members = Array.from({ length: 6000 }, (_, at) => `m${at}`);
  if (key === SET) client.call("SADD", SET, ...members);
  else client.call("HSET", HASH, ...members.flatMap((member) => [member, 1]));
  const count = command === "SPOP" ? 101 : 2;
  const [drawn] = client.call("EVAL", RUN, 2, HASH, SORTED, `${command} ${key} ${count}`) as string[][];
  expect(new Set(drawn).size).toBe(count);
});

test("a command does not fail for a group that only its usual rows need", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const run = (command: string) => client.call("EVAL", RUN, 2, HASH, IN_GROUP_2, command);
  for (const count of [1, 2, 3]) expect(run(`INCR ${SORTED}`)).toEqual([count]);
  Object.defineProperty(cluster.node(1).server.placement.all[2], "leader", { value: 0 });
  expect(run(`INCR ${IN_GROUP_2}`)).toEqual([1]);
});
