// Sends requests to a scratch cluster, while its leaders change.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../base/primitives/index";
import type { Surroundings } from "../real-node";
import type { Pace } from "./pace";
import { nextPipeline } from "./requests";
import { ScratchClient } from "./scratch-client";
import { ScratchCluster } from "./scratch-cluster";

const CLIENTS = 90;
const CLIENTS_OF_SHORT_STEP = 2;
const PIPELINES_IN_STEP = 3;
const POLL_MS = 50;
/** The leader of each shard. Every node takes every role, or V8 would compile code for the objects of one node. */
const PLACEMENTS = [
  [1, 1, 1],
  [2, 2, 2],
  [1, 2, 3],
  [3, 3, 3],
];

/** Returns the number of pipelines that it has sent. */
export async function play(real: Surroundings, directory: string, pace: Pace): Promise<number> {
  const cluster = new ScratchCluster(real, directory);
  const clients: ScratchClient[] = [];
  const random = new SeededRandom(1);
  const closeClients = (): void => clients.forEach((client) => client.close());
  let pipelines = 0;
  pace.stopping.addEventListener("abort", closeClients);
  try {
    await cluster.start();
    while (!cluster.isReady && pace.goesOn()) await sleep(POLL_MS);
    for (let scene = 0; pace.goesOn(); scene++) {
      for (const client of clients.splice(0, cluster.nodes.length)) client.close();
      await fill(clients, cluster);
      // The first scenes are short, so that V8 has seen all of them before it compiles.
      for (let step = 0; step < 2 + scene && pace.goesOn(); step++) {
        const beganMs = real.clock.monotonicMs();
        const count = pace.hasClients() ? CLIENTS_OF_SHORT_STEP : 1 + random.below(CLIENTS);
        const active = random.shuffle([...clients]).slice(0, count);
        const sending = Promise.all(active.map((client) => sendSome(client, random)));
        if (step === 0) cluster.placeLeaders(PLACEMENTS[scene % PLACEMENTS.length]!);
        await sending;
        pipelines += count * PIPELINES_IN_STEP;
        await pace.rest(real.clock.monotonicMs() - beganMs);
      }
    }
    return pipelines;
  } finally {
    pace.stopping.removeEventListener("abort", closeClients);
    closeClients();
    await cluster.stop();
  }
}

async function fill(clients: ScratchClient[], { nodes, secret }: ScratchCluster): Promise<void> {
  while (clients.length < CLIENTS) {
    const added = nodes.map(({ redis }) => new ScratchClient(redis.ports.port));
    clients.push(...added);
    await Promise.all(added.map((client) => client.send([`AUTH ${secret}`])));
  }
}

async function sendSome(client: ScratchClient, random: SeededRandom): Promise<void> {
  for (let left = PIPELINES_IN_STEP; left > 0; left--) await client.send(nextPipeline(random));
}
