// Reads of a standby whose primary has a search index, a table or a feed. Each is skipped until the standby has that thing.
import { assert } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { Item } from "../../../src/protocols/dynamodb/store/index";
import { ReplyError } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import type { SimulatedCluster } from "../cluster/simulated-cluster";
import { FeedReplay, entriesOf } from "../feeds/feed-replay";
import type { Entry } from "../feeds/feed-replay";
import type { State } from "../reference/state";
import { SEARCH } from "../shards/shard-searches";
import { ACCOUNTS, TableName } from "../shards/shard-tables";
import { TableClients } from "../shards/table-clients";
import type { WatchSurroundings, WatchedStandby } from "./watched-standby";

const STREAM = "basalt:feed:all";
/** Longer than any time to live of the feed's writers. */
const EXPIRY_MS = 100;

export class StandbyFeatures {
  private tables: { readonly node: object; readonly clients: TableClients } | undefined;

  constructor(
    private readonly standby: Pick<WatchedStandby, "exchange" | "machine" | "shown">,
    private readonly surroundings: WatchSurroundings,
    private readonly random: SeededRandom,
  ) {}

  async read(): Promise<void> {
    const { world } = this.surroundings;
    if (world.searches !== undefined) await this.search();
    if (world.tables !== undefined) await this.addAccounts();
  }

  async checkPromoted(momentMs: number): Promise<void> {
    const { world } = this.surroundings;
    if (world.tables !== undefined) await this.addAccounts();
    if (world.feeds !== undefined) await this.replayFeed(world.archive!.mayBeTorn(momentMs));
  }

  private async search(): Promise<void> {
    const { shown } = this.standby;
    const first = shown.length - 1;
    const [reply] = await this.standby.exchange([SEARCH]);
    const mayLack = reply instanceof ReplyError && reply.message.startsWith("Unknown index");
    if (reply === undefined || mayLack) return;
    assert(Array.isArray(reply), `the standby searches: ${String(reply)}`);
    const found = reply.flatMap((key, at) =>
      at % 3 === 1 ? `0/${String(key)}${String(reply[at + 1])}` : [],
    );
    const documentsOf = ({ values }: State): string[] =>
      [...values].flatMap(([name, value]) =>
        value.type === "hash" ? `${name}#${value.fields.get("n")}` : [],
      );
    const possible = shown.slice(first).map(({ state }) => documentsOf(state).sort().join());
    assert(
      possible.includes(found.sort().join()),
      `the standby finds ${found.join()}, but had ${possible.join(" and ")}`,
    );
    this.surroundings.count("searches of the standby");
  }

  private async addAccounts(): Promise<void> {
    const { running } = this.standby.machine;
    if (running === undefined) return;
    const { node, life } = running;
    if (this.tables?.node !== node) {
      const cluster = { agenda: this.surroundings.agenda, nodes: [{ process: { life, assembled: node } }] };
      this.tables = {
        node,
        clients: new TableClients(cluster as unknown as SimulatedCluster, this.random.fork()),
      };
    }
    const TransactItems = Array.from({ length: ACCOUNTS }, (_, at) => ({
      Get: { TableName, Key: { pk: { S: `account${at}` } } },
    }));
    const { error, Responses } = await this.tables.clients.call("TransactGetItems", { TransactItems });
    if (this.standby.machine.running !== running || error?.startsWith("ResourceNotFound") === true) return;
    assert(error === undefined, `the standby reads its table: ${error}`);
    const sum = (Responses as { Item?: Item }[]).reduce(
      (total, { Item }) => total + Number(Item?.["n"]?.N ?? 0),
      0,
    );
    assert(sum === 0, "the accounts of the standby's table add up to zero");
    this.surroundings.count("snapshots of the standby's table");
  }

  /** The changes that were still in the outboxes must follow those in the stream, each once. */
  private async replayFeed(mayBeTorn: boolean): Promise<void> {
    const [feeds] = await this.standby.exchange([["FEED", "LIST"]]);
    if ((feeds as Reply[]).length === 0) return;
    for (let marks = 0; ; marks++) {
      await this.surroundings.agenda.sleep(EXPIRY_MS);
      const stored = await this.readKeys();
      const [marked] = await this.standby.exchange([["FEED", "MARK", "all", `promoted ${marks}`]]);
      assert(!(marked instanceof ReplyError), `a promoted node marks its feed: ${String(marked)}`);
      const entries = await this.entriesUpTo(`promoted ${marks}`);
      if (mayBeTorn && entries.some(({ reason }) => reason === "restored")) return;
      const replay = new FeedReplay();
      for (const entry of entries) replay.apply(entry);
      if (stored !== (await this.readKeys())) continue;
      const replayed = JSON.stringify(replay.databases.slice(0, 2).map((keys) => [...keys].sort()));
      assert(
        replayed === stored,
        `replaying the feed of a promoted node gives its keys: ${replayed} and ${stored}`,
      );
      return this.surroundings.count("feeds of promoted nodes");
    }
  }

  private async entriesUpTo(mark: string): Promise<readonly Entry[]> {
    for (;;) {
      const entries = entriesOf((await this.standby.exchange([["XRANGE", STREAM, "-", "+"]]))[0]);
      if (entries.some(({ text }) => text === mark)) return entries;
      await this.surroundings.agenda.sleep(EXPIRY_MS);
    }
  }

  /** A list stands for its length. Reading deletes the keys that have expired. */
  private async readKeys(): Promise<string> {
    const databases = [];
    for (const select of ["0", "1"].map((database) => ["SELECT", database])) {
      const [, listed] = await this.standby.exchange([select, ["KEYS", "*"]]);
      const keys = (listed as string[]).filter((key) => key !== STREAM);
      const reads = keys.map((key) => [key.startsWith("l") ? "LLEN" : "GET", key]);
      const [, ...values] = await this.standby.exchange([select, ...reads]);
      databases.push(keys.map((key, at) => [key, String(values[at])]).sort());
    }
    return JSON.stringify(databases);
  }
}
