// Every option of a command is compared with redis-server: by the random commands, or by a case of option-cases.ts.
// The reference is Redis 8 if it has been fetched. Debian's lacks the newer options, which test/long/current-servers.test.ts then compares.
import { documentation } from "../../../src/protocols/redis/documentation/index";
import type { DocumentedArgument } from "../../../src/protocols/redis/documentation/documented-command";
import { SeededRandom } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { presentChecker } from "../../long/installation/programs";
import { CommandMaker } from "../command-maker";
import { REDIS_8 } from "../current-dialects";
import { REDIS_7_0 } from "../dialect";
import { randomScan } from "../whole-scans";
import { commandsIn, differencesOfCases } from "./case-run";
import { CASES, CASES_OF_A_CLUSTER, CASES_OF_ONE_NODE, CASES_OF_REDIS_8, ENDING_CASES } from "./option-cases";

/** Feeds are Basalt's own. The others belong to Redis's modules, which no redis-server of the tests has. */
const WITHOUT_REFERENCE = /^(feed\||(json|bf|cf|cms|topk|tdigest|ts|ft)\.)/;
/** The difference "script-debugger". */
const REFUSED = ["script|debug YES", "script|debug SYNC"];
const DOCUMENTED = documentation();

const tokensOf = (all: readonly DocumentedArgument[]): string[] =>
  all.flatMap(({ token, arguments: inner }) => [
    ...(token === undefined ? [] : [token.toUpperCase()]),
    ...tokensOf(inner),
  ]);

/** Options such as "set NX" or "client|kill ID". Malformed commands do not count. */
function unusedOptions(commands: Iterable<readonly ByteString[]>): string[] {
  const unused = new Set(
    [...DOCUMENTED]
      .filter(([name]) => !WITHOUT_REFERENCE.test(name))
      .flatMap(([name, command]) => tokensOf(command.arguments).map((token) => `${name} ${token}`)),
  );
  for (const [first, ...rest] of commands) {
    const subcommand = `${first}|${rest[0]?.slice(0, 40)}`.toLowerCase();
    const [name, words] = DOCUMENTED.has(subcommand)
      ? [subcommand, rest.slice(1)]
      : [first!.toLowerCase(), rest];
    for (const word of words) if (word.length < 40) unused.delete(`${name} ${word.toUpperCase()}`);
  }
  return [...unused];
}

/** Fewer than the long comparisons send. */
function* randomCommands(): Iterable<readonly ByteString[]> {
  const make = new CommandMaker(new SeededRandom(1), 0);
  for (let count = 0; count < 20_000; count++)
    yield* [REDIS_7_0, REDIS_8].map((dialect) => dialect.command(make).words);
  for (let count = 0; count < 200; count++) {
    const { begin, options } = randomScan(make.random, "k", make.random.pick(["hash", "set", "zset"]));
    yield [...begin, ...options];
  }
}

test("no option of a command is left without a comparison", () => {
  const leftByChance = unusedOptions(randomCommands());
  expect(leftByChance).toContain("client|kill LADDR");
  const leftByCases = unusedOptions(
    [...CASES, ...CASES_OF_ONE_NODE, ...CASES_OF_REDIS_8, ...CASES_OF_A_CLUSTER, ...ENDING_CASES].flatMap(
      commandsIn,
    ),
  );
  expect(leftByChance.filter((option) => leftByCases.includes(option))).toEqual(REFUSED);
});

test("the options that no random command uses behave as in redis-server", async () => {
  expect(await differencesOfCases(presentChecker("redis-8"))).toEqual([]);
});
