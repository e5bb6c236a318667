// Measures the CPU time of one case on one server, in short rounds. Their length is CPU time, too, so a slow sync does not shorten them.
//
//   rest │ rounds that grow to their length │ … until the compiler is idle │ three measured rounds │ rest
//
// The figure is the median of the measured rounds. Work that goes on afterwards, such as sweeping, is divided among all requests.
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
/** Code is warm after two rounds in which V8's helpers had less than this share of the CPU time. */
const COMPILER_SHARE = 0.05;
/** In lengths of a round. Much garbage keeps the helpers busy for ever. */
const MAX_WARM_UP = 25;
/** V8 begins to compile a function only after many calls. Rounds count as cold until either of these is reached. */
const LEAST_WARM_UP = { requests: 3000, rounds: 5 } as const;
/** A request that takes this many lengths of a round warms its own loops. */
const SELF_WARMING = 4;
const REST = { pollMs: 4, idleShare: 0.25, limitMs: 1500 } as const;

/** Waits until the server is nearly idle. Returns the CPU time until then. */
async function rest({ clock, needsWarmUp }: MeasuredServer): Promise<number> {
  if (!needsWarmUp) return 0;
  const startUs = clock.read().totalUs;
  let busyUntilUs = startUs;
  for (const endMs = performance.now() + REST.limitMs; performance.now() < endMs;) {
    await sleep(REST.pollMs);
    const { totalUs } = clock.read();
    if (totalUs - busyUntilUs < REST.pollMs * 1000 * REST.idleShare) break;
    busyUntilUs = totalUs;
  }
  return busyUntilUs - startUs;
}

export async function costOf(each: Case, server: MeasuredServer): Promise<Cost> {
  const { clock, loaded, needsWarmUp, roundMs } = server;
  const requests = await loaded.begin(each);
  await rest(server);
  const rounds: Round[] = [];
  const sum = (figure: "requests" | "usedMs", from = 0): number =>
    rounds.slice(from).reduce((total, round) => total + round[figure], 0);

  async function run(): Promise<Round> {
    const last = rounds.at(-1);
    const count = last === undefined ? 1 : Math.ceil(last.requests * Math.min(GROWTH, roundMs / last.usedMs));
    const send = loaded.prepare(each, requests, count);
    const [before, bytesBefore] = [clock.read(), loaded.replyBytes];
    await send();
    const after = clock.read();
    const usedUs = Math.max(1, after.totalUs - before.totalUs);
    const isCompiling = after.helpersUs - before.helpersUs > usedUs * COMPILER_SHARE;
    const replyBytes = (loaded.replyBytes - bytesBefore) / count;
    rounds.push({ requests: count, usedMs: usedUs / 1000, cpuUs: usedUs / count, replyBytes, isCompiling });
    return rounds.at(-1)!;
  }

  const isFull = ({ usedMs }: Round): boolean => usedMs > roundMs / 2;
  const isWarm = (): boolean => {
    const last = rounds.at(-1)!;
    if (last.usedMs / last.requests > SELF_WARMING * roundMs) return true;
    if (sum("usedMs") > MAX_WARM_UP * roundMs) return true;
    if (!needsWarmUp) return isFull(last);
    const isHot =
      sum("requests") >= LEAST_WARM_UP.requests || sum("usedMs") >= LEAST_WARM_UP.rounds * roundMs;
    return isHot && rounds.slice(-2).every((round) => isFull(round) && !round.isCompiling);
  };
  do await run();
  while (!isWarm());
  // A first request may have had to read from the disk. Later rounds of the warm-up are as good as any.
  const first = Math.max(1, rounds.length - 1);
  while (rounds.length < first + MEASURED_ROUNDS && sum("usedMs", first) < 2 * MEASURED_ROUNDS * roundMs)
    await run();
  const laterUs = (await rest(server)) / sum("requests");
  await loaded.end(each, requests);
  const of = (figure: keyof Cost): number => median(rounds.slice(first).map((round) => round[figure]));
  return { cpuUs: of("cpuUs") + laterUs, replyBytes: of("replyBytes") };
}
