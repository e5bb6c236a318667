// Compares blocking commands with redis-server. Several clients wait for the same keys, while another one pushes elements,
// moves them, adds entries to streams, and unblocks clients. After each step, the same clients must still be waiting on both sides, and the others
// must have the same replies. BASALT_TEST_SEED sets the seed, BASALT_COMPAT_STEPS the number of steps.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../src/base/primitives/index";
import type { ByteString } from "../../src/base/primitives/index";
import { IS_CLUSTER, IS_SHARDED, TestedServer } from "../support/cluster/tested-server";
import { ReferenceServer } from "./reference-server";
import { streamAction, streamRead } from "./stream-waits";
import { TypedClient, render } from "./typed-client";

const SEED = Number(process.env["BASALT_TEST_SEED"] ?? 15);
const STEPS = Number(process.env["BASALT_COMPAT_STEPS"] ?? 500);
const WAITERS = 6;
const KEYS = ["k1", "k2", "k3"];
/** One key is used for both types, so some clients wait for another type than the key gets. */
const SORTED_SETS = ["k3", "z1", "z2"];
const ENDS = ["LEFT", "RIGHT"];
const PATIENCE_MS = 10_000;

type Words = readonly ByteString[];

/** The clients of one server. */
class Side {
  /** The replies that have arrived since the last call of `settled`, by client. */
  private replies: string[] = [];
  readonly waiting = new Set<number>();

  private constructor(
    private readonly actor: TypedClient,
    private readonly waiters: readonly TypedClient[],
    private readonly ids: readonly ByteString[],
  ) {}

  static async connect(port: number): Promise<Side> {
    const waiters: TypedClient[] = [];
    for (let i = 0; i < WAITERS; i++) waiters.push(await TypedClient.connect(port));
    const ids = await Promise.all(
      waiters.map(async (client) => String((await client.call("CLIENT", "ID")).value)),
    );
    return new Side(await TypedClient.connect(port), waiters, ids);
  }

  async act(commands: readonly Words[]): Promise<string[]> {
    const replies: string[] = [];
    // With shards, a waiting client needs some messages to take its data.
    for (const part of IS_SHARDED ? commands.map((words) => [words]) : [commands]) {
      if (replies.length > 0) await this.served();
      replies.push(...(await this.actor.pipeline(part)).map(render));
    }
    return replies;
  }

  unblock(at: number, reason: string): Promise<string[]> {
    return this.act([["CLIENT", "UNBLOCK", this.ids[at]!, reason]]);
  }

  wait(at: number, words: Words): void {
    this.waiting.add(at);
    void this.waiters[at]!.pipeline([words]).then(([reply]) => {
      this.waiting.delete(at);
      this.replies.push(`${at}: ${reply === undefined ? "closed" : render(reply)}`);
    });
  }

  /** Resolves when the server says that all clients without a reply are blocked. */
  async settled(): Promise<string[]> {
    await this.served();
    return this.replies.splice(0).sort();
  }

  private async served(): Promise<void> {
    const endMs = Date.now() + PATIENCE_MS;
    // In a cluster, a client counts as blocked until its invitation has arrived. So the count must hold several times.
    const times = IS_CLUSTER ? 3 : 1;
    for (let held = 0; ;) {
      // With several shards, clients can have a reply to EXEC before all waiting clients are served. DBSIZE counts all effects of EXEC, so it
      // waits for that.
      const info = (await this.actor.pipeline([["DBSIZE"], ["INFO", "clients"]])).map(render)[1];
      held = Number(/blocked_clients:(\d+)/.exec(info!)?.[1]) === this.waiting.size ? held + 1 : 0;
      if (held === times) break;
      if (Date.now() > endMs) throw new Error(`still waiting: ${[...this.waiting].join()}, and ${info}`);
      await sleep(1);
    }
  }

  async close(): Promise<void> {
    for (const client of [this.actor, ...this.waiters]) await client.close();
  }
}

function blockingSortedSetCommand(random: SeededRandom): Words {
  const keys = random.shuffle([...SORTED_SETS]).slice(0, random.between(1, 3));
  const end = random.pick(["MIN", "MAX"]);
  const count = String(random.between(1, 3));
  return random.chance(0.6)
    ? [`BZPOP${end}`, ...keys, "0"]
    : ["BZMPOP", "0", String(keys.length), ...keys, end, "COUNT", count];
}

function blockingCommand(random: SeededRandom): Words {
  const keys = random.shuffle([...KEYS]).slice(0, random.between(1, 3));
  const [from, to] = [random.pick(KEYS), random.pick(KEYS)];
  const timeout = "0";
  if (random.chance(0.4)) return blockingSortedSetCommand(random);
  return random.pick([
    ["BLPOP", ...keys, timeout],
    ["BRPOP", ...keys, timeout],
    [
      "BLMPOP",
      timeout,
      String(keys.length),
      ...keys,
      random.pick(ENDS),
      "COUNT",
      String(random.between(1, 3)),
    ],
    ["BLMOVE", from, to, random.pick(ENDS), random.pick(ENDS), timeout],
    ["BRPOPLPUSH", from, to, timeout],
  ]);
}

function action(random: SeededRandom): readonly Words[] {
  const key = random.pick(KEYS);
  const push = (): Words => [
    random.pick(["LPUSH", "RPUSH"]),
    random.pick(KEYS),
    ...Array.from({ length: random.between(1, 4) }, () => String(random.below(1000))),
  ];
  const add = (): Words => [
    "ZADD",
    random.pick(SORTED_SETS),
    ...Array.from({ length: random.between(1, 4) }, () =>
      [random.below(9), `m${random.below(9)}`].map(String),
    ).flat(),
  ];
  return random.pick<() => readonly Words[]>([
    () => [add()],
    () => [add(), ["ZCARD", "z1"], add(), ["DEL", "k3"]],
    () => [["MULTI"], add(), ["ZPOPMIN", "z1"], add(), ["BZPOPMAX", "z2", "0"], ["EXEC"]],
    // See the difference "replaced-while-waiting".
    () => [
      ["DEL", "k3"],
      ["ZUNIONSTORE", "k3", "2", "z1", "z2"],
    ],
    () => [push()],
    () => [push(), ["LLEN", key], push(), ["EXISTS", ...KEYS]],
    () => [["MULTI"], push(), ["LPOP", key], push(), ["BLPOP", key, "0"], ["EXEC"]],
    () => [["MULTI"], push(), ["DEL", ...KEYS], ["EXEC"]],
    () => [
      ["RPUSH", "other", "x", "y"],
      ["RENAME", "other", key],
      ["LRANGE", key, "0", "-1"],
    ],
    () => [["DEL", ...KEYS, ...SORTED_SETS]],
    () => [["LMOVE", key, random.pick(KEYS), "LEFT", "RIGHT"]],
    // With several keys, Redis would serve them in the order of its hash table.
    () => [["SELECT", "1"], ["FLUSHDB"], push(), ["SELECT", "0"], ["SWAPDB", "0", "1"], ["EXISTS", ...KEYS]],
  ])();
}

test("clients that wait for lists, sorted sets and streams get the same replies in the same order as from redis-server", async () => {
  const reference = await ReferenceServer.start();
  if (reference === undefined) {
    process.stdout.write("skipped: redis-server is not installed\n");
    return;
  }
  process.stdout.write(`blocking: seed ${SEED} (BASALT_TEST_SEED), ${STEPS} steps\n`);
  const basalt = await TestedServer.start();
  try {
    const random = new SeededRandom(SEED);
    const sides = [await Side.connect(reference.port), await Side.connect(basalt.redisPort)] as const;
    const history: string[] = [];
    let served = 0;
    for (let step = 0; step < STEPS; step++) {
      const at = random.below(WAITERS);
      const isWaiting = sides[0].waiting.has(at);
      let results: string[][] = [[], []];
      if (isWaiting && random.chance(0.1)) {
        const reason = random.pick(["TIMEOUT", "ERROR"]);
        history.push(`unblock ${at} ${reason}`);
        results = await Promise.all(sides.map((side) => side.unblock(at, reason)));
      } else if (!isWaiting && random.chance(0.7)) {
        const words = random.chance(0.3) ? streamRead(random) : blockingCommand(random);
        history.push(`${at}: ${words.join(" ")}`);
        for (const side of sides) side.wait(at, words);
      } else {
        const commands = random.chance(0.3) ? streamAction(random, step) : action(random);
        // Keys of several shards get their data at the same moment, and a client takes any of it.
        if (IS_SHARDED && commands.some(([name]) => name === "MULTI")) continue;
        history.push(commands.map((words) => words.join(" ")).join(", "));
        results = await Promise.all(sides.map((side) => side.act(commands)));
      }
      const [redis, mine] = await Promise.all(sides.map((side) => side.settled()));
      served += redis!.length;
      const recent = history.slice(-15);
      expect({ recent, replies: [...results[1]!, ...mine!] }).toEqual({
        recent,
        replies: [...results[0]!, ...redis!],
      });
    }
    expect(served).toBeGreaterThan(STEPS / 5);
    for (const side of sides) await side.close();
  } finally {
    await basalt.close();
    await reference.stop();
  }
});
