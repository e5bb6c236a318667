// A whole run: first every option once, then rounds of random load until the time is up, and the verdict.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../src/base/primitives/index";
import { Coverage } from "../compat/coverage";
import { freePort } from "../support/processes/free-ports";
import { RedisClient } from "../support/processes/redis-client";
import { Alarm } from "./alarm";
import { BusyClock } from "./busy-clock";
import { ClusterUnderTest } from "./server/cluster-under-test";
import { KeyMover } from "./server/key-mover";
import { CommandGenerator } from "./commands/command-generator";
import { HammerClient } from "./hammer-client";
import type { Workshop } from "./hammer-client";
import { HammeredStandby } from "./hammered-standby";
import { Journal } from "./journal";
import { coverOptions, uncovered } from "./commands/option-coverage";
import { Payloads } from "./commands/payloads";
import { playCacheRound, playRound } from "./rounds";
import { readServerFacts } from "./server/server-facts";
import { describeState } from "./server/server-state";
import { SingleServer } from "./server/server-under-test";
import { StackRequest } from "./server/stack-request";
import { Suspicion } from "./suspicion";

export interface HammerOptions {
  readonly seed: number;
  readonly seconds: number;
  readonly connections: number;
  readonly nodes: number;
  readonly cores: number;
  /** The keys are distributed over this many Raft groups. */
  readonly shards: number;
  /** Keys move between the shards of the cluster. */
  readonly moves?: boolean;
  readonly standby?: boolean;
  /** Only a hang fails the run, and no slow answer. */
  readonly isLenient: boolean;
}

const EXIT_INTERRUPTED = 130;
const EXIT_REPORT_MS = 1000;
const STRICT_LIMITS = { pingLimitMs: 1000, answerLimitMs: 30_000 };
const LENIENT_LIMITS = { pingLimitMs: 60_000, answerLimitMs: 120_000 };
const CLOCK_INTERVAL_MS = 500;
const LONGEST_ROUND_SECONDS = 60;
const SHORTEST_ROUND_SECONDS = 5;
const ROUNDS = 6;

/** Resolves when all went well; otherwise rejects with a HammerFailure. */
export async function hammer(options: HammerOptions, say: (line: string) => void): Promise<void> {
  const clock = new BusyClock();
  const journal = new Journal(clock);
  const alarm = new Alarm();
  const { nodes, shards } = options;
  const { pingLimitMs, answerLimitMs } = options.isLenient ? LENIENT_LIMITS : STRICT_LIMITS;
  const mover =
    options.moves === true ? new KeyMover(shards, new SeededRandom(options.seed), alarm) : undefined;
  const stacks = new StackRequest();
  // All servers inherit these variables.
  Object.assign(process.env, stacks.environment);
  const standby =
    options.standby === true ? new HammeredStandby(new SeededRandom(options.seed), alarm) : undefined;
  const adminPort = standby && (await freePort());
  const server =
    nodes === 1
      ? new SingleServer(shards, options.cores, alarm, adminPort)
      : new ClusterUnderTest(nodes, shards, alarm, mover);
  const answers = setInterval(() => {
    clock.advance([...server.nodes.map(({ processId }) => processId), process.pid]);
    const entry = journal.overdue(answerLimitMs);
    if (entry !== undefined)
      alarm.raise(`Not answered within ${answerLimitMs / 1000} seconds of its turn: ${journal.line(entry)}`);
  }, CLOCK_INTERVAL_MS);
  const abort = (): void => {
    stacks.remove();
    void Promise.all([server.remove(), standby?.remove()]).then(() => process.exit(EXIT_INTERRUPTED));
  };
  process.once("SIGINT", abort);
  process.once("SIGTERM", abort);
  try {
    await server.start();
    await standby?.begin(`127.0.0.1:${adminPort}`);
    await play(options, { server, standby, journal, alarm, pingLimitMs }, say);
    await server.stop();
    if (mover !== undefined) say(`${mover.doneJobs.size} jobs have moved keys.`);
  } catch (error) {
    stacks.send();
    say(journal.report());
    for (const { port } of server.nodes)
      say(`The state of the server at port ${port}:\n${await describeState(port)}`);
    say(`The server's log:\n${server.log}`);
    // A client may notice that the server is gone before its exit is reported. The exit says more.
    await alarm.guard(sleep(EXIT_REPORT_MS));
    throw error;
  } finally {
    clearInterval(answers);
    process.off("SIGINT", abort);
    process.off("SIGTERM", abort);
    await server.remove();
    await standby?.remove();
    stacks.remove();
  }
}

async function play(
  { seed, seconds, connections }: HammerOptions,
  tools: Pick<Workshop, "server" | "standby" | "journal" | "alarm" | "pingLimitMs">,
  say: (line: string) => void,
): Promise<void> {
  const endMs = performance.now() + seconds * 1000;
  const { alarm, server } = tools;
  const random = new SeededRandom(seed);
  const asking = await RedisClient.connect(server.port(0));
  const facts = await readServerFacts(asking);
  await asking.close();
  const payloads = new Payloads(random.fork());
  const generator = new CommandGenerator(facts, payloads);
  const suspicion = new Suspicion(alarm, server);
  const workshop = { ...tools, facts, payloads, generator, suspicion, coverage: new Coverage() };
  const clients = Array.from(
    { length: connections },
    (_, at) => new HammerClient(at, random.fork(), workshop),
  );

  await alarm.guard(coverOptions(clients, facts.commands, random.fork()));
  const missing = uncovered(facts.commands, workshop);
  say(
    `tried ${facts.commands.length} commands with every option; not yet successful: ${missing.join(", ") || "none"}`,
  );

  const roundSeconds = Math.max(SHORTEST_ROUND_SECONDS, Math.min(LONGEST_ROUND_SECONDS, seconds / ROUNDS));
  say(`as a cache: ${await alarm.guard(playCacheRound(clients, workshop, roundSeconds / 2))}`);
  // At least one round with each end. The last one may take a little longer than asked for.
  for (let round = 1; round <= 2 || performance.now() + roundSeconds * 1000 < endMs; round++) {
    const end = round % 2 === 1 ? "kill" : "stop";
    const hasFeed = round % 3 !== 0;
    say(`round ${round}: ${await alarm.guard(playRound(clients, workshop, roundSeconds, end, hasFeed))}`);
  }
  await Promise.all(clients.map((client) => client.close()));
  const never = uncovered(facts.commands, workshop);
  if (never.length > 0) alarm.raise(`Never succeeded:\n  ${never.join("\n  ")}`);
  if (alarm.isRaised) await alarm.raised;
}
