// A primary of three nodes and two standbys: interrupted switches, restarts, and clean stops.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../../support/cluster/deadlines";
import { withCluster } from "../../../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../../../support/cluster/process-cluster";
import { basalt } from "../../../../support/processes/archive-commands";
import { ENTRY, temporaryDirectory } from "../../../../support/processes/basalt-process";
import type { BasaltProcess } from "../../../../support/processes/basalt-process";
import { ConnectionLost, RedisClient } from "../../../../support/processes/redis-client";
import { adminAddressOf, standbyStatus, startStandby } from "../../../../support/processes/standbys";

const NODES = [1, 2, 3];
const directory = temporaryDirectory("one-primary");
const pathOf = (name: string) => join(directory.path, name);
const standbys: BasaltProcess[] = [];
const follow = (archive: string, name: string) =>
  startStandby(pathOf(archive), { directory: pathOf(name), spawned: (each) => void standbys.push(each) });
const administer = (standby: BasaltProcess, ...words: string[]) =>
  basalt("standby", ...words, "--address", adminAddressOf(standby));

async function send(connecting: Promise<RedisClient>, ...words: string[]): Promise<string> {
  const client = await connecting;
  return String(await client.send(...words).finally(() => client.close()));
}

/** Of the primary's nodes and these standbys, in this order. */
function writers(cluster: ProcessCluster, ...others: BasaltProcess[]): Promise<boolean[]> {
  const clients = [
    ...NODES.map((node) => cluster.connect(node)),
    ...others.map(({ redisPort }) => RedisClient.connect(redisPort)),
  ];
  return Promise.all(clients.map(async (client) => (await send(client, "SET", "side", "1")) === "OK"));
}

afterEach(() => Promise.all(standbys.splice(0).map((each) => each.kill())));
afterAll(() => directory.remove());

test("Ctrl-C, cancel-switch, two switches at once and a restart leave one primary", () =>
  withCluster({ shards: 3 }, async (cluster) => {
    await cluster.administer("archive", "start", pathOf("archive"));
    symlinkSync(pathOf("archive"), pathOf("mount"));
    const [one, other] = await Promise.all([follow("mount", "one"), follow("archive", "other")]);
    const cancel = () => basalt("standby", "cancel-switch", "--address", cluster.addressOf(2));
    const switchWords = ["promote", "--primary", cluster.addressOf(1)];
    expect(await administer(other, "promote")).toMatch(/^1 The primary is running/);

    // The standby loses its store before the archive has the end of the writes, so the command hangs.
    const command = spawn(process.execPath, [
      ENTRY,
      "standby",
      ...switchWords,
      "--address",
      adminAddressOf(one),
    ]);
    const exited = once(command, "exit");
    await eventually(60_000, "writes go on", async () =>
      (await send(cluster.connect(1), "SET", "k", "1")) === "OK" ? undefined : true,
    );
    rmSync(pathOf("mount"));
    await standbyStatus(one, ({ switchState }) => switchState === "joined");
    command.kill("SIGINT");
    await exited;
    expect(await administer(one, "status")).toMatch(/^1 [^]*A switch to this standby has not ended/);
    expect(await cancel()).toMatch(/^0 The switch is cancelled/);
    symlinkSync(pathOf("archive"), pathOf("mount"));
    for (const each of [one, other]) await standbyStatus(each, ({ problem }) => problem === "");
    expect(await writers(cluster, one, other)).toEqual([true, true, true, false, false]);

    await send(cluster.connect(3), "SET", "last", "write");
    const outcomes = await Promise.all([one, other].map((each) => administer(each, ...switchWords)));
    expect(outcomes.map((each) => each[0]).sort()).toEqual(["0", "1"]);
    const [chosen, left] = outcomes[0]!.startsWith("0") ? [one, other] : [other, one];
    expect(await send(RedisClient.connect(chosen.redisPort), "GET", "last")).toBe("write");
    await standbyStatus(left, ({ cause }) => cause === "left");

    await Promise.all(NODES.map((node) => cluster.kill(node)));
    expect(await administer(left, "promote")).toMatch(/^1 .*another standby is the primary/);
    await Promise.all(NODES.map((node) => cluster.start(node)));
    await cluster.leader();
    expect(await cancel()).toMatch(/^1 .*has handed over.*--force/);
    expect(await administer(left, ...switchWords)).toMatch(/^1 [^]*another standby is the primary/);
    expect(await writers(cluster, chosen, left)).toEqual([false, false, false, true, false]);
  }));

test.each(["together", "one by one"])(
  "nodes that stop %s under load archive every acknowledged write",
  (way) =>
    withCluster({ shards: 3 }, async (cluster) => {
      await cluster.administer("archive", "start", pathOf(way));
      const standby = await follow(way, `standby ${way}`);
      const acknowledged: string[] = [];
      const writing = NODES.map(async (node) => {
        const client = await cluster.connect(node);
        try {
          for (let at = 0; ; at++)
            if ((await client.send("SET", `${node}:${at}`, "1")) === "OK") acknowledged.push(`${node}:${at}`);
        } catch (error) {
          if (!(error instanceof ConnectionLost)) throw error;
        }
      });
      await eventually(60_000, "few writes succeed", () =>
        Promise.resolve(acknowledged.length > 100 || undefined),
      );
      if (way === "together") await Promise.all(NODES.map((node) => cluster.stop(node)));
      else for (const node of NODES) await cluster.stop(node);
      await Promise.all(writing);
      expect(cluster.logs).toContain("the archive has the last writes");
      expect(await administer(standby, "promote")).toMatch(/^0 /);
      const client = await RedisClient.connect(standby.redisPort);
      expect(await client.sendWords(["EXISTS", ...acknowledged]).finally(() => client.close())).toBe(
        acknowledged.length,
      );
      await Promise.all(NODES.map((node) => cluster.start(node)));
      await cluster.leader();
      expect(await writers(cluster, standby)).toEqual([false, false, false, true]);
    }),
);
