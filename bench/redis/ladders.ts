// A ladder is a series of open-loop cases that differ only in their rate, from the lowest to the highest. Once a server
// falls behind at a rate, it skips the higher rates of that ladder, because it would only fall behind further.
import { ladderTitle } from "./plan";
import type { BenchCase } from "./plan";
import type { ServerName } from "../servers/index";

/** A server that answers a smaller share of the due requests has fallen behind. */
const KEPT_UP_SHARE = 0.9;

export class Ladders {
  private readonly ended = new Set<string>();

  /** Whether the server has already fallen behind at a lower rate of this ladder. */
  isBeyond(benchCase: BenchCase, server: ServerName): boolean {
    return benchCase.rate !== undefined && this.ended.has(nameOf(benchCase, server));
  }

  /** Records the throughput that a server reached in a case. */
  climb(benchCase: BenchCase, server: ServerName, operationsPerSecond: number): void {
    const { rate } = benchCase;
    if (rate !== undefined && operationsPerSecond < rate * KEPT_UP_SHARE) {
      this.ended.add(nameOf(benchCase, server));
    }
  }
}

function nameOf(benchCase: BenchCase, server: ServerName): string {
  return `${server}: ${ladderTitle(benchCase)}`;
}
