// Clients that stay on one node, and know the reply to each of their commands in advance. So they notice an error, and a command that
// has run twice or not at all. Each has a counter in every shard. All of them also increment one shared counter.
import { isDeepStrictEqual } from "node:util";
import { slotOfString } from "../../../../src/base/primitives/index";
import type { SeededRandom } from "../../../../src/base/primitives/index";
import { FIRST_CATALOG, slotsOnRing } from "../../../../src/database/routing/index";
import { ConnectionLost } from "../../processes/redis-client";
import type { RedisClient } from "../../processes/redis-client";

export const COUNTING_SHARDS = 3;
export const SHARED_COUNTER = "shared";

const OWNERS = slotsOnRing([1, 2, 3], FIRST_CATALOG.ring);
const INCREMENT_KEYS =
  "local values = {} for at, key in ipairs(KEYS) do values[at] = redis.call('INCR', key) end return values";
const INCREMENT_UNNAMED = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', ARGV[1])}";

type Exchange = readonly [words: readonly (string | number)[], reply: unknown];

interface Counter {
  readonly key: string;
  value: number;
}

const increment = (counter: Counter): Exchange => [["INCR", counter.key], ++counter.value];
const read = ({ key, value }: Counter): Exchange => [["GET", key], value === 0 ? null : String(value)];

function script(counters: readonly Counter[]): Exchange {
  const words = ["EVAL", INCREMENT_KEYS, counters.length, ...counters.map(({ key }) => key)];
  return [words, counters.map((counter) => ++counter.value)];
}

function transaction(queued: readonly Exchange[]): readonly Exchange[] {
  return [
    [["MULTI"], "OK"],
    ...queued.map(([words]): Exchange => [words, "QUEUED"]),
    [["EXEC"], queued.map(([, reply]) => reply)],
  ];
}

/** Each form gets the client's counters in a random order, and gives the commands of one pipeline. */
export const FORMS: Readonly<Record<string, (a: Counter, b: Counter, c: Counter) => readonly Exchange[]>> = {
  INCR: (a) => [increment(a)],
  GET: (a) => [read(a)],
  "a pipeline in one shard": (a) => [increment(a), read(a), increment(a), increment(a)],
  "a pipeline over shards": (a, b, c) => [a, b, c, a, b, c].flatMap((each) => [increment(each), read(each)]),
  "a write after one without effects": ({ key }) => [
    [["DEL", `{${key}}other`], 0],
    [["SET", `{${key}}other`, 1], "OK"],
    [["GETDEL", `{${key}}other`], "1"],
  ],
  "a script in one shard": (a) => [script([a])],
  "a script over shards": (a, b, c) => [script([a, b, c])],
  "a script with a key that it has not named": (a, b) => [
    [
      ["EVAL", INCREMENT_UNNAMED, 1, a.key, b.key],
      [++a.value, ++b.value],
    ],
  ],
  "MULTI in one shard": (a) => transaction([increment(a), increment(a)]),
  "MULTI over shards": (a, b, c) => transaction([a, b, c].map(increment)),
  "a blocking command": ({ key }) => [
    [["RPUSH", `{${key}}list`, "first", "second"], 2],
    [
      ["BLPOP", `{${key}}list`, 0],
      [`{${key}}list`, "first"],
    ],
    [
      ["BLPOP", `{${key}}list`, 0],
      [`{${key}}list`, "second"],
    ],
  ],
};

/** What all clients of a test have seen. */
export class Tally {
  readonly mistakes: string[] = [];
  /** The replies to increments of the shared counter. */
  readonly shared = new Set<number>();
  /** Increments whose node was killed before it answered. */
  sharedUnanswered = 0;
  commands = 0;
  longestPauseMs = 0;
}

export class CountingClient {
  /** The number of pipelines that were answered. */
  rounds = 0;
  /** Set this before the client's node is killed. */
  losesItsNode = false;
  private readonly ended: Promise<void>;
  private isStopped = false;

  constructor(
    private readonly name: string,
    private readonly connection: RedisClient,
    private readonly form: string,
    private readonly random: SeededRandom,
    private readonly tally: Tally,
  ) {
    this.ended = this.run();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.ended;
    await this.connection.close();
  }

  private async run(): Promise<void> {
    const { name, form, random, tally } = this;
    const counters = [1, 2, 3].map((shard) => ({ key: keyIn(shard, name), value: 0 }));
    try {
      while (!this.isStopped && tally.mistakes.length === 0) {
        const [a, b, c] = random.shuffle(counters);
        const beganMs = performance.now();
        await this.exchange(FORMS[form]!(a!, b!, c!));
        tally.longestPauseMs = Math.max(tally.longestPauseMs, performance.now() - beganMs);
        if (random.chance(0.2)) await this.incrementShared();
        this.rounds++;
      }
      if (tally.mistakes.length === 0) await this.exchange(counters.map(read));
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      if (!this.losesItsNode) this.mistake("its connection has ended");
    }
  }

  private async exchange(exchanges: readonly Exchange[]): Promise<void> {
    const replies = await Promise.all(exchanges.map(([words]) => this.connection.sendWords(words)));
    this.tally.commands += replies.length;
    for (const [at, [words, expected]] of exchanges.entries()) {
      const reply = plain(replies[at]);
      if (!isDeepStrictEqual(reply, expected))
        this.mistake(`${words.join(" ")} gave ${String(reply)}, not ${String(expected)}`);
    }
  }

  private async incrementShared(): Promise<void> {
    const { tally } = this;
    tally.sharedUnanswered++;
    const reply = await this.connection.send("INCR", SHARED_COUNTER);
    tally.sharedUnanswered--;
    if (typeof reply === "number" && !tally.shared.has(reply)) tally.shared.add(reply);
    else this.mistake(`the shared counter gave ${String(reply)}`);
  }

  private mistake(text: string): void {
    this.tally.mistakes.push(`${new Date().toISOString()} ${this.name} (${this.form}): ${text}`);
  }
}

function keyIn(shard: number, name: string): string {
  for (let number = 0; ; number++)
    if (OWNERS[slotOfString(`${name}:${number}`)] === shard) return `${name}:${number}`;
}

function plain(reply: unknown): unknown {
  if (Array.isArray(reply)) return Array.from(reply, plain);
  return Buffer.isBuffer(reply) ? reply.toString("latin1") : reply;
}
