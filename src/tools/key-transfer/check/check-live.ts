// Compares two live servers, key by key. It scans the source, and then the target for keys that only the target has.
//
// The two sides are not read at one moment. So a key that seems to differ is read again, and is listed only if it still does.
import { setTimeout as sleep } from "node:timers/promises";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import type { TargetOptions } from "../key-loader";
import { KeyFetcher, databasesOf, keyPages } from "../key-scan";
import type { SeriesForms, UsedDatabase } from "../key-scan";
import type { ProgressLine } from "../../terminal/index";
import { shownAddress } from "../redis-address";
import { RedisConnection } from "../redis-connection";
import { SourceServers } from "../servers/source-servers";
import type { SourceOptions } from "../servers/source-servers";
import { IMPORTING } from "./direction";
import { differenceOf } from "./key-difference";
import { TargetSide } from "./target-side";

/** At most this many keys wait for their second reading. */
const MAX_SUSPECTS = 10_000;
/** The pauses before the later readings, if a transfer is following the source. */
const LAG_PAUSES_MS = [100, 400, 1500];
const RELATIVE_TOLERANCE_MS = 2000;

interface SourceMaster {
  readonly connection: RedisConnection;
  readonly fetcher: KeyFetcher;
}

export interface ComparedSource {
  readonly servers: Pick<SourceServers, "masters" | "masterOf" | "checkSlotsRest">;
  /** The databases that may have keys. */
  databasesOf(connection: RedisConnection): Promise<readonly Pick<UsedDatabase, "database">[]>;
  /** Keys that are left out on purpose. */
  isLeftOut(database: number, name: ByteString): boolean;
}

/** `basalt import redis://… --check`. Returns whether there is no difference. */
export async function checkLive(
  source: SourceOptions,
  options: TargetOptions,
  progress: ProgressLine,
): Promise<boolean> {
  const target = await TargetSide.open(options, IMPORTING, progress);
  try {
    const servers = await SourceServers.find(source);
    return await compareLive({ servers, databasesOf, isLeftOut: () => false }, target, progress);
  } finally {
    target.close();
  }
}

/** Returns whether there is no difference. */
export async function compareLive(
  source: ComparedSource,
  target: TargetSide,
  progress: ProgressLine,
): Promise<boolean> {
  const { servers } = source;
  const opened: { close(): void }[] = [];
  try {
    await servers.checkSlotsRest();
    const masters: SourceMaster[] = [];
    for (const { address } of servers.masters) {
      const connection = await RedisConnection.open(address);
      opened.push(connection);
      const fetcher = await KeyFetcher.open(address);
      opened.push(fetcher);
      masters.push({ connection, fetcher });
    }
    const comparison = new LiveComparison(source, masters, target);
    for (const { connection, fetcher } of masters) {
      await comparison.scanSource(connection, fetcher);
      const libraries = await fetcher.libraries();
      if (!(libraries instanceof ReplyError)) await target.compareLibraries(libraries);
      else
        progress.say(
          `Warning: the functions of ${shownAddress(connection.address)} are not compared: ${libraries.message}`,
        );
    }
    const scanner = await RedisConnection.open(target.address);
    opened.push(scanner);
    await comparison.scanTarget(scanner);
    await servers.checkSlotsRest();
    return target.finish();
  } finally {
    for (const each of opened) each.close();
  }
}

class LiveComparison {
  constructor(
    private readonly source: ComparedSource,
    private readonly masters: readonly SourceMaster[],
    private readonly target: TargetSide,
  ) {}

  async scanSource(connection: RedisConnection, fetcher: KeyFetcher): Promise<void> {
    for (const { database } of await this.source.databasesOf(connection)) {
      if (database !== 0) await connection.demand("SELECT", database);
      await this.scan(connection, database, async (page) => {
        const names = page.filter((name) => !this.source.isLeftOut(database, name));
        const differences = await this.differences(fetcher, database, names);
        this.target.counted(names.length);
        return [...differences.keys()];
      });
    }
  }

  async scanTarget(connection: RedisConnection): Promise<void> {
    const { target } = this;
    for (const { database: own } of await databasesOf(connection)) {
      const database = target.options.databases.sourceOf(own);
      const isInSource = database !== undefined && (await this.selectInSource(database));
      await connection.demand("SELECT", own);
      await this.scan(connection, database ?? own, async (page) => {
        const names = own === 0 ? page.filter((name) => name !== target.direction.marker) : page;
        if (isInSource) return this.missingInSource(names);
        for (const name of names) target.list(own, name, `only ${target.direction.target} has it`);
        return [];
      });
    }
  }

  /** `suspectsIn` returns the keys of a page that seem to differ. */
  private async scan(
    connection: RedisConnection,
    database: number,
    suspectsIn: (names: readonly ByteString[]) => Promise<readonly ByteString[]>,
  ): Promise<void> {
    const suspects: ByteString[] = [];
    for await (const names of keyPages(connection)) {
      for (const name of await suspectsIn(names)) suspects.push(name);
      if (suspects.length >= MAX_SUSPECTS) await this.listLasting(database, suspects.splice(0));
    }
    await this.listLasting(database, suspects);
  }

  private async listLasting(database: number, suspects: readonly ByteString[]): Promise<void> {
    let lasting = new Map(suspects.map((name) => [name, ""]));
    for (const pauseMs of this.target.isFollowing ? LAG_PAUSES_MS : [0]) {
      if (lasting.size === 0) return;
      await sleep(pauseMs);
      const names = [...lasting.keys()];
      lasting = new Map();
      for (const [at, { fetcher }] of this.masters.entries()) {
        const own = names.filter((name) => this.source.servers.masterOf(name) === at);
        for (const [name, difference] of await this.differences(fetcher, database, own, "all"))
          lasting.set(name, difference);
      }
    }
    for (const [name, difference] of lasting) this.target.list(database, name, difference);
  }

  private async differences(
    fetcher: KeyFetcher,
    database: number,
    names: readonly ByteString[],
    forms?: SeriesForms,
  ): Promise<Map<ByteString, string>> {
    const differences = new Map<ByteString, string>();
    const toleranceMs = fetcher.hasExactTimes && this.target.hasExactTimes ? 0 : RELATIVE_TOLERANCE_MS;
    const [inSource, inTarget] = [
      fetcher.fetch(database, names, forms),
      this.target.fetch(database, names, forms),
    ];
    for (let at = 0; ; at++) {
      const [wanted, found] = await Promise.all([inSource.next(), inTarget.next()]);
      if (wanted.done === true || found.done === true) return differences;
      const difference = differenceOf(wanted.value, found.value, {
        direction: this.target.direction,
        nowMs: Date.now(),
        toleranceMs,
      });
      if (difference !== undefined) differences.set(names[at]!, difference);
    }
  }

  /** Returns false if the source has no such database. Some servers refuse SELECT altogether. */
  private async selectInSource(database: number): Promise<boolean> {
    const replies = await Promise.all(
      this.masters.map(({ connection }) => connection.call("SELECT", database)),
    );
    return database === 0 || !replies.some((reply) => reply instanceof ReplyError);
  }

  private async missingInSource(names: readonly ByteString[]): Promise<ByteString[]> {
    const ask = (name: ByteString) =>
      this.masters[this.source.servers.masterOf(name)]!.connection.call("EXISTS", name);
    const replies = await Promise.all(names.map(ask));
    return names.filter((_, at) => replies[at] !== 1);
  }
}
