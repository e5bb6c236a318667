// The problems of search indexes and feeds.
import type { Outcome } from "../../../../../src/database/search/threads/engine";
import type { BareCluster } from "../../../../sim/recovery/bare-cluster";
import { simulated } from "./advice-case";

const ALONE = { nodes: 1 };

/** Builds an index on a disk that changes the outcomes of its work. Returns the function that repairs the disk. */
async function indexOn(
  cluster: BareCluster,
  disk: (outcome: Outcome<unknown>) => Outcome<unknown>,
): Promise<() => void> {
  const member = cluster.member(1);
  await cluster.send(member, "HSET book:1 title north");
  await cluster.send(member, "FT.CREATE earlier PREFIX 1 other: SCHEMA title TEXT");
  const [thread] = member.node!.redis.search.loaded.indexes["threads"].all;
  const call = thread!.call.bind(thread);
  thread!.call = (name, input, done) =>
    call(name, input, (outcome) =>
      done(["open", "update", "chore"].includes(name) ? (disk(outcome) as typeof outcome) : outcome),
    );
  await cluster.send(member, "FT.CREATE books PREFIX 1 book: SCHEMA title TEXT");
  return () => void Object.assign(thread!, { call });
}

async function blockFeed(cluster: BareCluster): Promise<() => Promise<unknown>> {
  const member = cluster.member(1);
  await cluster.send(member, "FEED CREATE users MATCH user:*");
  await cluster.send(member, "SET basalt:feed:users mine");
  await cluster.send(member, "SET user:1 Ada");
  return () => cluster.send(member, "DEL basalt:feed:users");
}

export const FEATURE_CASES = [
  simulated({
    kind: "indexFails",
    problem: /search index(es)? that keeps? failing/,
    advice: "Check its disk",
    options: ALONE,
    cause: ({ cluster }) => indexOn(cluster, () => ({ code: "SEARCH_FAILED", message: "disk I/O error" })),
  }),
  simulated({
    kind: "indexPaused",
    problem: /no disk space to build a search index/,
    advice: "enlarge the disk",
    options: ALONE,
    cause: ({ cluster }) =>
      indexOn(cluster, (outcome) =>
        "output" in outcome ? { output: { ...(outcome.output as object), isDiskShort: true } } : outcome,
      ),
  }),
  simulated({
    kind: "feedBehind",
    problem: /feed that cannot deliver/,
    advice: "basalt feed list",
    options: ALONE,
    async cause({ cluster }) {
      const unblock = await blockFeed(cluster);
      return async () => {
        expect(JSON.stringify(await cluster.send(cluster.member(1), "FEED LIST"))).toMatch(/blocked/);
        await unblock();
      };
    },
  }),
  simulated({
    kind: "feedGap",
    problem: /feed with a recent gap/,
    advice: "read the keys again",
    options: ALONE,
    async cause({ cluster }) {
      const member = cluster.member(1);
      for (const command of [
        "FEED CREATE users MATCH user:*",
        "SET user:1 Ada",
        "DEL basalt:feed:users",
        "SET user:2 Grace",
      ]) {
        await cluster.send(member, command);
        await cluster.sleep(1500);
      }
      return () => cluster.send(member, "MGET user:1 user:2");
    },
  }),
];
