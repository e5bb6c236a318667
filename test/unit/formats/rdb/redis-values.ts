// Reads the golden vectors of Redis's serialized values (test/vectors/redis-values.py). Holds no test.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ValueKind } from "../../../../src/formats/rdb/index";

export interface RedisValue {
  readonly name: string;
  readonly type: number;
  readonly kind: ValueKind;
  /** The reply of DUMP in hex. */
  readonly payload: string;
  /** The string, the elements, or the pairs of a hash or sorted set. Those of a set are sorted. */
  readonly strings: readonly string[];
}

export interface CurrentValues {
  /** Each field of a hash with expiring fields has three strings: its name, its value, and its time or 0. */
  readonly values: readonly RedisValue[];
  /** Dump files in hex, with the names of their keys. */
  readonly files: readonly {
    readonly name: string;
    readonly bytes: string;
    readonly keys: readonly string[];
  }[];
}

export function redisValues(): readonly RedisValue[] {
  return vectors("redis-values.json") as readonly RedisValue[];
}

/** What Redis 8.8 and Valkey 9.1 write (test/vectors/current-values.py). */
export function currentValues(): CurrentValues {
  return vectors("current-values.json") as CurrentValues;
}

/** Compiled tests are in build/test/, and the vectors are not. */
function vectors(file: string): unknown {
  for (let folder = __dirname; ; folder = join(folder, "..")) {
    try {
      return JSON.parse(readFileSync(join(folder, "test", "vectors", file), "utf8"));
    } catch (error) {
      if (folder === join(folder, "..")) throw error;
    }
  }
}
