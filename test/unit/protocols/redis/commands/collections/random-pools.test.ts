// SPOP prepares its choices in a pool, which has to follow the later changes of the set.
import { RedisNode } from "../../redis-node";

const named = (prefix: string, length: number): string[] => Array.from({ length }, (_, at) => prefix + at);

/** A set that has rows, and a pool with all its members. */
function pooledSet(size: number) {
  const node = new RedisNode();
  const client = node.connect();
  client.call("SADD", "s", ...named("m", 300));
  for (let left = 300; left > size; left--) client.call("SPOP", "s");
  const pooled = (): string[] => [...node.server.randomPools["pools"].values()].flatMap(({ names }) => names);
  expect(pooled()).toHaveLength(size);
  return { client, pooled, members: (client.call("SMEMBERS", "s") as string[]).sort() };
}

test.each([10, 200])(
  "SPOP returns each of %i members once, also if it was removed and added again",
  (size) => {
    const { client, members } = pooledSet(size);
    for (let round = 0; round < 5; round++)
      client.pipeline(["SREM", "s", ...members.slice(1)], ["SADD", "s", ...members.slice(1)]);
    const popped = Array.from({ length: size / 10 }, () => client.call("SPOP", "s", 10) as string[]);
    expect([popped.flat().sort(), client.call("EXISTS", "s")]).toEqual([members, 0]);
  },
);

test("new members have their chance, also if their SADD names an old one", () => {
  const { client, members } = pooledSet(200);
  client.call("SADD", "s", members[0]!, ...named("new", 200));
  expect(client.call("SPOP", "s", 10)).toContainEqual(expect.stringMatching(/^new/));
});

test.each([
  ["many", "n", 5000],
  ["long", "n".repeat(60_000), 300],
])("a pool does not keep all of %s new members in memory", (_, prefix, count) => {
  const { client, pooled } = pooledSet(200);
  for (let added = 0; added < count; added += 50) client.call("SADD", "s", ...named(`${added}${prefix}`, 50));
  expect(pooled().length).toBeLessThan(count);
  expect(client.call("SCARD", "s")).toBe(200 + count);
});
