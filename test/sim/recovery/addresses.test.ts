// Nodes start again with their data at other addresses.
import type { ServerConfig } from "../../../src/base/config/index";
import { BareCluster } from "./bare-cluster";
import type { Member } from "./bare-cluster";
import { recover } from "./recovery-world";

type OptionsOf = (cluster: BareCluster, member: Member) => Partial<ServerConfig>;

const NAMING_ALL: OptionsOf = ({ addresses }) => ({ cluster: addresses });
const NAMING_NONE: OptionsOf = () => ({});

function joining(node: number): OptionsOf {
  return (cluster, { nodeId }) => (nodeId === node ? {} : { join: cluster.member(node).address });
}

/** `hosts` has the new host of each node that moves. */
async function move(
  cluster: BareCluster,
  hosts: Record<number, string>,
  optionsOf: OptionsOf,
): Promise<void> {
  const moving = cluster.members.filter(({ nodeId }) => nodeId in hosts);
  for (const member of moving) member.end("kill");
  for (const member of moving) member.host = hosts[member.nodeId]!;
  for (const member of moving) member.config = optionsOf(cluster, member);
  for (const member of moving) member.boot();
  await cluster.sleep(4000);
}

const ALL = { 1: "a", 2: "b", 3: "c" };

test.each<[string, Record<number, string>, OptionsOf]>([
  ["all move, with --cluster", ALL, NAMING_ALL],
  ["all move, with --join of the lowest id", ALL, joining(1)],
  ["all move, with --join of the highest id", ALL, joining(3)],
  ["all take each other's addresses", { 1: "n2", 2: "n3", 3: "n1" }, NAMING_ALL],
  ["the lowest id moves without any option", { 1: "a" }, NAMING_NONE],
  ["the highest id moves without any option", { 3: "c" }, NAMING_NONE],
  ["a majority moves without any option", { 1: "a", 2: "b" }, NAMING_NONE],
])("the cluster serves, and logs the new addresses, if %s", (_, hosts, optionsOf) =>
  BareCluster.founded({ config: { shards: 2 } }, async (cluster) => {
    await cluster.send(cluster.member(1), "SET count 0");
    await move(cluster, hosts, optionsOf);
    await cluster.untilHealthy();
    // The next start needs no hint.
    await move(
      cluster,
      Object.fromEntries(cluster.members.map(({ nodeId, host }) => [nodeId, host])),
      NAMING_NONE,
    );
    for (const member of cluster.members) {
      const rows = [...member.node!.cluster!["directory"].nodes.values()];
      expect(new Map(rows.map(({ node, address }) => [node, address]))).toEqual(cluster.addresses);
      expect(await cluster.send(member, "INCR count")).toBe(member.nodeId);
    }
  }),
);

test("survivors at new addresses can be recovered", () =>
  BareCluster.founded({ nodes: 5 }, async (cluster) => {
    await cluster.send(cluster.member(1), "SET count 0");
    await cluster.sleep(500);
    for (const node of [3, 4, 5]) cluster.member(node).end("kill");
    await move(cluster, { 1: "a", 2: "b" }, NAMING_ALL);
    expect((await recover(cluster, cluster.member(2))).survivors.map(({ address }) => address)).toEqual([
      "a:7379",
      "b:7379",
    ]);
    expect(await cluster.send(cluster.member(1), "INCR count")).toBe(1);
  }));
