// Clients that change keys in every way while a feed reports them, and a consumer. Each written token is unique, so its entry can be found.
import { assert } from "../../../src/base/primitives/index";
import { ReplyError } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import { RoamingClients } from "../shards/local-client";
import { COUNTERS, LISTS, STRINGS } from "../shards/shard-keys";
import { FeedReplay, entriesOf } from "./feed-replay";
import type { Entry } from "./feed-replay";

type Words = readonly string[];

const STREAM = "basalt:feed:all";
const WRITERS = 8;
const MAX_PAUSE_MS = 80;
const DATABASES = ["0", "1"];
/** Moves prefer the slots of these keys. */
const TEXTS = [...STRINGS, ...STRINGS.map((key) => `{${key}}2`)];
const TWO_APPENDS = "redis.call('APPEND', KEYS[1], ARGV[1]); return redis.call('APPEND', KEYS[2], ARGV[2])";

/** A token of a write, or the text of a mark. The times count the beginnings and ends of requests. */
interface Write {
  readonly began: number;
  ended: number;
  outcome: "done" | "notRun" | "unknown";
  /** From its key to the end of its request. */
  words?: Words;
}

export class ShardFeeds extends RoamingClients {
  readonly figures = {
    "entries of feeds": 0,
    "flushes and swaps in feeds": 0,
    "expiries in feeds": 0,
    marks: 0,
  };
  /** Flushes and swaps would take the keys of other clients. */
  sparesOtherKeys = false;
  private readonly writes = new Map<string, Write>();
  private readonly consumed: Entry[] = [];
  private time = 0;

  /** The feed is created under the same faults as everything else. Writers begin when that is acknowledged. */
  start(): void {
    const create = [
      ["FEED", "CREATE", "all", "MATCH", "*", "VALUES", "65536"],
      ["XGROUP", "CREATE", STREAM, "copy", "0"],
    ];
    this.send(create, ([, group]) => {
      if (group === undefined || (group instanceof ReplyError && !group.message.startsWith("BUSYGROUP")))
        return this.repeat(() => this.start(), MAX_PAUSE_MS);
      for (let each = 0; each < WRITERS; each++)
        this.repeat((next) => this.write(this.someWrites(), next), MAX_PAUSE_MS);
      this.repeat((next) => this.write(this.someBarrier(), next), 4 * MAX_PAUSE_MS);
      this.repeat((next) => this.consume(next), MAX_PAUSE_MS);
    });
  }

  private token(): string {
    const token = `<${this.writes.size}>`;
    this.writes.set(token, { began: this.time++, ended: Infinity, outcome: "unknown" });
    return token;
  }

  private someWrites(): readonly Words[] {
    const { random } = this;
    const text = (): string => random.pick(TEXTS);
    const append = (): Words => ["APPEND", text(), this.token()];
    const set = (): Words => ["SET", text(), this.token()];
    const push = (): Words => ["RPUSH", random.pick(LISTS), "x"];
    const incr = (): Words => ["INCR", random.pick(COUNTERS)];
    return random.pick<() => readonly Words[]>([
      () => [append()],
      () => [incr()],
      () => [set()],
      () => [set(), set(), set(), set()],
      () => [append(), incr(), append(), incr()],
      () => [["MSET", ...STRINGS.flatMap((key) => [key, this.token()])]],
      () => [["MULTI"], append(), push(), incr(), append(), ["EXEC"]],
      () => [["EVAL", TWO_APPENDS, "2", text(), text(), this.token(), this.token()]],
      () => [["RENAME", text(), text()]],
      () => [["DEL", text(), random.pick(LISTS)]],
      () => [["PEXPIRE", text(), String(random.between(1, 60))]],
    ])();
  }

  private someBarrier(): readonly Words[] {
    const append = (): Words => ["APPEND", this.random.pick(TEXTS), this.token()];
    if (this.sparesOtherKeys || this.random.chance(0.3)) return [["FEED", "MARK", "all", this.token()]];
    return this.random.pick<() => readonly Words[]>([
      () => [["FLUSHDB"]],
      () => [["FLUSHALL"]],
      () => [["SWAPDB", "0", "1"]],
      () => [["MULTI"], append(), ["SWAPDB", "0", "1"], append(), ["FLUSHDB"], append(), ["EXEC"]],
    ])();
  }

  private write(commands: readonly Words[], next: () => void): void {
    const [isTransaction, all] = [commands[0]![0] === "MULTI", commands.flat()];
    for (const [at, word] of all.entries())
      Object.assign(this.writes.get(word) ?? {}, { words: all.slice(at - (all[0] === "EVAL" ? 2 : 1)) });
    this.send([["SELECT", this.random.pick(DATABASES)], ...commands], ([, ...replies]) => {
      commands.forEach((words, at) => {
        const outcome = outcomeOf(replies[isTransaction ? commands.length - 1 : at]);
        if (outcome === "unknown") return;
        for (const word of words) Object.assign(this.writes.get(word) ?? {}, { outcome, ended: this.time++ });
      });
      next();
    });
  }

  private consume(next: () => void): void {
    this.send(
      [["XREADGROUP", "GROUP", "copy", "one", "BLOCK", "200", "NOACK", "STREAMS", STREAM, ">"]],
      ([reply]) => {
        if (reply instanceof ReplyError && !this.hasLostWrites)
          assert(
            /^(TRYAGAIN|UNKNOWN|OOM|MISCONF|READONLY)/.test(reply.message),
            `a consumer goes on: ${reply.message}`,
          );
        else if (Array.isArray(reply)) this.consumed.push(...entriesOf((reply[0] as Reply[])[1]));
        next();
      },
    );
  }

  /** At rest, the feed must tell the whole story. Then it goes with all keys, which the other checks do not know. */
  async audit(): Promise<void> {
    const [feeds] = await this.ask(["FEED", "LIST"]);
    if ((this.writes.size === 0 || this.hasLostWrites) && (feeds as Reply[]).length === 0) return;
    if (this.hasLostWrites) return this.auditAfterLoss();
    // Reading deletes the keys that have expired.
    await this.world.runFor(100);
    const stored = await this.readKeys();
    const entries = await this.entriesUpTo("end");
    const replay = new FeedReplay();
    for (const entry of entries) replay.apply(entry);
    const replayed = DATABASES.map((database) => [...replay.databases[Number(database)]!].sort());
    assert(
      JSON.stringify(replayed) === JSON.stringify(stored),
      `replaying the feed gives the keys: ${JSON.stringify(replayed)} and ${JSON.stringify(stored)}`,
    );
    this.checkWrites(entries);
    const byId = new Map(entries.map((entry) => [entry.id, JSON.stringify(entry)]));
    for (const entry of this.consumed)
      assert(byId.get(entry.id) === JSON.stringify(entry), `entry ${entry.id} stays as it was consumed`);
    assert(
      new Set(this.consumed.map(({ id }) => id)).size === this.consumed.length,
      "a group gets an entry once",
    );
    this.count(entries);
    await this.ask(["FEED", "DELETE", "all"], ["FLUSHALL"]);
  }

  /** After a recovery, the feed must deliver each new write once. */
  private async auditAfterLoss(): Promise<void> {
    const { length } = await this.entriesUpTo("recovered");
    await this.ask(...TEXTS.map((key) => ["SET", key, "new"]));
    const news = (await this.entriesUpTo("end")).slice(length).filter(({ value }) => value === "new");
    assert(
      news
        .map(({ key }) => key!)
        .sort()
        .join() === TEXTS.toSorted().join(),
      "a feed goes on after a recovery",
    );
  }

  private async entriesUpTo(mark: string): Promise<Entry[]> {
    await this.ask(["FEED", "MARK", "all", mark]);
    for (let tries = 0; ; tries++) {
      assert(tries < 50, "a feed delivers everything at rest");
      await this.world.runFor(100);
      const entries = entriesOf((await this.ask(["XRANGE", STREAM, "-", "+"]))[0]);
      if (entries.at(-1)?.text === mark) return entries;
    }
  }

  private checkWrites(entries: readonly Entry[]): void {
    const positions = new Map<Write, number>();
    for (const [at, { event, key, value = "", text }] of entries.entries()) {
      const isWrite = ["set", "append", "change", "mark"].includes(event!);
      const token = isWrite ? (text ?? value).match(/<\d+>/g)?.at(-1) : undefined;
      if (token === undefined) continue;
      const write = this.writes.get(token)!;
      // A node that has not heard of the feed does not name its commands. This one may be a RENAME.
      if (event === "change" && (key !== write.words![0] || positions.has(write))) continue;
      assert(!positions.has(write), `write ${token} appears once`);
      assert(write.outcome !== "notRun", `write ${token}, which has not run, does not appear`);
      positions.set(write, at);
    }
    for (const [token, write] of this.writes) {
      if (write.outcome !== "done" || positions.has(write)) continue;
      // Nor does such a node tell of a write that its own transaction flushes.
      const next = write.words![2] === "FLUSHDB" ? positions.get(this.writes.get(write.words![5]!)!) : -1;
      assert(entries[next ?? -1]?.event === "change", `write ${token}, which is acknowledged, appears`);
    }
    for (const [earlier, first] of positions) {
      for (const [later, second] of positions) {
        const [one, other] = [entries[first]!, entries[second]!];
        const areOrdered =
          one.key === undefined || other.key === undefined || (one.key === other.key && one.db === other.db);
        if (areOrdered && earlier.ended < later.began)
          assert(first < second, `entry ${one.id} comes before ${other.id}`);
      }
    }
  }

  private count(entries: readonly Entry[]): void {
    const count = (events: RegExp): number => entries.filter(({ event }) => events.test(event!)).length;
    this.figures["entries of feeds"] = entries.length;
    this.figures["flushes and swaps in feeds"] = count(/^(flush|swap)/);
    this.figures["expiries in feeds"] = count(/^expired/);
    this.figures.marks = count(/^mark/);
  }

  private async readKeys(): Promise<[string, string][][]> {
    const databases: [string, string][][] = [];
    const keys = [...TEXTS, ...COUNTERS, ...LISTS];
    for (const database of DATABASES) {
      const reads = keys.map((key) => [LISTS.includes(key) ? "LLEN" : "GET", key]);
      const [, ...values] = await this.ask(["SELECT", database], ...reads);
      const texts = values.map((value) => (typeof value === "string" ? value : JSON.stringify(value)));
      const pairs = keys.map((key, at): [string, string] => [key, texts[at]!]);
      databases.push(pairs.filter(([, text]) => text !== "null" && text !== "0").sort());
    }
    return databases;
  }
}

function outcomeOf(reply: Reply | undefined): Write["outcome"] {
  if (reply === undefined) return "unknown";
  if (!(reply instanceof ReplyError)) return reply === null ? "notRun" : "done";
  return reply.message.startsWith("UNKNOWN") ? "unknown" : "notRun";
}
