// The keys that only one client writes. After a crash they must hold the last acknowledged values. The client
// remembers the digest of each value (DEBUG DIGEST-VALUE), which works for every data type and every command.
//
// A write without an answer may or may not have happened. It may even happen later, after writes of the client's next
// connection. The client therefore gives up the keys of such a write and continues with new names.
import type { ByteString, SeededRandom } from "../../src/base/primitives/index";
import { ReplyError } from "../../src/formats/resp/index";
import type { Reply } from "../../src/formats/resp/index";
import type { RedisClient } from "../support/processes/redis-client";
import { askLeader, digestOf } from "./data-picture";
import type { Word } from "./commands/payloads";

const KEYS_PER_GROUP = 4;
/** The answer of PEXPIRETIME for a missing key. */
const NO_KEY = -2;
const NO_VALUE = "0".repeat(40);
/** Commands and digests are not evaluated at the very same moment. */
const CLOCK_TOLERANCE_MS = 50;
/** The time at which the first field of a hash expires, or -1. */
const FIRST_FIELD_EXPIRY = `
  local first = -1
  if redis.call('TYPE', KEYS[1]).ok ~= 'hash' then return first end
  for _, field in ipairs(redis.call('HKEYS', KEYS[1])) do
    local ms = redis.call('HPEXPIRETIME', KEYS[1], 'FIELDS', 1, field)[1]
    if ms >= 0 and (first < 0 or ms < first) then first = ms end
  end
  return first`;

interface Known {
  readonly digest: string;
  /** In milliseconds since 1970; negative without a time to live. */
  readonly expiresMs: number;
  /** From then on, the digest says nothing, because a field has expired. Negative if none will. */
  readonly changesMs: number;
  /** The last request that wrote the key, with its replies. */
  readonly writtenBy: string;
}

export class OwnKeys {
  private readonly known = new Map<ByteString, Known>();
  private generation = 0;

  constructor(private readonly client: number) {}

  readonly space = {
    key: (group: string, random: SeededRandom) => this.key(group, random),
    light: {
      key: (group: string, random: SeededRandom) => `${this.key(group, random)}:light`,
      light: undefined,
    },
  };

  private key(group: string, random: SeededRandom): ByteString {
    return `own:${this.client}:${this.generation}:${group}:${random.below(KEYS_PER_GROUP)}`;
  }

  /** Commands to send right behind a write to these keys; `learn` takes their replies. */
  questions(keys: readonly ByteString[]): Word[][] {
    return [
      ...keys.map((key) => ["EVAL_RO", FIRST_FIELD_EXPIRY, "1", key]),
      ...askLeader("DEBUG", "DIGEST-VALUE", ...keys),
      ...keys.map((key) => ["PEXPIRETIME", key]),
    ];
  }

  learn(keys: readonly ByteString[], replies: readonly Reply[], writtenBy: string): void {
    const [, , answer, ...times] = replies.slice(keys.length);
    const digests = Array.isArray(answer) ? answer[0] : undefined;
    if (!Array.isArray(digests) || replies.some((reply) => reply instanceof ReplyError))
      return this.giveUp(keys);
    keys.forEach((key, at) => {
      const expiresMs = Number(times[at]);
      this.known.set(key, {
        digest: expiresMs === NO_KEY ? NO_VALUE : String(digests[at]),
        expiresMs,
        changesMs: Number(replies[at]),
        writtenBy,
      });
    });
  }

  giveUp(keys: readonly ByteString[]): void {
    this.generation++;
    for (const key of keys) this.known.delete(key);
  }

  get size(): number {
    return this.known.size;
  }

  /** One sentence for each key that does not hold its last acknowledged value. */
  async check(client: RedisClient): Promise<string[]> {
    const wrong: string[] = [];
    for (const [key, { digest, expiresMs, changesMs, writtenBy }] of this.known) {
      const found = await digestOf(client, "DIGEST-VALUE", key);
      if (found === digest) continue;
      if (hasPassed(changesMs) || (hasPassed(expiresMs) && found === NO_VALUE)) continue;
      wrong.push(`${key} has the digest ${String(found)}; last acknowledged: ${digest}, after ${writtenBy}`);
    }
    return wrong;
  }

  /** After all data was deleted. */
  forget(): void {
    this.known.clear();
    this.generation = 0;
  }
}

function hasPassed(ms: number): boolean {
  return ms >= 0 && ms <= Date.now() + CLOCK_TOLERANCE_MS;
}
