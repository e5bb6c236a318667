// `basalt export redis://…` with the real command line, from three shards on three nodes to current and older servers.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../src/base/primitives/index";
import { TypedClient, itemsOf, render } from "../../compat/typed-client";
import { ShardedNodes } from "../../support/processes/sharded-nodes";
import { TargetServer, send } from "../../support/processes/target-server";
import { DATA } from "../../support/processes/transfer-data";
import { checker } from "../installation/programs";
import { roundOf } from "./source-load";
import { TransferProcess } from "./transfer-process";

const SUCCESS = { code: 0, output: expect.stringContaining("The target has everything") };

/** Writes through one node until it is stopped. A command may fail during a failover. */
function startLoad(port: number): () => Promise<number> {
  const random = new SeededRandom(Number(process.env["BASALT_TEST_SEED"] ?? 55));
  let [rounds, isStopping] = [0, false];
  const running = (async () => {
    const client = await TypedClient.connect(port);
    for (; !isStopping; rounds++, await sleep(5)) {
      const commands = roundOf("basalt", random, `t${random.below(40)}`);
      const rare = random.chance(0.01)
        ? [
            random.pick([
              ["SWAPDB", "0", "1"],
              ["SWAPDB", "2", "1"],
            ]),
          ]
        : [];
      const flush = random.chance(0.005) ? [["SELECT", "2"], ["FLUSHDB"]] : [];
      await client.pipeline([["SELECT", String(random.below(3))], ...commands, ...rare, ...flush]);
    }
    await client.close();
  })();
  return async () => {
    isStopping = true;
    await running;
    return rounds;
  };
}

/** Reads some keys of each type with ordinary commands. This does not rely on the export's own comparison. */
async function contentOf(port: number): Promise<string[]> {
  const client = await TypedClient.connect(port);
  const content: string[] = [];
  for (const database of ["0", "1", "2"]) {
    await client.call("SELECT", database);
    const reads = Array.from({ length: 40 }, (_, tag) =>
      [
        "GET @counter",
        "GET @text",
        "LRANGE @other 0 -1",
        "SORT @set ALPHA",
        "ZRANGE @zset0 0 -1",
        "XRANGE @log - +",
        "XPENDING @stream a",
        "HPEXPIRETIME @small FIELDS 3 f0 f1 g0",
        "PEXPIRETIME @session0",
      ].map((line) => line.replace("@", `{t${tag}}:`).split(" ")),
    ).flat();
    content.push(...(await client.pipeline(reads)).map((reply) => render(reply).replace(/NOGROUP.*/, "")));
    content.push(
      ...itemsOf(await client.call("KEYS", "*"))
        .map(({ value }) => `${database} ${String(value)}`)
        .sort(),
    );
  }
  await client.close();
  return content;
}

test.each(["redis-8", "valkey-9"] as const)(
  "%s gets everything under load, although the command, a node and the target are killed",
  async (maker) => {
    const nodes = await ShardedNodes.start("way-back");
    const target = await TargetServer.start([], checker(maker));
    const start = (id: number) => new TransferProcess("export", nodes.portOf(id), target.url, "--follow");
    let run: TransferProcess | undefined;
    try {
      await send(
        nodes.portOf(1),
        "SELECT 5",
        ...Array.from({ length: 60 }, (_, page) => [
          "MSET",
          ...Array.from({ length: 500 }, (__, at) => [`key:${page}:${at}`, "x"]).flat(),
        ]),
      );
      const stopLoad = startLoad(nodes.portOf(1));

      // During the first copy.
      run = start(2);
      await run.says("Copying all keys");
      await sleep(300);
      await run.kill();
      run = start(2);
      await run.says("is up to date");
      expect(run.output).toContain("Going on from the feed");

      // The target falls back to an earlier state.
      await send(target.port, "SAVE");
      await sleep(1500);
      await target.kill();
      await target.start();
      await run.says("is up to date", 2);

      // The export's own node fails, and stays away for a while.
      await nodes.kill(2);
      await run.says("is up to date", 3);
      await nodes.start(2);
      expect(run.output).not.toContain("copied again");

      await run.kill();
      await nodes.kill(3);
      run = start(2);
      await run.says("is up to date");
      await sleep(2000);
      expect(await stopLoad()).toBeGreaterThan(50);
      run.child.kill("SIGINT");
      expect(await run.outcome).toEqual(SUCCESS);
      const content = await contentOf(nodes.portOf(1));
      expect(content.filter((line) => line.endsWith(":large")).length).toBeGreaterThan(10);
      expect(await contentOf(target.port)).toEqual(content);
      expect(await send(target.port, "SELECT 5", "DBSIZE")).toBe("30000");
    } finally {
      await run?.kill();
      await target.stop();
      await nodes.stop();
    }
  },
  300_000,
);

test("nodes in cluster mode hand out all keys, also a value that is too large to forward", async () => {
  const nodes = await ShardedNodes.start("way-back");
  const target = await TargetServer.start([], checker("valkey-9"));
  try {
    await send(nodes.portOf(1), ...DATA, "SETRANGE huge 140000000 x", "HSETEX fields EX 5000 FIELDS 1 a b");
    for (const id of [1, 2, 3]) await nodes.kill(id);
    await Promise.all([1, 2, 3].map((id) => nodes.start(id, "--cluster-mode", "yes")));
    // At least one of the two does not lead the shard of the large value.
    for (const id of [1, 2]) {
      const run = new TransferProcess(
        "export",
        nodes.portOf(id),
        target.url,
        "--follow",
        "--replace-all",
        "yes",
      );
      await run.says("is up to date");
      run.child.kill("SIGINT");
      expect(await run.outcome).toEqual(SUCCESS);
      expect(await send(target.port, "SELECT 3", "DBSIZE")).toBe("1502");
      expect(await send(target.port, "SELECT 3", "STRLEN huge")).toBe("140000001");
    }
  } finally {
    await target.stop();
    await nodes.stop();
  }
}, 300_000);

test("Redis 6 gets all values in its own format, and the export names what it lacks", async () => {
  const nodes = await ShardedNodes.start("way-back");
  const target = await TargetServer.start([], checker("redis-6"));
  try {
    await send(nodes.portOf(1), ...DATA, "HSETEX fields EX 5000 FIELDS 1 a b", "JSON.SET document $ {}");
    const { code, output } = await new TransferProcess("export", nodes.portOf(1), target.url).outcome;
    expect([code, output.match(/^Differs: "[^"]*"/gm)?.sort()]).toEqual([
      1,
      ['Differs: "document"', 'Differs: "fields"', 'Differs: "the library of functions library"'],
    ]);
    expect(output).toContain("needs Redis 7.4 or Valkey 9");
    for (const command of ["XPENDING stream group", "XRANGE stream - +", "LRANGE list 0 -1"])
      expect(await send(target.port, command)).toBe(await send(nodes.portOf(1), command));
  } finally {
    await target.stop();
    await nodes.stop();
  }
}, 300_000);
