// A differential run. The same random commands go to a real redis-server and to Basalt, over one connection in RESP2
// and one in RESP3, in pipelines of random length. In between, Basalt is killed or stopped, and started again. The run
// ends at the first reply that differs, and shows the commands before it.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../src/base/primitives/index";
import type { ByteString } from "../../src/base/primitives/index";
import type { TypedReply } from "../../src/formats/resp/index";
import { within } from "../support/cluster/deadlines";
import { IS_SHARDED, TestedServer } from "../support/cluster/tested-server";
import { CommandMaker } from "./command-maker";
import type { RandomCommand } from "./command-maker";
import { isSameTransaction } from "./comparison";
import { Coverage } from "./coverage";
import type { Dialect } from "./dialect";
import { rareCommand } from "./random/random-commands";
import { isExec, randomTransaction } from "./random/random-transactions";
import type { ReferenceServer } from "./reference-server";
import { TypedClient, isError, itemsOf, render } from "./typed-client";
import { randomScan, scanAll } from "./whole-scans";

export interface CompatOptions {
  readonly seed: number;
  readonly dialect: Dialect;
  /** The number of random commands. */
  readonly commands: number;
  /** The number of restarts, spread over the run: by SIGKILL, SIGTERM and SHUTDOWN in turn. */
  readonly restarts: number;
  /** Tags that must succeed at least once. The run goes on until chance has covered them all. */
  readonly mustCover: readonly string[];
  /** Tags that must occur at least once, although they never succeed. */
  readonly mustTry: readonly string[];
}

/** Tags that only whole transactions cover. */
export const TRANSACTION_TAGS = ["MULTI", "EXEC", "EXEC run", "EXEC nil", "DISCARD", "WATCH", "UNWATCH"];

/** A server that hangs is named, together with the commands. */
const ANSWER_MS = 60_000;
const ENDINGS_OF_TRANSACTIONS = ["EXEC", "DISCARD"];

type Ending = "SIGKILL" | "SIGTERM" | "SHUTDOWN";
const ENDINGS: readonly Ending[] = ["SIGKILL", "SIGTERM", "SHUTDOWN"];
const BATCH_MAX = 40;
const SHORT_EXPIRY_PASSED_MS = 40;

/** The command that reads a whole value, by the value's type. The key is its first argument. */
const READS_ALL: ReadonlyMap<string, readonly string[]> = new Map([
  ["hash", ["HGETALL"]],
  ["set", ["SMEMBERS"]],
  ["list", ["LRANGE", "0", "-1"]],
  ["stream", ["XRANGE", "-", "+"]],
  ["zset", ["ZRANGE", "0", "-1", "WITHSCORES"]],
]);

/**
 * After a number such as 1e-320, SORT of Redis refuses all weights until another number was read. So the reference reads one
 * before each SORT. This command changes nothing.
 */
const FORGET_RANGE_ERROR = ["ZADD", "nosuchkey", "XX", "1", "a"];

/** One connection to each server. Both get the same commands. */
interface Pair {
  readonly redis: TypedClient;
  readonly basalt: TypedClient;
}

/** The state to which a connection must return after a restart of Basalt. */
interface PairState {
  protocol: "2" | "3";
  database: string;
}

export class CompatRun {
  readonly coverage = new Coverage();
  private readonly options: CompatOptions;
  private readonly random: SeededRandom;
  private readonly maker: CommandMaker;
  private readonly reference: ReferenceServer;
  private basalt: TestedServer | undefined;
  private starts = 0;
  private pairs: Pair[] = [];
  private states: PairState[] = [
    { protocol: "2", database: "0" },
    { protocol: "3", database: "0" },
  ];
  private readonly history: string[] = [];
  /** The commands that the current transaction has queued. */
  private queued: (readonly ByteString[])[] = [];

  constructor(reference: ReferenceServer, options: CompatOptions) {
    this.reference = reference;
    this.options = options;
    this.random = new SeededRandom(options.seed);
    this.maker = new CommandMaker(this.random.fork(), Date.now());
  }

  async run(): Promise<void> {
    try {
      await this.start();
      await this.cleanReference();
      await this.connect();
      await this.malformed();
      await this.randomCommands();
      await this.coverTheRest();
      await this.compareEverything();
    } finally {
      await this.disconnect();
      await this.basalt?.close();
    }
  }

  /** Every second start has no hot rows, so that reads go to storage. */
  private async start(): Promise<void> {
    this.basalt = await TestedServer.start(() => (this.starts++ % 2 === 0 ? [] : ["--hot-rows-bytes", "0"]));
  }

  private async cleanReference(): Promise<void> {
    const client = await TypedClient.connect(this.reference.port);
    await client.call("FLUSHALL");
    await client.close();
  }

  private async connect(): Promise<void> {
    for (let i = 0; i < this.states.length; i++) await this.connectPair(i);
  }

  private async connectPair(at: number): Promise<void> {
    const redis = await TypedClient.connect(this.reference.port);
    const basalt = await TypedClient.connect(this.basalt?.redisPort ?? 0);
    this.pairs[at] = { redis, basalt };
    const { protocol, database } = this.states[at]!;
    await this.compare(at, [
      ["HELLO", protocol],
      ["SELECT", database],
    ]);
  }

  private async disconnect(): Promise<void> {
    for (const { redis, basalt } of this.pairs) {
      await redis.close();
      await basalt.close();
    }
    this.pairs = [];
  }

  /** Every reply has arrived. Neither a kill nor a stop may lose anything. */
  private async restart(ending: Ending): Promise<void> {
    this.history.push(`(Basalt ends by ${ending} and is started again)`);
    for (let at = 0; at < this.states.length; at++) await this.noteState(at);
    if (ending === "SHUTDOWN")
      await this.pairs[0]!.basalt.pipeline([["SHUTDOWN", this.random.pick(["NOSAVE", "SAVE"])]]);
    await this.disconnect();
    if (ending === "SIGKILL") await this.basalt?.node.kill();
    else if (ending === "SIGTERM") await this.basalt?.node.stop();
    const exit = await this.basalt?.node.exited;
    if (ending !== "SIGKILL" && exit?.code !== 0)
      throw new Error(`Basalt exited with ${exit?.code} after ${ending}`);
    await this.basalt?.restart();
    await this.connect();
  }

  /** Notes the protocol that the connection speaks now. */
  private async noteState(at: number): Promise<void> {
    const { redis } = this.pairs[at]!;
    const hello = await redis.call("HELLO");
    this.states[at]!.protocol = hello.type === "%" ? "3" : "2";
  }

  /**
   * Sends commands to both servers and compares the replies. A command in `before` goes to the reference alone, just
   * ahead of the command with the same index.
   */
  private async compare(
    at: number,
    commands: readonly (readonly ByteString[])[],
    before: readonly (readonly ByteString[] | undefined)[] = [],
  ): Promise<{ replies: TypedReply[]; asked: (TypedReply | undefined)[] }> {
    const { redis, basalt } = this.pairs[at]!;
    const calms = commands.map(([name]) => before.length > 0 && /^SORT/i.test(name!));
    const toRedis = commands.flatMap((words, i) => [
      ...(calms[i] === true ? [FORGET_RANGE_ERROR] : []),
      ...(before[i] === undefined ? [] : [before[i]]),
      words,
    ]);
    const oneByOne = async (): Promise<TypedReply[]> => {
      const answers: TypedReply[] = [];
      for (const words of toRedis) answers.push(...(await redis.pipeline([words])));
      return answers;
    };
    const theirs = this.options.dialect.takesPipelines ? redis.pipeline(toRedis) : oneByOne();
    const silent = new Set(["the reference", "Basalt"]);
    const both = Promise.all([
      theirs.finally(() => silent.delete("the reference")),
      basalt.pipeline(commands).finally(() => silent.delete("Basalt")),
    ]);
    const [all, mine] = await within(ANSWER_MS, "a reply is missing", both).catch((cause: unknown) => {
      const asked = commands.map(brief).join("\n");
      throw new Error(`seed ${this.options.seed}: no answer from ${[...silent].join(" and ")} to\n${asked}`, {
        cause,
      });
    });
    const replies: TypedReply[] = [];
    const asked: (TypedReply | undefined)[] = [];
    let from = 0;
    commands.forEach((words, i) => {
      if (calms[i] === true) from++;
      asked.push(before[i] === undefined ? undefined : all[from++]);
      const reply = all[from++];
      const other = mine[i];
      this.history.push(`${at === 0 ? "A" : "B"} ${brief(words)}`);
      const { isSame } = this.options.dialect;
      const same = (theirs: TypedReply, mine: TypedReply): boolean =>
        words[0] === "EXEC" && !isError(theirs)
          ? isSameTransaction(this.queued, theirs, mine, isSame)
          : isSame(words, theirs, mine);
      if (reply === undefined || other === undefined || !same(reply, other)) {
        throw new Error(this.difference(words, reply, other));
      }
      if ((words[0] ?? "").toUpperCase() === "SELECT" && !isError(reply))
        this.states[at]!.database = words[1]!;
      replies.push(reply);
    });
    return { replies, asked };
  }

  private difference(
    words: readonly ByteString[],
    redis: TypedReply | undefined,
    basalt: TypedReply | undefined,
  ): string {
    return [
      `seed ${this.options.seed}: a reply differs`,
      `command  ${brief(words)}`,
      `redis    ${redis === undefined ? "none" : cut(render(redis))}`,
      `basalt   ${basalt === undefined ? "none" : cut(render(basalt))}`,
      "the commands before it:",
      ...this.history.slice(-25, -1),
      this.basalt?.node.output.split("\n").slice(-5).join("\n") ?? "",
    ].join("\n");
  }

  /** Sends every malformed command once over each connection, while keys of all types exist. */
  private async malformed(): Promise<void> {
    for (let at = 0; at < this.pairs.length; at++) {
      await this.compare(
        at,
        this.maker.population().map(({ words }) => words),
      );
      await this.compare(at, this.options.dialect.malformed);
      await this.compare(at, [["SELECT", "0"], ["CLIENT", "SETNAME", ""], ["FLUSHALL"]]);
    }
  }

  private async randomCommands(): Promise<void> {
    const { commands, restarts } = this.options;
    const restartEvery = Math.ceil(commands / (restarts + 1));
    let restarted = 0;
    await this.compare(
      0,
      this.maker.population().map(({ words }) => words),
    );
    for (let sent = 0; sent < commands;) {
      if (sent >= restartEvery * (restarted + 1)) await this.restart(ENDINGS[restarted++ % ENDINGS.length]!);
      const at = this.random.below(this.pairs.length);
      if (this.random.chance(0.04)) await this.scanEverything(at);
      else if (this.random.chance(0.06)) sent += await this.transaction(at);
      else sent += await this.randomBatch(at);
    }
  }

  private async coverTheRest(): Promise<void> {
    const { mustCover, mustTry } = this.options;
    const isMissing = (tag: string): boolean =>
      mustTry.includes(tag)
        ? this.coverage.of(tag).total === 0
        : mustCover.includes(tag) && this.coverage.of(tag).succeeded === 0;
    while ([...mustCover, ...mustTry].some(isMissing)) {
      const at = this.random.below(this.pairs.length);
      if (mustCover.some((tag) => /^[HSZ]?SCAN/.test(tag) && isMissing(tag))) await this.scanEverything(at);
      if (TRANSACTION_TAGS.some(isMissing)) await this.transaction(at);
      // Missing commands alone would not do: others create the keys that they need, and restore them after a FLUSHALL.
      await this.randomBatch(at);
      const command = rareCommand(this.maker);
      if (command.tags.some(isMissing)) await this.runBatch(at, [command]);
    }
  }

  private randomBatch(at: number): Promise<number> {
    const batch: RandomCommand[] = [];
    const length = this.random.chance(0.3) ? 1 : this.random.between(2, BATCH_MAX);
    while (batch.length < length) {
      const command = this.options.dialect.command(this.maker);
      batch.push(command);
      if (command.expires !== undefined || command.closes === true) break;
      if (/^FLUSH/i.test(command.words[0]!)) batch.push(...this.maker.population());
    }
    return this.runBatch(at, batch);
  }

  private async runBatch(at: number, batch: readonly RandomCommand[]): Promise<number> {
    const before = batch.map(({ keys }) => (keys.length === 0 ? undefined : ["EXISTS", ...keys]));
    const { replies, asked } = await this.compare(
      at,
      batch.map(({ words }) => words),
      before,
    );
    batch.forEach(({ tags }, i) => {
      const present = asked[i];
      this.coverage.add(tags, present === undefined || present.value !== 0, isError(replies[i]!));
    });
    const last = batch[batch.length - 1]!;
    if (last.expires !== undefined) await this.passExpiry(at, last.expires, last.soon === true);
    if (last.closes === true) {
      const { redis, basalt } = this.pairs[at]!;
      await Promise.all([redis.closed, basalt.closed]);
      this.states[at] = { protocol: at === 0 ? "2" : "3", database: "0" };
      await this.connectPair(at);
    }
    return batch.length;
  }

  /**
   * One connection runs a transaction, and the other one sends commands in between. Each part is a pipeline, because
   * the order matters.
   */
  private async transaction(at: number): Promise<number> {
    const steps = randomTransaction(this.maker, this.options.dialect);
    // KEYS waits until earlier transactions have released their locks: see `watch-meets-locks`.
    if (IS_SHARDED) await this.compare(at, [["KEYS", "none*"]]);
    this.queued = [];
    let isOpen = false;
    for (let from = 0; from < steps.length;) {
      const { isOther } = steps[from]!;
      let to = from;
      // The reply to EXEC is compared by the queued commands, so their replies must come first.
      while (to < steps.length && steps[to]!.isOther === isOther && (to === from || !isExec(steps[to]!)))
        to++;
      const commands = steps.slice(from, to).map(({ words }) => words);
      const { replies } = await this.compare(isOther ? 1 - at : at, commands);
      from = to;
      if (isOther) continue;
      commands.forEach((words, i) => {
        const [name, reply] = [words[0]!, replies[i]!];
        if (reply.value === "QUEUED") this.queued.push(words);
        if (name === "MULTI") isOpen = true;
        if (!TRANSACTION_TAGS.includes(name)) return;
        const outcome =
          name !== "EXEC"
            ? []
            : Array.isArray(reply.value)
              ? ["EXEC run"]
              : reply.value === null
                ? ["EXEC nil"]
                : [];
        // Without MULTI, or after an error in the queue, the right reply is an error.
        this.coverage.add(
          [name, ...outcome],
          isOpen || !ENDINGS_OF_TRANSACTIONS.includes(name),
          isError(reply),
        );
      });
    }
    return steps.length;
  }

  /** Makes both servers look at a key that has expired, or that expires during the wait. */
  private async passExpiry(at: number, key: ByteString, waits: boolean): Promise<void> {
    if (waits) await sleep(SHORT_EXPIRY_PASSED_MS);
    await this.compare(at, [["TYPE", key]]);
  }

  /**
   * Runs SCAN, HSCAN, SSCAN or ZSCAN from beginning to end on both servers, with the same options. Both must return the
   * same items.
   */
  private async scanEverything(at: number): Promise<void> {
    const { redis, basalt } = this.pairs[at]!;
    const key = this.random.pick(["h:0", "h:1", "t:0", "t:1", "z:0", "z:1"]);
    const type = String((await redis.call("TYPE", key)).value);
    const scan = randomScan(this.random, key, type);
    const { begin, options, tags } = scan;
    const [theirs, mine] = await Promise.all([scanAll(redis, scan), scanAll(basalt, scan)]);
    this.history.push(`${at === 0 ? "A" : "B"} ${begin.join(" ")} 0… ${options.join(" ")}`);
    if (theirs.join(" ") !== mine.join(" ")) {
      throw new Error(
        `${this.difference([...begin, "0…", ...options], undefined, undefined)}\n${theirs.join(" ")}\n${mine.join(" ")}`,
      );
    }
    this.coverage.add(tags, true, false);
  }

  /** At the end, all databases must hold the same data. */
  private async compareEverything(): Promise<void> {
    for (const database of ["0", "1", "15"]) {
      const { replies } = await this.compare(0, [["SELECT", database], ["KEYS", "*"], ["DBSIZE"]]);
      for (const key of itemsOf(replies[1]!).map((item) => String(item.value))) {
        const type = await this.compare(0, [
          ["TYPE", key],
          ["PTTL", key],
        ]);
        const read = READS_ALL.get(String(type.replies[0]!.value)) ?? ["GET"];
        const reads = [read[0]!, key, ...read.slice(1)];
        await this.compare(0, [reads]);
        if (read[0] === "XRANGE") {
          // DUMP does not know streams yet.
          await this.compare(0, [["XINFO", "STREAM", key, "FULL", "COUNT", "0"]]);
          continue;
        }
        await this.exchange(key);
        await this.compare(0, [reads]);
      }
    }
  }

  /** Restores the value of each server in the other one. */
  private async exchange(key: ByteString): Promise<void> {
    const { redis, basalt } = this.pairs[0]!;
    const [theirs, mine] = await Promise.all([redis.call("DUMP", key), basalt.call("DUMP", key)]);
    const forRedis = this.options.dialect.restores(String(mine.value)) ? mine : theirs;
    const restored = await Promise.all([
      redis.call("RESTORE", key, "0", String(forRedis.value), "REPLACE"),
      basalt.call("RESTORE", key, "0", String(theirs.value), "REPLACE"),
    ]);
    if (restored.some(isError)) throw new Error(this.difference(["RESTORE", key], ...restored));
  }
}

function brief(words: readonly ByteString[]): string {
  return words.map((word) => cut(JSON.stringify(word), 60)).join(" ");
}

function cut(text: string, length = 600): string {
  return text.length <= length ? text : `${text.slice(0, length)}… (${text.length})`;
}
