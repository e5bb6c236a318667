// Decides whether the machine was quiet enough to judge latencies. No sign depends on how fast Basalt was, unless Redis is absent.
import { median, spread } from "../harness/index";
import type { Results } from "../harness/index";
import type { Round, ServerName } from "./findings";

const MAX_FOREIGN_CORES = 0.2;
/** A quarter of the budget for p99. */
const MAX_LATE_MS = 2.5;
const MAX_PEER_SPREAD = 3;

export interface Noise {
  readonly isTooNoisy: boolean;
  readonly sentence: string;
}

export function noiseOf(rounds: Results<ServerName, Round>): Noise {
  const peer = rounds.get("redis");
  // Three nodes could keep the generator waiting for a core.
  const lateMs = median((peer ?? rounds.get("node")!).map((round) => round.lateMs));
  const all = [...rounds.values()].flat();
  const cores = all.reduce((sum, round) => sum + round.foreignCores, 0) / all.length;
  const p99 = peer && spread(peer.map(({ trace }) => trace.latencies().percentileMs(99)));
  const late = `it delayed 1 % of the requests by ${lateMs.toFixed(1)} ms`;
  const reasons = [];
  if (cores > MAX_FOREIGN_CORES) reasons.push(`other work took ${cores.toFixed(1)} cores`);
  if (lateMs > MAX_LATE_MS) reasons.push(late);
  if (p99 !== undefined && p99.highest > MAX_PEER_SPREAD * p99.lowest)
    reasons.push(`Redis's p99 varied from ${p99.lowest.toFixed(1)} to ${p99.highest.toFixed(1)} ms`);
  if (reasons.length === 0) return { isTooNoisy: false, sentence: `The machine was quiet enough: ${late}.` };
  return { isTooNoisy: true, sentence: `The machine was too noisy to judge: ${reasons.join("; ")}.` };
}
