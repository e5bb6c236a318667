// The simulators' side of the marks in the product (src/base/primitives/marks.ts).
import { readFileSync, readdirSync } from "node:fs";
import * as path from "node:path";
import * as base from "../../../src/base/primitives/index";
import * as marks from "../../../src/base/primitives/marks";
import type { Swarm } from "../swarm";

const SOURCE = path.join(__dirname, "../../../../src");

export class RunMarks {
  /** 1 for each mark that the run has reached. */
  readonly figures: Record<string, number> = {};
  private readonly ways = new Map<string, { readonly random: base.SeededRandom; readonly chance: number }>();

  /** The product calls this object until the next one is created. */
  constructor(private readonly swarm: Swarm) {
    Object.assign(base, { rarely: this.rarely.bind(this), reached: this.reached.bind(this) });
    // The mark of idle nodes lies in the same room, so it bypasses the door. It has an ambush only in runs with lulls.
    const reached = (name: string): void => {
      if (swarm.has("lulls")) this.reached(name);
      else this.figures[name] = 1;
    };
    Object.assign(marks, { reached });
  }

  private rarely(name: string): boolean {
    const { swarm, ways } = this;
    if (!swarm.has("rare-ways") || swarm.hasDeadline) return false;
    if (!ways.has(name)) {
      const random = swarm.random(`rarely ${name}`);
      ways.set(name, { random, chance: random.pick([0, 0, 0.03, 0.3]) });
    }
    const { random, chance } = ways.get(name)!;
    const isTaken = random.chance(chance);
    if (isTaken) this.reached(name);
    return isTaken;
  }

  private reached(name: string): void {
    this.figures[name] = 1;
    this.swarm.onMark?.(name);
  }
}

export function marksInSource(): string[] {
  return readdirSync(SOURCE, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts"))
    .flatMap((file) => [
      ...readFileSync(path.join(SOURCE, file), "utf8").matchAll(/\b(?:rarely|reached)\("(.+?)"\)/g),
    ])
    .map(([, name]) => name!);
}
