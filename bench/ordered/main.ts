// Compares ordered keys over gRPC with etcd, on three nodes each, and a key with many versions with a key that has one.
import { Systems } from "../cluster/systems";
import type { System } from "../cluster/systems";
import { inTurns, thousands } from "../harness/index";
import type { Load, OptionsOf, Report, Rig } from "../harness/index";
import type { GrpcCallName } from "../load/index";
import { portOf } from "../servers/index";
import type { ServerProcess } from "../servers/index";
import { FURTHER_KEYS, KEY_WITH_VERSIONS, VERSIONS, comparisons, loads } from "./loads";
import type { LoadName, OrderedLoad } from "./loads";

/** etcd was fastest with this number. */
const CONNECTIONS = 4;
const VERSIONS_LIMIT_SECONDS = 60;

export const SUMMARY = "Compares ordered keys over gRPC with etcd. Takes about four minutes.";
export const OPTIONS = {
  repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
  seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
  keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
  loads: { placeholder: "NAMES", meaning: `only some loads, of ${Object.keys(loads).join(",")}` },
} as const;

function loadOn(server: ServerProcess, call: GrpcCallName, keys: number, firstKey = 0): Load {
  const port = call.startsWith("etcd") ? server.port : portOf(server, "kv");
  return { port, keys, grpc: { call, connections: CONNECTIONS, firstKey } };
}

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const keys = options.integer("keys", 1, 100_000_000);
  const wanted = options.some("loads", Object.keys(loads) as LoadName[]);
  report.add(`Basalt had three nodes. The same generator drove all systems: 50 clients on ${CONNECTIONS} connections, to the leader unless a row says otherwise.
There were ${thousands(keys)} keys with values of 64 bytes, and a run took ${seconds} s. CPU time is that of all members.`);
  const systems = await Systems.start(
    rig,
    report,
    wanted.map((name) => loads[name].system),
    ["kv"],
  );
  const names = wanted.filter((name) => systems.has(loads[name].system));

  const writer = async (system: System, call: GrpcCallName, count: number, firstKey?: number) =>
    rig.connected(loadOn(await systems.serverOf(system), call, count, firstKey));
  await (await writer("leader", "rawPut", keys + FURTHER_KEYS)).preload(keys + FURTHER_KEYS);
  await (
    await writer("leader", "rawPut", 1, keys + KEY_WITH_VERSIONS)
  ).closedLoop(VERSIONS_LIMIT_SECONDS, VERSIONS);
  if (systems.has("etcd")) await (await writer("etcd", "etcdPut", keys)).preload(keys);

  const runFor = (name: LoadName, runSeconds: number) => {
    const { system, call, onlyKey }: OrderedLoad = loads[name];
    const [count, firstKey] = onlyKey === undefined ? [keys, 0] : [1, keys + onlyKey];
    return systems.run(system, (server) => loadOn(server, call, count, firstKey), runSeconds);
  };
  // The nodes compile their hot code meanwhile.
  for (const name of names) await runFor(name, 2 * seconds);
  const results = await inTurns(names, repetitions, (name) => runFor(name, seconds));
  report.compare(comparisons, results, (name) => loads[name].title);
}
