// The command line of the hammer.
import { runProgram, say } from "../../bench/harness/command-line";
import type { GivenOptions, ProgramHelp } from "../../bench/harness/command-line";
import { BasaltError } from "../../src/base/primitives/index";
import { HammerFailure } from "./alarm";
import { hammer } from "./hammer";

const help = {
  command: "npm run hammer",
  summary:
    "Sends random commands with all documented options to a server, restarts and kills it, and checks that it keeps answering\nand loses nothing.",
  options: {
    seed: { placeholder: "N", meaning: "of all random choices; without it a new one is drawn" },
    seconds: { placeholder: "N", meaning: "how long", fallback: "60" },
    connections: { placeholder: "N", meaning: "clients at the same time", fallback: "20" },
    nodes: {
      placeholder: "N",
      meaning: "of a cluster, of which one is killed every few seconds",
      fallback: "1",
    },
    shards: {
      placeholder: "N",
      meaning: "over which the keys are distributed; by default one for each node",
    },
    cores: { placeholder: "N", meaning: "of a single server", fallback: "1" },
    moves: { meaning: "move keys between the shards of the cluster all the time" },
    standby: { meaning: "a standby follows the single server, gets commands, too, and is killed" },
    lenient: { meaning: "for a slow machine: fail at a hang, but not at a slow answer" },
  },
} as const satisfies ProgramHelp<string>;

const SEEDS = 1_000_000;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const seed = options.has("seed") ? options.integer("seed", 0, 2 ** 32) : Date.now() % SEEDS;
  const seconds = options.number("seconds", 1, 1_000_000);
  const connections = options.integer("connections", 1, 1000);
  const nodes = options.integer("nodes", 1, 9);
  const shards = options.has("shards") ? options.integer("shards", 1, 100) : nodes;
  const moves = options.has("moves");
  if (moves && (nodes === 1 || shards === 1))
    throw new BasaltError("USAGE", "--moves needs several nodes and shards.");
  const isLenient = options.has("lenient");
  const cores = options.integer("cores", 1, nodes === 1 ? 8 : 1);
  const standby = options.has("standby");
  if (standby && nodes > 1) throw new BasaltError("USAGE", "--standby needs a single server.");
  const again = `npm run hammer -- --seed ${seed} --seconds ${seconds} --connections ${connections} --nodes ${nodes} --cores ${cores} --shards ${shards}${moves ? " --moves" : ""}${standby ? " --standby" : ""}${isLenient ? " --lenient" : ""}`;
  say(again);
  try {
    await hammer({ seed, seconds, connections, nodes, cores, shards, moves, standby, isLenient }, say);
    say("Everything was answered, and nothing was lost.");
    return 0;
  } catch (error) {
    if (!(error instanceof HammerFailure)) throw error;
    say(`\n${error.message}\n\nAgain: ${again}`);
    return 1;
  }
}

runProgram(help, main);
