// Clients that write hashes and search them on all nodes. Each hash has one writer, who counts it up. So a result tells which write it has seen.
import { assert } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import { ReplyError } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import type { Target } from "../cluster/faults/fault";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { Stage } from "../cluster/simulated-cluster";
import { around } from "../hooks";
import { RoamingClients } from "./local-client";

const KEYS = Array.from({ length: 16 }, (_, at) => `doc:${at}`);
const SEARCHERS = 3;
const MAX_PAUSE_MS = 150;
/** Shorter than an election timeout. */
const CUT_MS = 400;
const CREATE = ["FT.CREATE", "docs", "PREFIX", "1", "doc:", "SCHEMA", "n", "NUMERIC"];
/** The sort key comes from the index, and the field from the hash. */
export const SEARCH = [
  "FT.SEARCH",
  "docs",
  "@n:[0 inf]",
  ..."SORTBY n WITHSORTKEYS LIMIT 0 100 TIMEOUT 2000".split(" "),
];

export class ShardSearches extends RoamingClients {
  readonly figures = { searches: 0, "writes of documents": 0 };
  /** The last acknowledged number of each key. */
  private readonly acknowledged = new Map<string, number>();
  /** Writes without a clear answer may take effect at any time. */
  private readonly unclear = new Set<number>();
  private lastNumber = 0;
  /** Questions to shard 1 that wait until a dropped index is created again. */
  private held: (() => void)[] | undefined;

  constructor(
    world: Stage,
    random: SeededRandom,
    private readonly dropsIndex = false,
  ) {
    super(world, random);
  }

  start(): void {
    if (this.dropsIndex) this.every(6 * MAX_PAUSE_MS, () => this.renewIndex());
    // A later write mends the index, so some keys get few.
    for (const [at, key] of KEYS.entries())
      this.repeat((next) => this.write(key, next), (1 + 2 * at) * MAX_PAUSE_MS);
    for (let each = 0; each < SEARCHERS; each++) this.repeat((next) => this.search(next), MAX_PAUSE_MS);
    this.repeat((next) => this.send([CREATE], next), 10 * MAX_PAUSE_MS);
    this.send([CREATE], () => undefined);
  }

  /** A node that has just started knows least. */
  watch(process: ClusterProcess): void {
    this.searchWithin([0, 30, 300], process.node);
    if (this.dropsIndex || this.random.chance(0.5)) this.delayQuestions(process);
  }

  /** The shards then answer one search at different moments, between which the index or the owners of keys may change. */
  private delayQuestions({ assembled, life }: ClusterProcess): void {
    around(assembled.redis.search.loaded, "ask", (ask, ...given) => (done) => {
      const askAfter = (ms: number): void => life.post(ms, () => ask(...given)(done));
      if (this.held !== undefined && given[3]?.group === 1) this.held.push(() => askAfter(0));
      else if (this.isCalm || this.random.chance(0.8)) ask(...given)(done);
      else askAfter(this.random.fraction() * MAX_PAUSE_MS);
    });
  }

  /** Searches meet shards that have the new index, and others that do not. */
  private renewIndex(): void {
    this.send([["FT.DROPINDEX", "docs"]], () => {
      if (this.random.chance(0.5)) this.held ??= [];
      this.send([CREATE], () => {
        for (const release of this.held ?? []) release();
        this.held = undefined;
      });
      for (const node of this.world.nodes) this.searchWithin([2, 10, 30], node);
    });
  }

  private searchWithin(timesMs: readonly number[], node: Target): void {
    for (const ms of this.isCalm ? [] : timesMs)
      this.world.agenda.after(ms * this.random.fraction(), () => this.search(() => undefined, node));
  }

  /** At rest, a search must find the stored hashes. Then the index is dropped with its documents, which the other checks do not know. */
  async audit(): Promise<void> {
    const [indexes, ...values] = await this.ask(["FT._LIST"], ...KEYS.map((key) => ["HGET", key, "n"]));
    if ((indexes as Reply[]).length === 0) await this.ask(CREATE);
    const found = this.check((await this.ask(SEARCH))[0] as Reply[], this.acknowledged);
    for (const [at, key] of KEYS.entries())
      assert((found.get(key) ?? 0) === Number(values[at]), `a search finds ${key} as it is stored`);
    await this.leaveBehind(this.random.pick(this.world.nodes));
    for (const node of this.random.shuffle([...this.world.nodes])) await this.searchLedBy(node);
    await this.ask(["FT.DROPINDEX", "docs", "DD"]);
  }

  /** The node misses writes, and gets snapshots if the logs are short. Under faults, an index seldom lives long enough for that. */
  private async leaveBehind(node: Target): Promise<void> {
    const { agenda, network, nodes } = this.world;
    const others = nodes.filter((other) => other !== node);
    for (const { nodeId } of others) network?.cut(nodeId, node.nodeId);
    for (const [at, key] of KEYS.entries())
      agenda.after(10 * at, () => this.write(key, () => this.write(key, () => undefined)));
    await this.world.runFor(CUT_MS);
    for (const { nodeId } of others) network?.heal(nodeId, node.nodeId);
    await this.world.runFor(2 * CUT_MS);
  }

  /** Only leaders answer, so nothing else shows the index of a follower. */
  private async searchLedBy({ nodeId }: Target): Promise<void> {
    for (const { process } of this.world.nodes)
      process?.life.post(0, () => {
        for (const { raft } of process.assembled.shards.groups.all) raft.transferLeadership(nodeId);
      });
    await this.world.runFor(MAX_PAUSE_MS);
    this.search(() => undefined);
    await this.world.runUntil(`the indexes of node ${nodeId} are searched`, () => this.hasEnded);
  }

  private write(key: string, next: () => void): void {
    const number = ++this.lastNumber;
    this.send([["HSET", key, "n", String(number)]], ([reply]) => {
      if (typeof reply !== "number") this.unclear.add(number);
      else {
        this.acknowledged.set(key, number);
        this.figures["writes of documents"]++;
      }
      next();
    });
  }

  private search(next: () => void, node?: Target): void {
    const before = new Map(this.acknowledged);
    const answered = ([reply]: readonly Reply[]): void => {
      if (Array.isArray(reply)) this.check(reply, before);
      else if (reply instanceof ReplyError)
        assert(
          /^(TRYAGAIN|Unknown index|ERR Timeout)/.test(reply.message),
          `a search fails with ${reply.message}`,
        );
      next();
    };
    this.send([SEARCH], answered, node);
  }

  private check(
    [total, ...results]: readonly Reply[],
    before: ReadonlyMap<string, number>,
  ): Map<string, number> {
    const found = new Map<string, number>();
    for (let at = 0; at < results.length; at += 3) {
      const [key, sortKey, [, number]] = results.slice(at) as [string, string, [string, string]];
      assert(!found.has(key), `a search finds ${key} once`);
      assert(sortKey === `#${number}`, `the index agrees with ${key}: ${sortKey} and ${number}`);
      found.set(key, Number(number));
    }
    assert(total === found.size, "a search counts its results");
    for (const [key, least] of this.hasLostWrites ? [] : before) {
      const number = found.get(key) ?? 0;
      assert(
        number >= least || this.unclear.has(number),
        `a search sees write ${least} of ${key}, not ${number}`,
      );
    }
    this.figures.searches++;
    return found;
  }
}
