// A cluster of real processes under load meets one disaster after another. After each, the history of all clients must be
// linearizable, and no acknowledged write may be missing.
import { join } from "node:path";
import { clientsGoOn, runWithFaults } from "../../support/cluster/fault-run";
import type { ContendedLoad } from "../../support/cluster/load/contended-load";
import { eventually, pause } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

type Faults = (cluster: ProcessCluster, load: ContendedLoad) => Promise<void>;

const PAUSED_MS = 5000;
/** A race at the end of a process is lost only in about one stop of ten. */
const RESTARTS = 30;
/** Together 160 MB, each in an entry of its own: more bytes and entries than the log keeps for a node that is away. */
const LOG_VALUES = 2500;
const VALUE = "v".repeat(64_000);
/** Data reach the disk early, so the log can be compacted. */
const LITTLE_LOG = ["--write-buffer-bytes", "8MiB"];
const SNAPSHOT_MS = 60_000;
/** A leader waits for a silent voter for 30 seconds, and the next leader does so again. */
const NEW_VOTER_MS = 90_000;
const CARELESS = join(__dirname, "../../support/cluster/careless-server.js");

async function survives(faults: Faults, flags: readonly string[] = []): Promise<ContendedLoad> {
  let load: ContendedLoad | undefined;
  await withCluster({ flags }, async (cluster) => {
    const run = await runWithFaults(cluster, (running) => faults(cluster, running));
    expect(run.broken).toEqual([]);
    load = run.load;
  });
  return load!;
}

async function follower(cluster: ProcessCluster): Promise<number> {
  const leader = await cluster.leader();
  return cluster.running.find((node) => node !== leader)!;
}

test("leaders are killed one after another", async () => {
  await survives(async (cluster, load) => {
    for (let round = 0; round < 5; round++) {
      const leader = await cluster.leader();
      await cluster.kill(leader);
      await clientsGoOn(load);
      await cluster.start(leader);
    }
  });
});

test("a follower is killed and restarted", async () => {
  await survives(async (cluster, load) => {
    const node = await follower(cluster);
    await cluster.kill(node);
    await clientsGoOn(load);
    await cluster.start(node);
  });
});

test("all nodes are killed and restarted, three times", async () => {
  await survives(async (cluster, load) => {
    for (let round = 0; round < 3; round++) {
      const nodes = cluster.running;
      await Promise.all(nodes.map((node) => cluster.kill(node)));
      await Promise.all(nodes.map((node) => cluster.start(node)));
      await clientsGoOn(load);
    }
  });
});

async function stopLeaderForAWhile(cluster: ProcessCluster, load: ContendedLoad): Promise<void> {
  const leader = await cluster.leader();
  // The node must find the reads before it hears of the new leader. It would read from a new connection one turn too late.
  const reader = await cluster.connect(leader);
  await reader.send("PING");
  cluster.pause(leader);
  const paused = pause(PAUSED_MS);
  await clientsGoOn(load);
  await paused;
  const reads = load.readAll(reader);
  await pause(100);
  cluster.resume(leader);
  await reads;
}

test("the leader is stopped for five seconds (SIGSTOP) and then continues as if nothing had happened", async () => {
  await survives(stopLeaderForAWhile);
});

test("without the check of the lease, the same test does find a stale read", async () => {
  let broken: readonly string[] = [];
  await withCluster({ entry: CARELESS, shards: 1 }, async (cluster) => {
    // A round finds nothing if the old leader hears of the new one before it reads.
    for (let round = 0; round < 10 && broken.length === 0; round++) {
      await cluster.empty();
      broken = (await runWithFaults(cluster, (load) => stopLeaderForAWhile(cluster, load))).broken;
    }
  });
  process.stdout.write(`a careless leader answered, for example: ${broken[0]}\n`);
  expect(broken).not.toEqual([]);
});

test("two of three nodes fail: nothing is acknowledged until one returns", async () => {
  await survives(async (cluster, load) => {
    const leader = await cluster.leader();
    const lost = cluster.running.filter((node) => node !== leader);
    await Promise.all(lost.map((node) => cluster.kill(node)));
    // Replies that were on their way, and reads under the last lease, may still arrive.
    await pause(2000);
    const before = load.counts.acknowledged;
    await pause(2000);
    expect(load.counts.acknowledged).toBe(before);
    await cluster.start(lost[0]!);
    await clientsGoOn(load);
    await cluster.start(lost[1]!);
  });
});

// A command may cross the end of its connection on the way, and then no server can answer it. Its client reconnects and sends
// it again. The history shows that this is safe: it must be linearizable without all these commands.
test("a rolling restart causes no error, and every command that has run is answered", async () => {
  const load = await survives(async (cluster, running) => {
    running.outcomes.areStopsClean = true;
    for (let restart = 0; restart < RESTARTS; restart++) {
      const node = (restart % 3) + 1;
      await cluster.stop(node);
      await clientsGoOn(running);
      await cluster.start(node);
      await cluster.caughtUp(node);
    }
  });
  process.stdout.write(`${load.unanswered.lost} commands crossed the end of their connection\n`);
  expect([...load.errors]).toEqual([]);
  expect(load.unanswered.late).toBe(0);
});

test("a node that is lost for good is replaced under load", async () => {
  await survives(async (cluster, load) => {
    const lost = await cluster.leader();
    await cluster.kill(lost);
    await clientsGoOn(load);
    await cluster.join(4);
    await cluster.votes(4, NEW_VOTER_MS);
    await cluster.raft("remove", String(lost));
    // The new node is needed from now on.
    await cluster.kill(cluster.running.find((node) => node !== 4)!);
    await clientsGoOn(load);
  });
});

test("a node that was away for long gets a snapshot under load", async () => {
  await survives(async (cluster, load) => {
    const away = await follower(cluster);
    await cluster.kill(away);
    const client = await cluster.connect(await cluster.leader());
    const isRestored = (): boolean => cluster.logOf(away).includes("snapshot restored");
    for (let value = 0; value < LOG_VALUES; value++) {
      expect(await client.send("SET", `{filler}${value % 1000}`, VALUE)).toBe("OK");
    }
    await client.close();
    await cluster.start(away);
    await eventually(SNAPSHOT_MS, "there is no snapshot", () => (isRestored() ? true : undefined));
    await cluster.caughtUp(away);
    // The restored node is needed from now on.
    await cluster.kill(cluster.running.find((node) => node !== away)!);
    await clientsGoOn(load);
  }, LITTLE_LOG);
});
