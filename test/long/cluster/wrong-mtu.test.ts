// A real kernel loses the large packets of a link, or carries them slowly.
import { once } from "node:events";
import { get } from "node:http";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { eventually, pause, within } from "../../support/cluster/deadlines";
import { NodeNetworks, whyNoNetworks } from "../../support/cluster/node-networks";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { REPOSITORY } from "../../support/processes/basalt-process";

const NODES = [1, 2, 3];
const RECOVERY_MS = 10_000;
const pem = (name: string): string => join(REPOSITORY, `test/support/certificates/${name}.pem`);
const TLS = ["--tls-cert", pem("node"), "--tls-key", pem("node-key"), "--tls-ca", pem("authority")];

const obstacle = whyNoNetworks();
if (obstacle !== undefined) process.stdout.write(`wrong MTUs are not tested: ${obstacle}\n`);
const testIfPossible = obstacle === undefined ? test : test.skip;

async function withNetworks(
  more: readonly string[],
  run: (cluster: ProcessCluster, networks: NodeNetworks) => Promise<void>,
): Promise<void> {
  const networks = new NodeNetworks(NODES);
  const flags = [
    "--cluster-secret",
    "a secret for tests",
    "--protected-mode",
    "no",
    "--manager-port",
    "0",
    ...more,
  ];
  for (const node of NODES) networks.showClientsAsLocal(node);
  try {
    await withCluster({ places: networks, flags, shards: 3 }, async (cluster) => {
      await cluster.balanced();
      await run(cluster, networks);
    });
  } finally {
    networks.remove();
  }
}

/** Every shard gets some of the keys. No client may see an error. */
async function write(
  cluster: ProcessCluster,
  nodes: readonly number[],
  bytes: number,
  keys = 12,
): Promise<void> {
  const writes = nodes.flatMap((node) =>
    Array.from({ length: keys }, async (_, at) => {
      const client = await cluster.connect(node);
      expect(await client.send("SET", `key:${at}`, "x".repeat(bytes))).toBe("OK");
      await client.close();
    }),
  );
  await Promise.all(writes);
}

async function healthAt(cluster: ProcessCluster, node: number): Promise<string> {
  const url = `http://${cluster.endpoint(node)!.host}:${cluster.processOf(node).ports["manager"]}/api/v1/health`;
  const [reply] = (await once(get(url, { headers: { host: "localhost" } }), "response")) as [IncomingMessage];
  return text(reply);
}

function shows(cluster: ProcessCluster, node: number, ...wanted: readonly string[]): Promise<true> {
  return eventually(30_000, `health does not show ${wanted.join(", ")}`, async () => {
    const health = await healthAt(cluster, node);
    return wanted.every((words) => health.toLowerCase().includes(words.toLowerCase())) || undefined;
  });
}

function connections(cluster: ProcessCluster): number[] {
  return NODES.map((node) => cluster.logOf(node).split('"node is connected"').length);
}

testIfPossible.each([
  [1, "sends", []],
  [2, "receives", []],
  [3, "sends", []],
  [3, "receives", TLS],
])("writes go on while node %d loses the large packets that it %s (%#)", async (node, way, flags) => {
  await withNetworks(flags, async (cluster, networks) => {
    const sound = NODES.filter((other) => other !== node);
    for (const other of sound) {
      if (way === "sends") networks.dropLargePackets(node, other);
      else networks.dropLargePackets(other, node);
    }
    await within(RECOVERY_MS, "the writes have not ended", write(cluster, sound, 2000));
    const links = sound.map((other) => `${Math.min(node, other)} and ${Math.max(node, other)}`);
    await shows(cluster, sound[0]!, "2 links lose large packets", ...links);
    const before = connections(cluster);
    await pause(8000);
    expect(connections(cluster)).toEqual(before);
    networks.heal();
    await shows(cluster, sound[0]!, "All is well");
  });
});

testIfPossible("one such link of an idle cluster is found and relayed", async () => {
  await withNetworks([], async (cluster, networks) => {
    networks.dropLargePackets(2, 1);
    await shows(cluster, 3, "the link between nodes 1 and 2 loses large packets", "node 2 needs a relay");
    const before = connections(cluster);
    for (let second = 0; second < 8; second++) await Promise.all([write(cluster, NODES, 2000), pause(1000)]);
    expect(connections(cluster)).toEqual(before);
    networks.heal();
    await shows(cluster, 3, "All is well");
  });
});

testIfPossible("slow links and a value that takes seconds are not taken for broken", async () => {
  await withNetworks([], async (cluster, networks) => {
    const before = connections(cluster);
    for (const node of NODES) networks.limitRate(node, "8mbit");
    await write(cluster, [2], 4_000_000, 1);
    await pause(6000);
    expect(connections(cluster)).toEqual(before);
    await shows(cluster, 3, "All is well");
  });
});
