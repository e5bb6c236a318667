// Kills, pauses and wrong clocks.
import { pause } from "../../support/cluster/deadlines";
import { ofNode } from "./fault";
import type { Fault, FaultKind, Stage } from "./fault";

const YEAR_MS = 365 * 24 * 3600_000;

async function restart({ cluster, node }: Stage): Promise<void> {
  await cluster.kill(node);
  await cluster.start(node);
}

export const KILL: FaultKind = {
  title: "kill",
  layer: "process",
  variants: [
    ofNode("gets SIGKILL, and stays down", async ({ cluster, node, endure }) => {
      await cluster.kill(node);
      await endure();
      await cluster.start(node);
    }),
    ofNode("gets SIGKILL three times, while it catches up", async (stage) => {
      for (let kills = 0; kills < 3; kills++) {
        await restart(stage);
        await pause(stage.random.between(0, 1000));
      }
    }),
    {
      text: () => "all nodes get SIGKILL",
      victims: "all",
      async inflict(stage) {
        await Promise.all(stage.cluster.running.map((node) => restart({ ...stage, node })));
      },
    },
  ],
};

export const PAUSE: FaultKind = {
  title: "pause",
  layer: "process",
  variants: [
    ofNode("gets SIGSTOP, and wakes up to waiting reads", async ({ cluster, node, load, endure }) => {
      const connection = await cluster.connect(node);
      cluster.pause(node);
      await endure();
      // A leader that still trusted its lease would answer these with old values.
      const reads = load.readAll(connection);
      cluster.resume(node);
      await reads;
    }),
    ofNode("stutters: SIGSTOP and SIGCONT, six times", async ({ cluster, node, random }) => {
      for (let pauses = 0; pauses < 6; pauses++) {
        cluster.pause(node);
        await pause(random.between(200, 1500));
        cluster.resume(node);
        await pause(random.between(20, 500));
      }
    }),
  ],
};

function wrongClock(text: string, ms: number): Fault[] {
  const inflict = async (stage: Stage, restarts: boolean): Promise<void> => {
    stage.machines.shiftClock(stage.node, ms);
    if (restarts) await restart(stage);
    await stage.endure();
    stage.machines.shiftClock(stage.node, 0);
  };
  return [
    { ...ofNode(`has its clock set ${text}`, (stage) => inflict(stage, false)), victims: "none" },
    ofNode(`restarts with its clock set ${text}`, (stage) => inflict(stage, true)),
  ];
}

export const CLOCK: FaultKind = {
  title: "wrong clock",
  layer: "clock",
  variants: [
    ...wrongClock("a year ahead", YEAR_MS),
    ...wrongClock("a year back", -YEAR_MS),
    ...wrongClock("30 seconds ahead", 30_000),
    ...wrongClock("2 seconds back", -2000),
    ofNode("has its clock set a year ahead for one second", async ({ machines, node, endure }) => {
      machines.shiftClock(node, YEAR_MS);
      await pause(1000);
      machines.shiftClock(node, 0);
      await endure();
    }),
  ],
};
