// A rule of a time series needs both of its series, and an undo may bring back only one. So it compares the rules of both sides.
import { Glob } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import { count, shownName } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import { RedisConnection, SERIES_TYPE, databasesOf, fieldOf, keyPages } from "../../key-transfer/index";
import type { RedisAddress } from "../../key-transfer/index";

interface RulesRequest {
  readonly pattern: ByteString;
  /** Undefined for all. */
  readonly databases: readonly number[] | undefined;
  readonly isDryRun: boolean;
  /** Whether a key with this time to live stays away. Its rules have ended with it. */
  readonly isGone: (expiryMs: number) => boolean;
}

interface Sides<T> {
  readonly past: T;
  readonly live: T;
}

interface Rule {
  readonly source: ByteString;
  readonly destination: ByteString;
  /** The arguments of TS.CREATERULE after AGGREGATION. */
  readonly aggregation: string;
}

/** Call it before the keys are replaced. A restored series ends the rules that it has got since, also those with a series that stays. */
export function warnOfLaterRules(
  request: RulesRequest,
  addresses: Sides<RedisAddress>,
  progress: ProgressLine,
): Promise<void> {
  const glob = new Glob(request.pattern);
  return withConnections(addresses, async ({ past, live }) => {
    for await (const { database, names } of pastSeries(past, request)) {
      if ((await live.call("SELECT", database)) instanceof ReplyError) continue;
      const infos = await live.pipeline(names.map((name) => ["TS.INFO", name]));
      for (const [at, name] of names.entries()) {
        const others = partnersIn(infos[at]!).filter((other) => !glob.matches(other));
        if (others.length === 0 || request.isGone(await expiryOf(past, name))) continue;
        const earlier = partnersIn(await past.demand("TS.INFO", name));
        for (const other of others.filter((each) => !earlier.includes(each)))
          progress.say(
            `Warning: this ${request.isDryRun ? "would end" : "ends"} the rule between ${shownName(name)} and ${shownName(other)} in database ${database}, which was created after that moment.`,
          );
      }
    }
  });
}

/** Names each rule of the matching series that the live cluster lacks. Returns whether it has all. */
export async function checkRules(
  request: RulesRequest,
  addresses: Sides<RedisAddress>,
  progress: ProgressLine,
): Promise<boolean> {
  const glob = new Glob(request.pattern);
  const verb = request.isDryRun ? "May leave out" : "Left out";
  let missing = 0;
  await withConnections(addresses, async ({ past, live }) => {
    for await (const { database, rules } of pastRules(past, request, glob)) {
      // The load has named the keys of a database that the live cluster lacks.
      if ((await live.call("SELECT", database)) instanceof ReplyError) continue;
      const infos = await live.pipeline(rules.map(({ source }) => ["TS.INFO", source]));
      for (const [at, { source, destination, aggregation }] of rules.entries()) {
        const [info, other] = [infos[at]!, [source, destination].find((name) => !glob.matches(name))];
        if (request.isDryRun && other === undefined) continue;
        const isSame = (rule: Rule) => rule.destination === destination && rule.aggregation === aggregation;
        if (rulesIn(source, info).some(isSame)) continue;
        missing++;
        const reason =
          other !== undefined
            ? `--keys does not match ${shownName(other)}`
            : info instanceof ReplyError
              ? `the live cluster answers: ${info.message}`
              : "one of its series was not stored, or has changed since";
        const words = `${shownName(source)} ${shownName(destination)} AGGREGATION ${aggregation}`;
        progress.say(`${verb}: the rule TS.CREATERULE ${words} in database ${database}: ${reason}.`);
      }
    }
  });
  if (missing > 0)
    progress.say(
      `${count(missing)} of the rules of time series ${request.isDryRun ? "may be" : "are"} missing. Restore both series of each rule with one pattern, or else the destination first. ` +
        "To keep a live series as it is, send the TS.CREATERULE instead, which covers only later samples.",
    );
  return missing === 0;
}

/** Yields each rule with a matching series once, in pages that are not empty. */
async function* pastRules(
  past: RedisConnection,
  request: RulesRequest,
  glob: Glob,
): AsyncGenerator<{ readonly database: number; readonly rules: readonly Rule[] }, void, void> {
  const rulesOf = async (name: ByteString): Promise<Rule[]> => {
    const info = await past.demand("TS.INFO", name);
    const source = fieldOf(info, "sourceKey");
    if (typeof source !== "string") return rulesIn(name, info);
    if (glob.matches(source)) return [];
    const rules = rulesIn(source, await past.demand("TS.INFO", source));
    return rules.filter(({ destination }) => destination === name);
  };
  const hasEnded = async ({ source, destination }: Rule): Promise<boolean> => {
    const times = await Promise.all([source, destination].map((name) => expiryOf(past, name)));
    return times.some(request.isGone);
  };
  for await (const { database, names } of pastSeries(past, request)) {
    const found = (await Promise.all(names.map(rulesOf))).flat();
    const ended = await Promise.all(found.map(hasEnded));
    const rules = found.filter((_, at) => !ended[at]);
    if (rules.length > 0) yield { database, rules };
  }
}

/** `past` has selected the database of each page. */
async function* pastSeries(
  past: RedisConnection,
  { pattern, databases }: RulesRequest,
): AsyncGenerator<{ readonly database: number; readonly names: readonly ByteString[] }, void, void> {
  for (const { database } of await databasesOf(past)) {
    if (databases?.includes(database) === false) continue;
    await past.demand("SELECT", database);
    for await (const names of keyPages(past, { match: pattern, type: SERIES_TYPE }))
      yield { database, names };
  }
}

async function withConnections(
  addresses: Sides<RedisAddress>,
  use: (sides: Sides<RedisConnection>) => Promise<void>,
): Promise<void> {
  await (
    await RedisConnection.open(addresses.past)
  ).use(async (past) => (await RedisConnection.open(addresses.live)).use((live) => use({ past, live })));
}

async function expiryOf(server: RedisConnection, name: ByteString): Promise<number> {
  return Math.max(0, Number(await server.demand("PEXPIRETIME", name)));
}

/** The other series of its rules. */
function partnersIn(info: Reply): ByteString[] {
  const source = fieldOf(info, "sourceKey");
  return typeof source === "string" ? [source] : rulesIn("", info).map(({ destination }) => destination);
}

function rulesIn(source: ByteString, info: Reply): Rule[] {
  const rules = (fieldOf(info, "rules") ?? []) as [ByteString, number, string, number][];
  return rules.map(([destination, durationMs, aggregator, alignMs]) => ({
    source,
    destination,
    aggregation: `${aggregator} ${durationMs} ${alignMs}`,
  }));
}
