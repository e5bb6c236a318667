// The long form of the RESP parser's fuzzing. It parses a million random streams (BASALT_FUZZ_STREAMS) in random
// chunks, and compares the result with a simple reading of the whole stream. It also compares the memory before and
// after. BASALT_SEED sets the seed.
//
// It prints one dated line. If a stream is read differently, it prints this stream with its seed and exits with code 1.
import { isDeepStrictEqual } from "node:util";
import { SeededRandom } from "../../src/base/primitives/index";
import { DEFAULT_LIMITS } from "../../src/formats/resp/index";
import {
  FUZZ_LIMITS,
  parseInChunks,
  randomStream,
  readPlainly,
} from "../unit/formats/resp/fuzz/resp-streams";

/** Allowed growth of the memory. It leaves room for garbage that is not collected yet. */
const MAX_GROWTH_BYTES = 32 * 1024 * 1024;

function main(): number {
  const seed = Number(process.env["BASALT_SEED"] ?? Date.now());
  const streams = Number(process.env["BASALT_FUZZ_STREAMS"] ?? 1_000_000);
  const seeds = new SeededRandom(seed);
  const started = Date.now();
  let warm = 0;
  let bytes = 0;
  let commands = 0;
  let errors = 0;
  for (let round = 0; round < streams; round++) {
    if (round === Math.floor(streams / 10)) warm = usedBytes();
    const random = seeds.fork();
    const stream = randomStream(random);
    const limits = random.chance(0.7) ? FUZZ_LIMITS : DEFAULT_LIMITS;
    const found = parseInChunks(stream, limits, random);
    if (!isDeepStrictEqual(found, readPlainly(stream, limits))) {
      console.error(`resp-fuzz: stream ${round} of seed ${seed} is read differently:`);
      console.error(
        JSON.stringify({ stream: stream.toString("latin1"), found, expected: readPlainly(stream, limits) }),
      );
      return 1;
    }
    bytes += stream.length;
    commands += found.commands.length;
    if (found.error !== "") errors++;
  }
  const growth = usedBytes() - warm;
  const seconds = ((Date.now() - started) / 1000).toFixed(1);
  console.log(
    `${new Date().toISOString()} resp-fuzz: ${streams} streams (${bytes} bytes, ${commands} commands, ${errors} protocol ` +
      `errors) read as expected in ${seconds} s, seed ${seed}, memory grew by ${Math.round(growth / 1024)} KiB`,
  );
  if (growth <= MAX_GROWTH_BYTES) return 0;
  console.error("resp-fuzz: the memory has grown too much.");
  return 1;
}

function usedBytes(): number {
  globalThis.gc?.();
  const { heapUsed, external, arrayBuffers } = process.memoryUsage();
  return heapUsed + external + arrayBuffers;
}

process.exitCode = main();
