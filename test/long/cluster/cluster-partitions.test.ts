// The network between the nodes of a cluster breaks in several ways. Clients still reach every node, so a deposed leader
// that answered reads would be found.
import { clientsGoOn, runWithFaults } from "../../support/cluster/fault-run";
import type { ContendedLoad } from "../../support/cluster/load/contended-load";
import { pause } from "../../support/cluster/deadlines";
import { NodeNetworks, whyNoNetworks } from "../../support/cluster/node-networks";
import { SlowLink, whyNoSlowLinks } from "../../support/cluster/slow-link";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

const NODES = [1, 2, 3];
/** Longer than an election, and than the time in which a leader notices that it is alone. */
const CUT_MS = 5000;

const obstacle = whyNoNetworks();
if (obstacle !== undefined) process.stdout.write(`partitions are not tested: ${obstacle}\n`);
const testIfPossible = obstacle === undefined ? test : test.skip;

const slowObstacle = obstacle ?? whyNoSlowLinks();
if (obstacle === undefined && slowObstacle !== undefined)
  process.stdout.write(`slow connections are not tested: ${slowObstacle}\n`);
const testIfSlowPossible = slowObstacle === undefined ? test : test.skip;
const ROUND_TRIP_MS = 100;

interface Stage {
  readonly cluster: ProcessCluster;
  readonly networks: NodeNetworks;
  readonly load: ContendedLoad;
}

async function survives(faults: (stage: Stage) => Promise<void>): Promise<void> {
  const networks = new NodeNetworks(NODES);
  const flags = ["--cluster-secret", "a secret for tests", "--protected-mode", "no"];
  try {
    await withCluster({ places: networks, flags }, async (cluster) => {
      const { broken } = await runWithFaults(cluster, async (load) => {
        await faults({ cluster, networks, load });
        networks.heal();
      });
      expect(broken).toEqual([]);
    });
  } finally {
    networks.remove();
  }
}

testIfPossible(
  "the leader is isolated: the others elect a new one, and the old one answers nothing stale",
  async () => {
    await survives(async ({ cluster, networks, load }) => {
      const leader = await cluster.leader();
      networks.isolate(leader);
      await cluster.leader(NODES.filter((node) => node !== leader));
      await clientsGoOn(load);
      await pause(CUT_MS);
    });
  },
);

testIfPossible("a follower is isolated: the others go on", async () => {
  await survives(async ({ cluster, networks, load }) => {
    const leader = await cluster.leader();
    networks.isolate(NODES.find((node) => node !== leader)!);
    await clientsGoOn(load);
    await pause(CUT_MS);
    expect(await cluster.leader()).toBe(leader);
  });
});

testIfPossible("the leader hears nobody but is heard by all: another node takes over", async () => {
  await survives(async ({ cluster, networks, load }) => {
    const leader = await cluster.leader();
    const others = NODES.filter((node) => node !== leader);
    for (const other of others) networks.cut(other, leader);
    await cluster.leader(others);
    await clientsGoOn(load);
    await load.readAll(await cluster.connect(leader));
    await pause(CUT_MS);
  });
});

testIfPossible(
  "one follower and the leader lose each other: the third node keeps the cluster working",
  async () => {
    await survives(async ({ cluster, networks, load }) => {
      const leader = await cluster.leader();
      const other = NODES.find((node) => node !== leader)!;
      networks.cut(other, leader);
      networks.cut(leader, other);
      await clientsGoOn(load);
      await pause(CUT_MS);
      await clientsGoOn(load);
    });
  },
);

testIfPossible("all connections are lost and return", async () => {
  await survives(async ({ networks }) => {
    for (const node of NODES) networks.isolate(node);
    await pause(CUT_MS);
  });
});

/** The time that a client of the leader waits for a write. */
async function writeMs(cluster: ProcessCluster, leader: number): Promise<number> {
  const client = await cluster.connect(leader);
  const beganMs = performance.now();
  const reply = await client.send("SET", "slow", "value");
  const tookMs = performance.now() - beganMs;
  await client.close();
  return reply === "OK" ? tookMs : 0;
}

testIfSlowPossible(
  "a round trip between the leader and a follower takes 100 ms: the other follower keeps clients fast, and without it they are still served",
  async () => {
    await survives(async ({ cluster, networks, load }) => {
      const leader = await cluster.leader();
      const [far, near] = NODES.filter((node) => node !== leader) as [number, number];
      const link = await SlowLink.between(networks, [leader, far], ROUND_TRIP_MS / 2);
      try {
        await clientsGoOn(load);
        await pause(CUT_MS);
        expect(await cluster.leader()).toBe(leader);
        await cluster.kill(near);
        await clientsGoOn(load);
        // This also shows that the delay is real.
        expect(await writeMs(cluster, leader)).toBeGreaterThan(ROUND_TRIP_MS);
        await cluster.start(near);
      } finally {
        link.remove();
      }
      await clientsGoOn(load);
    });
  },
);
