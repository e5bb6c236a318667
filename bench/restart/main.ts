// Measures how long a server needs to serve again after kill -9. Each round kills it under a load of SETs, so that its log contains
// entries that its data lacks.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/primitives/index";
import { installed, rateOf } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { keyName } from "../load/index";
import type { GeneratorProcess } from "../load/index";
import { residentBytes } from "../measure/index";
import { SERVER_NAMES, asking } from "../servers/index";
import type { ServerProcess } from "../servers/index";

const VALUE_BYTES = 64;
const FIGURES = [
  "until PONG, ms",
  "until the value, ms",
  "approximate SETs before the kill",
  "resident memory after the restart, MiB",
];

export const SUMMARY =
  "Measures how long a server with many keys needs to serve again after kill -9 under load.";
export const OPTIONS = {
  keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "1000000" },
  rounds: { placeholder: "N", meaning: "number of kills and restarts", fallback: "7" },
  "load-ms": { placeholder: "N", meaning: "duration of the SETs before each kill", fallback: "2000" },
  server: { placeholder: "S", meaning: SERVER_NAMES.join(", "), fallback: "basalt" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const [keys, rounds] = [options.integer("keys", 1, 100_000_000), options.integer("rounds", 1, 1000)];
  const loadMs = options.integer("load-ms", 100, 600_000);
  const kind = installed(rig.kinds[options.choice("server", SERVER_NAMES)]);
  const server = await rig.server(kind);
  const load = { port: server.port, keys, valueBytes: VALUE_BYTES };
  await rig.withGenerator(load, (generator) => generator.preload(keys));
  const measured: number[][] = [];
  for (let round = 1; round <= rounds; round++) {
    const setsBefore = await rig.withGenerator(load, (generator) => killUnderLoad(server, generator, loadMs));
    const begunMs = performance.now();
    await server.restart();
    const pongMs = performance.now() - begunMs;
    const key = keyName((round * 7919) % keys);
    const value = await asking(server.port, (node) => node.ask("GET", key));
    const valueMs = performance.now() - begunMs;
    const size = Number(await asking(server.port, (node) => node.ask("DBSIZE")));
    if (typeof value !== "string" || value.length !== VALUE_BYTES || size !== keys)
      throw new BasaltError(
        "KEYS_LOST",
        `After the restart, ${size} of ${keys} keys exist, and ${key} is ${JSON.stringify(value)}.`,
      );
    measured.push([pongMs, valueMs, setsBefore, residentBytes(server.pid) / 2 ** 20]);
  }
  report.add(`${kind.title} ${kind.version()} with ${keys} keys of 64 B, killed ${rounds} times under a load of SETs (50 connections). The time runs from
the start of the process to the correct reply to a GET on a new connection. Each time, DBSIZE then confirmed that all keys existed.`);
  report.figures(FIGURES.map((title, at) => ({ title, values: measured.map((round) => round[at]!) })));
}

/** Kills the server during a load of SETs. Returns roughly how many SETs it had answered. */
async function killUnderLoad(
  server: ServerProcess,
  generator: GeneratorProcess,
  loadMs: number,
): Promise<number> {
  const firstHalf = await generator.closedLoop(loadMs / 2000);
  // The load must fail, because its server is killed.
  const broken = generator.closedLoop(loadMs / 1000).then(
    () => false,
    () => true,
  );
  await sleep(loadMs / 2);
  await server.kill();
  if (!(await broken))
    throw new BasaltError("NO_LOAD", "The load did not notice that its server was killed.");
  return (rateOf(firstHalf) * loadMs) / 1000;
}
