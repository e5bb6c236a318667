// Nodes are killed again and again. The clients of the other nodes see no error, and each of their commands runs once.
import { SeededRandom } from "../../../src/base/primitives/index";
import { eventually, pause } from "../../support/cluster/deadlines";
import {
  COUNTING_SHARDS,
  CountingClient,
  FORMS,
  SHARED_COUNTER,
  Tally,
} from "../../support/cluster/load/counting-clients";
import { withCluster } from "../../support/cluster/process-cluster";

const KILLS = Number(process.env["BASALT_TEST_KILLS"] ?? 50);
const PROGRESS_MS = 30_000;
const ROUNDS_BETWEEN_FAULTS = 5;

test(`counters are exact, and clients of living nodes see no error, through ${KILLS} kills`, async () => {
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  process.stdout.write(`counters: seed ${seed} (BASALT_TEST_SEED)\n`);
  const random = new SeededRandom(seed);
  await withCluster({ shards: COUNTING_SHARDS }, async (cluster) => {
    const tally = new Tally();
    const clients = new Map<number, CountingClient[]>();
    let started = 0;
    const startClients = async (node: number): Promise<void> => {
      const own: CountingClient[] = [];
      for (const form of Object.keys(FORMS)) {
        own.push(
          new CountingClient(
            `n${node}c${++started}`,
            await cluster.connect(node),
            form,
            random.fork(),
            tally,
          ),
        );
      }
      clients.set(node, own);
    };
    const allGoOn = async (): Promise<void> => {
      const goals = [...clients.values()]
        .flat()
        .map((client) => ({ client, rounds: client.rounds + ROUNDS_BETWEEN_FAULTS }));
      await eventually(PROGRESS_MS, "some clients still wait", () => {
        expect(tally.mistakes).toEqual([]);
        return goals.every(({ client, rounds }) => client.rounds >= rounds) ? true : undefined;
      });
    };

    await cluster.balanced();
    for (const node of cluster.running) await startClients(node);
    for (let kill = 0; kill < KILLS; kill++) {
      await allGoOn();
      await pause(random.between(0, 300));
      // A node that has just returned leads nothing, so most kills go to a leader.
      const victim = random.chance(0.6) ? await cluster.leader() : random.pick(cluster.running);
      for (const client of clients.get(victim)!) client.losesItsNode = true;
      clients.delete(victim);
      await cluster.kill(victim);
      // Some nodes are back before the others have resolved the commands that they had sent to them.
      if (random.chance(0.7)) await allGoOn();
      await cluster.start(victim);
      await startClients(victim);
    }
    await allGoOn();
    await Promise.all([...clients.values()].flat().map((client) => client.stop()));
    expect(tally.mistakes).toEqual([]);

    const reader = await cluster.connect(1);
    const shared = Number(String(await reader.send("GET", SHARED_COUNTER)));
    await reader.close();
    expect(shared).toBeGreaterThanOrEqual(tally.shared.size);
    expect(shared).toBeLessThanOrEqual(tally.shared.size + tally.sharedUnanswered);
    process.stdout.write(
      `${tally.commands} commands through ${KILLS} kills; the longest pause was ${Math.round(tally.longestPauseMs)} ms\n`,
    );
  });
});
