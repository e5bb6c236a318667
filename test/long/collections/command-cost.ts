// The CPU time that a server needs for a command. RocksDB compacts files in threads of its own, often for earlier writes, so
// these do not count.
import { readFileSync, readdirSync } from "node:fs";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { render } from "../../compat/typed-client";
import type { TypedClient } from "../../compat/typed-client";
import type { ElementCommand, Exchange } from "./collection-loads";

const ROUNDS = 5;
const TURNS_A_ROUND = 2000;
const TURNS_A_PIPELINE = 50;

function servingCpuMs(processId: number): number {
  const threads = `/proc/${processId}/task`;
  let nanoseconds = 0;
  for (const thread of readdirSync(threads)) {
    try {
      if (readFileSync(`${threads}/${thread}/comm`, "utf8").startsWith("rocksdb:")) continue;
      nanoseconds += Number(readFileSync(`${threads}/${thread}/schedstat`, "utf8").split(" ")[0]);
    } catch {
      // The thread has just ended.
    }
  }
  return nanoseconds / 1e6;
}

/** A collection on the server, and the elements that the commands name. */
export interface Target {
  readonly key: string;
  readonly elementAt: (random: SeededRandom) => number;
}

export class CommandCost {
  private lastTurn = 0;

  constructor(
    private readonly client: TypedClient,
    private readonly processId: number,
    private readonly random: SeededRandom,
  ) {}

  /** Measures a command on all targets in turns. Returns the median cost of each, in microseconds. Checks every reply. */
  async measure(command: ElementCommand, targets: readonly Target[]): Promise<number[]> {
    const costs: number[][] = targets.map(() => []);
    for (let round = 0; round <= ROUNDS; round++) {
      for (const [at, target] of targets.entries()) {
        const beganMs = servingCpuMs(this.processId);
        const commands = await this.run(command, target);
        const us = ((servingCpuMs(this.processId) - beganMs) * 1000) / commands;
        // The first round warms up.
        if (round > 0) costs[at]!.push(us);
      }
    }
    return costs.map((each) => each.sort((one, other) => one - other)[ROUNDS >> 1]!);
  }

  private async run(command: ElementCommand, { key, elementAt }: Target): Promise<number> {
    let commands = 0;
    for (let turn = 0; turn < TURNS_A_ROUND; turn += TURNS_A_PIPELINE) {
      const exchanges: Exchange[] = [];
      for (let count = 0; count < TURNS_A_PIPELINE; count++) {
        exchanges.push(...command.exchanges(key, elementAt(this.random), ++this.lastTurn));
      }
      const replies = await this.client.pipeline(exchanges.map(([words]) => words));
      exchanges.forEach(([words, expected], at) => {
        const reply = replies[at] === undefined ? "no reply" : render(replies[at]);
        if (typeof expected === "string" ? reply === expected : expected.test(reply)) return;
        throw new Error(`${words.join(" ")} was answered ${reply}, not ${String(expected)}`);
      });
      commands += exchanges.length;
    }
    return commands;
  }
}
