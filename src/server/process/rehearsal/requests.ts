// The requests of a rehearsal. Compiled code is dropped when it meets a branch that it has not seen, so keys, values and commands vary.
import type { SeededRandom } from "../../../base/primitives/index";

const STRINGS = 3000;
const COLLECTIONS = 12;
/** The share of other commands, and of long pipelines. More of them would leave too few turns for V8 to compile the common path. */
const RARE = 0.03;
const VALUES = [3, 20, 100, 256, 700].map((length) => "v".repeat(length));

/** `key` names a string, and `of` a collection. */
type Request = (key: number, value: string, of: number) => readonly string[];

const get: Request = (key) => [`GET string:of:rehearsal:${key}`];
const set: Request = (key, value) => [`SET string:of:rehearsal:${key} ${value}`];

const OTHERS: readonly Request[] = [
  (key, value) => [`SET s:${key} ${value} EX 3600`],
  (key) => [`EXPIRE s:${key} 3600`],
  (key) => [`MGET s:${key} s:${key + 1} s:${key + 2} s:${key + 3}`],
  (key, value) => [`MSET s:${key} ${value} s:${key + 1} ${value}`],
  (key, value) => [`SET lock:${key} ${value} NX PX 30000`, `DEL lock:${key}`],
  (key) => ["MULTI", `INCR counter:${key}`, `EXPIRE counter:${key} 3600`, "EXEC"],
  (key, value, of) => [`HSET hash:${of} field${key % 30} ${value}`, `HINCRBY hash:${of} count 1`],
  (key, _, of) => [`HGET hash:${of} field${key % 30}`, `HGETALL hash:${of}`],
  (_, value, of) => [`LPUSH list:${of} ${value} ${value}`, `RPOP list:${of}`],
  (_, __, of) => [`LRANGE list:${of} 0 9`],
  (key, _, of) => [`SADD set:${of} ${key}`, `SISMEMBER set:${of} ${key + 1}`],
  (key, _, of) => [`ZADD sorted:${of} ${key / 2} member${key}`, `ZRANGE sorted:${of} 0 9`],
  (_, value, of) => [`XADD stream:${of} MAXLEN ~ 100 * field ${value}`],
];

/** The commands that a client sends at once. Most are a single GET or SET. */
export function nextPipeline(random: SeededRandom): string[] {
  const request = random.chance(RARE) ? random.pick(OTHERS) : random.chance(0.5) ? get : set;
  const commands: string[] = [];
  for (let left = random.chance(RARE) ? random.between(2, 16) : 1; left > 0; left--)
    commands.push(...request(random.below(STRINGS), random.pick(VALUES), random.below(COLLECTIONS)));
  return commands;
}
