// Transfers over three protocols, while the primary's nodes and the standby are killed and keys move. Every read of the standby must show a
// state that the primary had. Then the drill of the manual runs as printed. Both use a real S3 server.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../src/base/primitives/index";
import { pause } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import { DUMMY_AWS, basalt } from "../../support/processes/archive-commands";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import type { BasaltProcess } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { adminAddressOf, startStandby } from "../../support/processes/standbys";
import { pathOf } from "../../integration/docs/generated-pages";
import { runCommands } from "../../integration/docs/page-commands";
import { BUCKET, startS3 } from "./s3-server";
import { ACCOUNTS, PROTOCOLS, Tellers, booksOf, faultsOf } from "./transfers";

const flags = ["--dynamodb-port", "0", "--kv-port", "0"];
const seed = Number(process.env["SEED"] ?? Date.now() % 1_000_000);
const random = new SeededRandom(seed);
const directory = temporaryDirectory("standby");
const TARGET = `s3://${BUCKET}/bank`;
const NO_FAULTS = { lost: [], early: [], sum: 0, wrong: [] };
let s3: Awaited<ReturnType<typeof startS3>>;

beforeAll(async () => {
  Object.assign(process.env, DUMMY_AWS);
  s3 = await startS3(join(directory.path, "s3"));
}, 600_000);

afterAll(async () => {
  await s3.stop();
  directory.remove();
});

/** Returns the number of states that it has checked. Pages of a table are not one moment, so only its last state counts. */
async function audit(
  standby: BasaltProcess,
  tellers: Tellers,
  seen: Set<string>,
  forMs: number,
): Promise<number> {
  const client = await RedisClient.connect(standby.redisPort);
  const accounts = Array.from({ length: ACCOUNTS }, (_, at) => `account:${at}`);
  let states = 0;
  for (const endMs = Date.now() + forMs; Date.now() < endMs; states++) {
    const receipts = tellers.transfers
      .filter(({ protocol }) => protocol === "redis")
      .map(({ receipt }) => receipt);
    const keys = [...accounts, ...receipts];
    const values = (await client.sendWords(["MGET", ...keys])) as (string | null)[];
    const books = new Map(
      keys.flatMap((key, at) => (values[at] === null ? [] : [[key, Number(values[at])] as const])),
    );
    // The moment never goes back, not even after a kill.
    expect([...seen].filter((receipt) => !books.has(receipt))).toEqual([]);
    for (const receipt of receipts) if (books.has(receipt)) seen.add(receipt);
    expect(faultsOf(books, tellers.transfers, "redis")).toEqual(NO_FAULTS);
    expect(faultsOf(await booksOf(standby, "grpc"), tellers.transfers, "grpc")).toEqual(NO_FAULTS);
    const balances = (await client.sendWords(["MGET", ...accounts])) as (string | null)[];
    expect(balances.reduce((sum, balance) => sum + Number(balance), 0)).toBe(0);
    await pause(random.below(100));
  }
  await client.close();
  return states;
}

test(`a standby shows only true states through kills, moves and an unsteady store (SEED=${seed})`, async () => {
  const endpoint = ["--s3-endpoint", s3.endpoint];
  const start = () =>
    startStandby(TARGET, { directory: join(directory.path, "standby"), flags: [...flags, ...endpoint] });
  let standby: BasaltProcess | undefined;
  await withCluster({ shards: 3, flags }, async (cluster) => {
    const tellers = new Tellers(cluster, random);
    // With leaders apart, transfers commit in two phases. Kills bring leaders together, and then some run in rounds.
    await cluster.keepLeadersApart();
    await tellers.createTable();
    await cluster.administer("archive", "start", TARGET, ...endpoint);
    standby = await start();
    const working = tellers.run();
    const seen = new Set<string>();
    let states = 0;
    const during = async (fault: () => Promise<unknown>): Promise<void> => {
      const [count] = await Promise.all([
        audit(standby!, tellers, seen, random.between(4000, 7000)),
        fault(),
      ]);
      states += count;
      await standby!.kill();
      standby = await start();
    };
    const killOne = async (): Promise<void> => {
      const node = random.chance(0.5) ? await cluster.leader() : random.pick(cluster.running);
      await cluster.kill(node);
      await pause(random.between(500, 3000));
      await cluster.start(node);
      await cluster.serves();
    };
    try {
      await during(killOne);
      await during(() => cluster.administer("shards", "add", "--move"));
      s3.state.mood = "unsteady";
      await during(killOne);
      s3.state.mood = "well";
      await during(killOne);
      await during(() => cluster.administer("reshard", "merge", "4", "2"));
      await during(() => pause(0));
      const switched = await basalt(
        "standby",
        "promote",
        "--primary",
        cluster.addressOf(1),
        "--address",
        adminAddressOf(standby),
      );
      expect(switched).toMatch(/^0 [^]*No write was lost/);
    } finally {
      tellers.close();
      await working;
    }
    expect(standby.output).not.toContain("starts again from a base");
    expect([states > 50, seen.size > 100]).toEqual([true, true]);
    for (const protocol of PROTOCOLS) {
      const faults = faultsOf(
        await booksOf(standby, protocol),
        tellers.transfers,
        protocol,
        Date.now() + 1000,
      );
      expect({ protocol, ...faults }).toEqual({ protocol, ...NO_FAULTS });
    }
  }).finally(() => standby?.kill());
}, 600_000);

test("the drill in failover.md works", async () => {
  const variables = Object.entries({ ...DUMMY_AWS, BASALT_S3_ENDPOINT: s3.endpoint });
  const exports = variables.map(([name, value]) => `export ${name}=${value}\n`).join("");
  const output = await runCommands(
    `\`\`\`sh\n${exports}\`\`\`\n${readFileSync(pathOf("failover.md"), "utf8")}`,
  );
  expect(output).toContain("The standby is a primary now. It has the data up to");
}, 120_000);
