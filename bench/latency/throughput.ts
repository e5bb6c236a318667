// The closed loops of the short report: GET and SET, and requests of applications.
import { runLimiter, runSessions } from "../apps/web-loads";
import { inTurns, rateOf } from "../harness/index";
import type { Completed, Results, Rig } from "../harness/index";
import { STEADY_LOAD } from "../load/index";
import { runBullMq } from "../shards/queue-loads";
import type { ServerName } from "./findings";

interface Turn {
  readonly port: number;
  readonly seconds: number;
  readonly rig: Rig;
  /** This server's rate in the last repetition, or 0. */
  readonly lastRate: number;
}

type Loads = Readonly<Record<string, (turn: Turn) => Promise<Completed>>>;

const REPETITIONS = 4;
/** These repetitions only warm up. */
const UNCOUNTED = 2;
/** BullMQ gets at least as many jobs as a server with this rate would take. */
const LEAST_JOBS_PER_SECOND = 600;

export function stringLoads(keys: number): Loads {
  const load =
    (workload: "get" | "set", pipeline: number): Loads[string] =>
    async ({ port, seconds, rig }) =>
      (await rig.connected({ ...STEADY_LOAD, port, keys, workload, pipeline, clients: 50 })).closedLoop(
        seconds,
      );
  return {
    GET: load("get", 1),
    "GET, 16 in a pipeline": load("get", 16),
    SET: load("set", 1),
    "SET, 16 in a pipeline": load("set", 16),
  };
}

export const APPLICATIONS: Loads = {
  "sessions (connect-redis)": ({ port, seconds }) => runSessions(port, seconds),
  "rate-limiter-flexible": ({ port, seconds }) => runLimiter(port, seconds),
  // A run ends with its jobs, whatever the time.
  "BullMQ jobs, code cold": ({ port, seconds, lastRate }) =>
    runBullMq(port, Math.ceil(seconds * Math.max(LEAST_JOBS_PER_SECOND, lastRate))),
};

/** All loads on all servers take `seconds` together. */
export async function ratesOf(
  loads: Loads,
  servers: ReadonlyMap<ServerName, { readonly port: number }>,
  seconds: number,
  rig: Rig,
): Promise<Map<string, Results<ServerName, number>>> {
  const each = seconds / Object.keys(loads).length / servers.size / REPETITIONS;
  const rates = new Map<string, Results<ServerName, number>>();
  for (const [title, load] of Object.entries(loads)) {
    const last = new Map<ServerName, number>();
    const runs = await inTurns([...servers.keys()], REPETITIONS, async (name) => {
      const { port } = servers.get(name)!;
      const rate = rateOf(await load({ port, seconds: each, rig, lastRate: last.get(name) ?? 0 }));
      last.set(name, rate);
      return rate;
    });
    rates.set(title, new Map([...runs].map(([name, all]) => [name, all.slice(UNCOUNTED)])));
  }
  return rates;
}
