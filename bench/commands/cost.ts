// Measures the CPU time of one case on one server, in short rounds. Their length is CPU time, too, so a slow sync does not shorten them.
//
//   rest │ rounds that grow to their length │ … until V8's compiler has been idle for three rounds │ rest
//
// The figure is the median of the last three rounds. Work that goes on afterwards, such as sweeping, is divided among all requests.
// The compiler's own time never counts, because a server that runs for long does not spend it.
import { setTimeout as sleep } from "node:timers/promises";
import { median } from "../harness/index";
import type { ThreadClock } from "../measure/index";
import type { LoadedServer } from "./loaded-server";
import type { Case } from "./requests";

export interface MeasuredServer {
  readonly loaded: LoadedServer;
  readonly clock: ThreadClock;
  readonly roundMs: number;
  /** It compiles its code while it runs, and has work in the background. */
  readonly needsWarmUp: boolean;
}

export interface Cost {
  readonly cpuUs: number;
  readonly replyBytes: number;
}

interface Round extends Cost {
  readonly requests: number;
  readonly usedMs: number;
  readonly isCompiling: boolean;
}

const MEASURED_ROUNDS = 3;
/** A round has at most this many times the requests of the one before. */
const GROWTH = 16;
/** The compiler is idle while it has less than this share of the CPU time. */
const COMPILER_SHARE = 0.05;
/** In lengths of a round. A request that takes so long warms its own loops. */
const MAX_ROUNDS = 25;
/** V8 begins to compile a function only after many calls. Rounds count as cold until either of these is reached. */
const LEAST_WARM_UP = { requests: 3000, rounds: 6 } as const;
/** With this flag, Node's helper threads only compile. Collections count on the main thread. */
export const COLLECTS_ON_MAIN_THREAD = "--single-threaded-gc";
const REST = { pollMs: 4, idleShare: 0.25, limitMs: 1500 } as const;

/** Waits until the server is nearly idle. Returns the CPU time until then. */
async function rest({ clock, needsWarmUp }: MeasuredServer): Promise<number> {
  if (!needsWarmUp) return 0;
  const startUs = clock.read().workUs;
  let busyUntilUs = startUs;
  for (const endMs = performance.now() + REST.limitMs; performance.now() < endMs;) {
    await sleep(REST.pollMs);
    const { workUs } = clock.read();
    if (workUs - busyUntilUs < REST.pollMs * 1000 * REST.idleShare) break;
    busyUntilUs = workUs;
  }
  return busyUntilUs - startUs;
}

export async function costOf(each: Case, server: MeasuredServer): Promise<Cost> {
  const { clock, loaded, needsWarmUp, roundMs } = server;
  const requests = await loaded.begin(each);
  await rest(server);
  const rounds: Round[] = [];
  const sum = (figure: "requests" | "usedMs"): number =>
    rounds.reduce((total, round) => total + round[figure], 0);

  async function run(): Promise<void> {
    const last = rounds.at(-1);
    const count = last === undefined ? 1 : Math.ceil(last.requests * Math.min(GROWTH, roundMs / last.usedMs));
    const send = loaded.prepare(each, requests, count);
    const [before, bytesBefore] = [clock.read(), loaded.replyBytes];
    await send();
    const after = clock.read();
    const usedUs = Math.max(1, after.workUs - before.workUs);
    const isCompiling = after.helpersUs - before.helpersUs > usedUs * COMPILER_SHARE;
    const replyBytes = (loaded.replyBytes - bytesBefore) / count;
    rounds.push({ requests: count, usedMs: usedUs / 1000, cpuUs: usedUs / count, replyBytes, isCompiling });
  }

  // A first request may have to read from the disk.
  const measured = (): Round[] => rounds.slice(1).slice(-MEASURED_ROUNDS);
  const isSteady = ({ isCompiling, usedMs }: Round): boolean =>
    usedMs > roundMs / 3 && !(needsWarmUp && isCompiling);
  const isDone = (): boolean => {
    if (sum("usedMs") > MAX_ROUNDS * roundMs) return true;
    const isHot =
      sum("requests") >= LEAST_WARM_UP.requests || sum("usedMs") >= LEAST_WARM_UP.rounds * roundMs;
    return (isHot || !needsWarmUp) && measured().filter(isSteady).length === MEASURED_ROUNDS;
  };
  await run();
  do await run();
  while (!isDone());
  const laterUs = (await rest(server)) / sum("requests");
  await loaded.end(each, requests);
  const of = (figure: keyof Cost): number => median(measured().map((round) => round[figure]));
  return { cpuUs: of("cpuUs") + laterUs, replyBytes: of("replyBytes") };
}
