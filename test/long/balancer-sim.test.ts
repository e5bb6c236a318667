// The balancer with 100 nodes and 3,000 shards. It prints the figures that docs/performance.md shows.
import { SeededRandom } from "../../src/base/primitives/index";
import { plan } from "../../src/cluster/control/balancer/planner/planner";
import { ModelCluster } from "../sim/balancer/model-cluster";

const NODES = 100;
const SHARDS = 3000;
/** All shards begin on these nodes. */
const OLD_NODES = 60;
const ZONES = 5;
/** Longer than any rest. */
const QUIET_SECONDS = 660;

/** The highest value against the lowest. */
function spread(cluster: ModelCluster, valueOf: (node: number) => number): number {
  const values = [...cluster.nodes.values()].filter(({ isUp }) => isUp).map(({ node }) => valueOf(node));
  return Math.max(...values) / Math.min(...values);
}

/** Runs until the balancer has rested, and checks the result. */
async function settle(cluster: ModelCluster, title: string): Promise<string> {
  const began = cluster.seconds;
  const { actions } = cluster;
  actions.length = 0;
  while (cluster.seconds - (actions.at(-1)?.second ?? began) < QUIET_SECONDS) {
    await cluster.pass(60);
    expect(cluster.seconds - began).toBeLessThan(3 * 3600);
  }
  const disks = spread(cluster, (node) => cluster.bytesOn(node));
  const loads = spread(cluster, (node) =>
    cluster.data.reduce((sum, { leader, load }) => sum + (leader === node ? load + 5000 : 0), 0),
  );
  expect(disks).toBeLessThan(1.15);
  expect(loads).toBeLessThan(1.15);
  for (const { voters } of cluster.data) {
    const nodes = voters.map((node) => cluster.nodes.get(node)!).filter(({ isUp }) => isUp);
    expect(new Set(nodes.map(({ zone }) => zone)).size).toBe(3);
  }
  const count = (kind: string): number => actions.filter((action) => action.kind === kind).length;
  return (
    `${title}: at rest after ${actions.at(-1)!.second - began} s, ${count("moveReplica")} copies and ${count("moveLeader")} handovers; ` +
    `disks within ${disks.toFixed(3)}, leaders within ${loads.toFixed(3)}\n`
  );
}

test("100 nodes with 3,000 shards reach balance and rest, also after the loss of a node", async () => {
  const random = new SeededRandom(1);
  const cluster = new ModelCluster(NODES, (node) => `zone${node % ZONES}`);
  cluster.noise = 0.05;
  for (let made = 0; made < SHARDS; made++) {
    const first = random.below(OLD_NODES);
    const voters = [0, 1 + 5 * random.below(4), 22 + 5 * random.below(4)].map(
      (step) => 1 + ((first + step) % OLD_NODES),
    );
    cluster.addShard(voters, {
      bytes: (100 + random.below(900)) * 2 ** 20,
      load: random.below(3000),
      slots: 5,
    });
  }
  let text = await settle(cluster, `${OLD_NODES} nodes grow to ${NODES}`);
  // The new nodes need 40 % of 9,000 copies.
  expect(cluster.actions.filter(({ kind }) => kind === "moveReplica").length).toBeLessThan(3600 * 1.1);
  cluster.nodes.get(50)!.isUp = false;
  text += await settle(cluster, "a node is lost");

  const beganMs = performance.now();
  for (let round = 0; round < 10; round++) plan(cluster.survey.picture());
  const { reports, reportBytes, orders } = cluster.traffic;
  process.stdout.write(
    `${text}each node sends and receives ${NODES - 1} reports a second, of ${Math.round(reportBytes / reports)} bytes; ` +
      `${orders} orders in all; a round takes ${((performance.now() - beganMs) / 10).toFixed(1)} ms\n`,
  );
}, 600_000);
