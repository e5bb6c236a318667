// Changes the secret of a cluster node by node, as the manual says, while the clients of the other nodes must see no error.
import { SeededRandom } from "../../../src/base/primitives/index";
import { ENTRY } from "../processes/basalt-process";
import { ran, runBasalt } from "../processes/command-line";
import { eventually } from "./deadlines";
import { COUNTING_SHARDS, CountingClient, Tally } from "./load/counting-clients";
import { withCluster } from "./process-cluster";

const OLD = ["--cluster-secret", "old"];
const NEW = ["--cluster-secret", "new"];
const BOTH = [...NEW, "--previous-cluster-secret", "old"];
const NODES = [1, 2, 3];
const LIMIT_MS = 60_000;

/** With `firstEntry`, the cluster begins with another release, and each node is upgraded when it gets the secret. */
export function changeSecret(firstEntry = ENTRY): Promise<void> {
  const flags = new Map(NODES.map((node) => [node, OLD]));
  const options = { shards: COUNTING_SHARDS, entry: firstEntry, flagsOf: (node: number) => flags.get(node)! };
  return withCluster(options, async (cluster) => {
    const tally = new Tally();
    const basalt = (node: number, ...words: string[]) =>
      runBasalt(...words, "--address", cluster.addressOf(node));
    const restart = async (node: number, given: string[]): Promise<void> => {
      const clients: CountingClient[] = [];
      for (const other of NODES.filter((each) => each !== node)) {
        const [name, random] = [`${given.length}-${node}-${other}`, new SeededRandom(other)];
        clients.push(
          new CountingClient(name, await cluster.connect(other), "MULTI over shards", random, tally),
        );
      }
      await cluster.stop(node);
      flags.set(node, given);
      await cluster.start(node, ENTRY);
      await cluster.caughtUp(node);
      await eventually(LIMIT_MS, "the cluster is not healthy", async () =>
        (await basalt(node, "status", ...BOTH)).code === 0 ? true : undefined,
      );
      for (const client of clients) await client.stop();
      expect(tally.mistakes).toEqual([]);
      expect(clients.filter(({ rounds }) => rounds === 0)).toEqual([]);
    };
    // Node 2 both opens connections and accepts them.
    await restart(2, BOTH);
    expect(await basalt(2, "raft", "check", ...BOTH)).toMatchObject({ code: 0 });
    const client = await cluster.connect(2);
    expect(await client.send("CONFIG", "GET", "*cluster-secret")).toEqual([]);
    await client.close();
    for (const node of [1, 3]) await restart(node, BOTH);
    for (const node of [2, 1, 3]) await restart(node, NEW);
    expect(await basalt(1, "status", ...OLD)).toEqual(ran(1, /secret is missing or wrong/));
  });
}
