// Feeds show the values of strings that have rows of their own.
import { FeedCluster } from "../../../../sim/feeds/feed-cluster";

test("a feed has the latest value of a long string, also after a transaction over several shards", async () => {
  const cluster = await FeedCluster.start();
  const [key, copy, other] = [cluster.keyIn(2), cluster.keyIn(3), cluster.keyIn(1, "other")];
  await cluster.send("FEED CREATE f MATCH k* VALUES 65536");
  const alone = (command: string): string[] => [command];
  const spanning = (command: string): string[] => ["MULTI", `INCR ${other}`, command, "EXEC"];
  for (const form of [alone, spanning]) {
    for (const command of [
      `SET ${key} ${"x".repeat(40_000)}`,
      `SETRANGE ${key} 100 patch`,
      `APPEND ${key} end`,
      `SETBIT ${key} 7 1`,
      `EXPIRE ${key} 1000`,
      `SETRANGE ${key} 50 ${"y".repeat(20_000)}`,
      `SETRANGE ${key} 60 again`,
      `COPY ${key} ${copy} REPLACE`,
      `SET ${key} ${"z".repeat(30_000)}`,
    ]) {
      await cluster.send(...form(command));
      const value = await cluster.send(`GET ${key}`);
      const name = `${form.name} ${command.slice(0, 20)}`;
      expect([name, (await cluster.news("f")).map((entry) => entry.value === value)]).toEqual([name, [true]]);
    }
  }
});
