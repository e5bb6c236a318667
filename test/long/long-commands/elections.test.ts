// On three real nodes with three shards, no long command causes an election. A node that hangs or dies is still replaced.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { AdminClient } from "../../../src/tools/admin-client/index";
import { ReplyError } from "../../../src/formats/resp/index";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { longestWaitMs } from "./longest-wait";
import { scenariosOf } from "./scenarios";
import type { LongCommand } from "./scenarios";

const SHARDS = [1, 2, 3];
/** The watchdogs have started by then. */
const START_MS = 1500;
const CAN_HANG = { NODE_OPTIONS: `--require ${join(__dirname, "hang.js")}` };

function only(count: number, scenario: string, ...names: string[]): LongCommand[] {
  return scenariosOf(count)[scenario]!.filter(([first]) => names.includes(String(first[0])));
}

const COMMANDS: Readonly<Record<string, () => readonly LongCommand[]>> = {
  "keys of all shards": () => only(500_000, "strings", "MSET", "MGET", "DEL"),
  "blocking commands": () => [
    [["BZPOPMIN"], () => [...Array.from({ length: 500_000 }, (_, at) => `{tag}${at}`), 0.01]],
    [
      ["XREAD", "BLOCK", 10, "STREAMS"],
      () => Array.from({ length: 1_000_000 }, (_, at) => (at < 500_000 ? `{tag}${at}` : 0)),
    ],
  ],
  "fields that expire": () => only(500_000, "times to live", "HSETEX", "HGETDEL"),
  scripts: () => only(500_000, "long scripts", "HSET", "EVAL"),
};

/** The term of every replica. */
async function termsOf(cluster: ProcessCluster): Promise<unknown[]> {
  const admin = new AdminClient({ secret: "", tls: undefined });
  try {
    const asked = cluster.running.flatMap((node) =>
      SHARDS.map(
        async (groupId) => (await admin.call(cluster.addressOf(node), "status", { groupId }, 20_000)).term,
      ),
    );
    return await Promise.all(asked);
  } finally {
    admin.close();
  }
}

test.each(Object.entries(COMMANDS))("%s: no term changes", (_name, commands) =>
  withCluster({ shards: SHARDS.length }, async (cluster) => {
    await cluster.keepLeadersApart();
    await sleep(START_MS);
    const terms = await termsOf(cluster);
    const client = await cluster.connect(1);
    const pingers = await Promise.all(cluster.running.map((node) => cluster.connect(node)));
    for (const [first, others] of commands()) {
      const reply = client.sendWords([...first, ...(others?.() ?? [])], 1);
      const waits = await Promise.all(pingers.map((pinger) => longestWaitMs(pinger, reply)));
      expect(await reply).not.toBeInstanceOf(ReplyError);
      const line = `${first.slice(0, 2).join(" ")}: the nodes stop for ${waits.map(Math.round).join(", ")} ms`;
      process.stdout.write(`${line}\n`);
      reportLine(line);
    }
    await sleep(1000);
    expect(await termsOf(cluster)).toEqual(terms);
  }),
);

test.each([
  ["hangs", false],
  ["is killed while it hangs", true],
])("a leader that %s is replaced", (name, isKilled) =>
  withCluster({ shards: 1, environment: CAN_HANG }, async (cluster) => {
    const leader = await cluster.leader();
    const others = cluster.running.filter((node) => node !== leader);
    await sleep(START_MS);
    process.kill(cluster.processIdOf(leader)!, "SIGUSR2");
    let sinceMs = performance.now();
    // Without the watchdog, there would be another leader by then.
    await sleep(2500);
    await expect(cluster.leader(others, 100)).rejects.toThrow("leads");
    if (isKilled) {
      sinceMs = performance.now();
      await cluster.kill(leader);
    }
    const successor = await cluster.connect(await cluster.leader(others));
    expect(await successor.send("SET", "key", "value")).toBe("OK");
    const line = `a leader that ${name} is replaced after ${Math.round(performance.now() - sinceMs)} ms`;
    process.stdout.write(`${line}\n`);
    reportLine(line);
    if (!isKilled) await cluster.kill(leader);
  }),
);
