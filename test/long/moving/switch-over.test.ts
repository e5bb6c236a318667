// The steps of docs/moving-from-redis.md, with the real command line: a Redis 8 cluster and a Valkey 9 server, each under load,
// are followed into three shards on three nodes.
import { setTimeout as sleep } from "node:timers/promises";
import { TypedClient, itemsOf, render } from "../../compat/typed-client";
import { ShardedNodes } from "../../support/processes/sharded-nodes";
import { SourceLoad } from "./source-load";
import { Sources } from "./sources";
import type { SourceServer } from "./sources";
import { TransferProcess } from "./transfer-process";

/** Fields, values and times by ordinary commands. This does not rely on the code of --check. */
async function fieldsOf(client: TypedClient, key: string): Promise<string[]> {
  const fields = itemsOf(await client.call("HKEYS", key))
    .map(({ value }) => String(value))
    .sort();
  const reads = fields.flatMap((field) => [
    ["HGET", key, field],
    ["HPEXPIRETIME", key, "FIELDS", "1", field],
  ]);
  return [...fields, ...(await client.pipeline(reads)).map(render)];
}

test.each([
  ["a Redis 8 cluster", "redis-8", (sources: Sources) => sources.cluster(3)],
  [
    "a Valkey 9 server",
    "valkey-9",
    async (sources: Sources): Promise<SourceServer[]> => [await sources.server()],
  ],
] as const)(
  "%s is followed into three shards, and --check finds no difference",
  async (_, maker, start) => {
    const sources = new Sources(maker);
    const nodes = await ShardedNodes.start("switch-over");
    let follow: TransferProcess | undefined;
    try {
      const masters = await start(sources);
      const { url } = masters.at(-1)!;
      const load = new SourceLoad(maker, masters);
      await load.write(600);
      load.start();

      // 1. Start the copy, and wait until it is up to date.
      follow = new TransferProcess("import", nodes.portOf(2), url, "--follow");
      await follow.says("is up to date");
      const copied = load.commands;
      await sleep(8000);
      // 2. Stop the applications.
      await load.stop();
      expect(load.commands - copied).toBeGreaterThan(2000);
      // 3. End the copy.
      follow.child.kill("SIGINT");
      const ended = await follow.outcome;
      expect(ended).toEqual({ code: 0, output: expect.stringContaining("Basalt has everything") });
      expect(ended.output).not.toContain("copied again");
      // 4. Compare.
      const check = await new TransferProcess("import", nodes.portOf(3), url, "--check").outcome;
      expect(check).toEqual({
        code: 0,
        output: expect.stringMatching(/\d{3} keys are compared.* no difference/),
      });

      // 5. Start the applications.
      const basalt = await TypedClient.connect(nodes.portOf(1));
      const { client } = masters[0]!;
      const keys = itemsOf(await client.call("KEYS", "*:large")).map(({ value }) => String(value));
      expect(keys.length).toBeGreaterThan(5);
      for (const key of keys) expect(await fieldsOf(basalt, key)).toEqual(await fieldsOf(client, key));
      const [field = ""] = await fieldsOf(basalt, keys[0]!);
      await basalt.call("HPERSIST", keys[0]!, "FIELDS", "1", field);
      await basalt.close();
      expect(await new TransferProcess("import", nodes.portOf(3), url, "--check").outcome).toEqual({
        code: 1,
        output: expect.stringContaining(`"${keys[0]}" in database 0: its fields expire at other times`),
      });
    } finally {
      follow?.child.kill("SIGKILL");
      await sources.stop();
      await nodes.stop();
    }
  },
  300_000,
);
