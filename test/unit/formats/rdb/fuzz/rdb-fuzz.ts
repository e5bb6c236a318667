// Feeds damaged values to RESTORE, and damaged dump files to their reader. Holds no test: `fuzzRdb` runs this file as a
// process of its own, so that its memory and its time have a cap.
//
// A value is either refused, and then the old value of the key stays. Or it is stored, and then it can be read, dumped
// and restored to the same digest.
import { deepStrictEqual, match, notStrictEqual, ok } from "node:assert";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { BasaltError, SeededRandom } from "../../../../../src/base/primitives/index";
import {
  RdbFileReader,
  RdbInput,
  RdbType,
  fileHead,
  readLibraries,
} from "../../../../../src/formats/rdb/index";
import { Opcode } from "../../../../../src/formats/rdb/format";
import { memoryOf } from "../../../../support/cluster/process-memory";
import { redisValues } from "../redis-values";
import { RedisNode } from "../../../protocols/redis/redis-node";
import type { CommandClient } from "../../../protocols/redis/redis-node";
import { bombs, crowdedStream, mutated, sealed, unsealed, written } from "./rdb-inputs";

const MAX_HEAP_MIB = 256;
/** Includes buffers, which lie outside the heap. */
const MAX_PROCESS_MIB = 600;

export interface FuzzCounts {
  stored: number;
  refused: number;
  filesRead: number;
  filesRefused: number;
}

/** Rejects with the seed and the input if something goes wrong. */
export async function fuzzRdb(seed: number, rounds: number, timeoutMs: number): Promise<FuzzCounts> {
  const words = [`--max-old-space-size=${MAX_HEAP_MIB}`, __filename, String(seed), String(rounds)];
  const options = { timeout: timeoutMs, killSignal: "SIGKILL" } as const;
  const { stdout } = await promisify(execFile)(process.execPath, words, options);
  return JSON.parse(stdout) as FuzzCounts;
}

const READS: Readonly<Record<string, readonly string[][]>> = {
  string: [["GET", "a"]],
  list: [
    ["LRANGE", "a", "0", "-1"],
    ["LPOP", "a"],
  ],
  set: [
    ["SMEMBERS", "a"],
    ["SPOP", "a"],
  ],
  hash: [
    ["HGETALL", "a"],
    ["HRANDFIELD", "a"],
  ],
  zset: [
    ["ZRANGE", "a", "0", "-1", "WITHSCORES"],
    ["ZPOPMAX", "a"],
  ],
  stream: [
    ["XINFO", "STREAM", "a", "FULL"],
    ["XINFO", "GROUPS", "a"],
    ["XTRIM", "a", "MAXLEN", "1"],
  ],
};

/** Returns whether the value was stored. */
function restore(client: CommandClient, value: Buffer): boolean {
  const [, reply] = client.pipeline(["SET", "a", "old"], ["RESTORE", "a", 0, sealed(value), "REPLACE"]);
  if (reply !== "OK") {
    match(String(reply), /^ERR /);
    deepStrictEqual(client.call("GET", "a"), "old");
    return false;
  }
  // DUMP writes the version of Redis 7.0, which does not store when a consumer was active.
  for (const key of value[0] === RdbType.stream3 ? ["a", "b"] : ["b"]) {
    deepStrictEqual(client.call("RESTORE", key, 0, String(client.call("DUMP", "a")), "REPLACE"), "OK");
  }
  const [first, second] = client.call("DEBUG", "DIGEST-VALUE", "a", "b") as string[];
  deepStrictEqual(first, second);
  for (const words of READS[String(client.call("TYPE", "a"))]!) notStrictEqual(client.call(...words), null);
  return true;
}

/** Runs a parser. Returns the code of its error, if that is one for damaged data. */
function outcomeOf<T>(parse: () => T): T | string {
  try {
    return parse();
  } catch (error) {
    if (error instanceof BasaltError && error.code.startsWith("RDB_")) return error.code;
    throw error;
  }
}

/** The kinds of the records, when the file arrives in pieces of this size. */
function recordsOf(file: Buffer, pieceBytes: number, purpose: "load" | "check"): string[] | string {
  return outcomeOf(() => {
    const reader = new RdbFileReader(purpose);
    const kinds: string[] = [];
    for (let at = 0; at < file.length; at += pieceBytes) {
      reader.push(file.subarray(at, at + pieceBytes));
      for (let record = reader.next(); record !== undefined; record = reader.next()) kinds.push(record.kind);
    }
    return kinds;
  });
}

/** A dump file without a checksum, so that damage reaches the parser. */
function fileOf(values: readonly Buffer[]): Buffer {
  const keys = values.flatMap((value) => [
    Buffer.of(Opcode.database, 1, Opcode.expiryMs, 1, 2, 3, 4, 5, 6, 0, 0, value[0]!, 1, 0x6b),
    value.subarray(1),
  ]);
  return Buffer.concat([
    written((output) => fileHead(output, [["redis-ver", "7.0.0"]])),
    ...keys,
    Buffer.of(Opcode.end),
    Buffer.alloc(8),
  ]);
}

function main(seed: number, rounds: number): FuzzCounts {
  const random = new SeededRandom(seed);
  const values = redisValues().map(({ payload }) => unsealed(Buffer.from(payload, "hex")));
  const counts = { stored: 0, refused: 0, filesRead: 0, filesRefused: 0 };
  let client = new RedisNode().connect();
  for (const [name, value] of bombs()) {
    const reply = client.call("RESTORE", "a", 0, sealed(value));
    match(String(reply), /^ERR .*16 MiB for one value/, `${name}: ${String(reply)}`);
  }
  ok(!restore(client, crowdedStream()));
  for (let round = 0; round < rounds; round++) {
    // No sweeper runs here.
    if (round % 100 === 0) client = new RedisNode({ hotRowsBytes: 1 << 20 }).connect();
    const value = mutated(random.pick(values), random);
    const file = mutated(fileOf([random.pick(values), random.pick(values)]), random);
    try {
      counts[restore(client, value) ? "stored" : "refused"]++;
      const records = recordsOf(file, file.length, "load");
      deepStrictEqual(recordsOf(file, 50 + random.below(5000), "check"), records);
      counts[records.at(-1) === "end" ? "filesRead" : "filesRefused"]++;
      outcomeOf(() =>
        readLibraries(new RdbInput(Buffer.concat([Buffer.of(Opcode.function), value.subarray(1)]))),
      );
    } catch (error) {
      const shown = [value, file].map((bytes) => bytes.toString("hex", 0, 1000)).join(", file ");
      throw new Error(`seed ${seed}, round ${round}, value ${shown}`, { cause: error });
    }
  }
  // The peak of `process.resourceUsage` includes the memory that the parent had at the fork.
  const peakMib = memoryOf(process.pid).peakBytes / 2 ** 20;
  ok(peakMib < MAX_PROCESS_MIB, `seed ${seed} has taken ${peakMib} MiB`);
  return counts;
}

if (require.main === module) {
  process.stdout.write(JSON.stringify(main(Number(process.argv[2]), Number(process.argv[3]))));
}
