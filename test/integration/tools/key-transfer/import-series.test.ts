// `basalt import` copies the time series of a running Redis with their public commands, or names what it cannot copy.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { ReplyError } from "../../../../src/formats/resp/index";
import { RedisConnection, fieldOf, redisAddress } from "../../../../src/tools/key-transfer/index";
import { eventually } from "../../../support/cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { OPAQUE_SERIES, SeriesSource } from "../../../support/processes/series-source";
import { send } from "../../../support/processes/target-server";
import { ExportRun, ImportRun } from "../../../support/processes/transfer-run";

const LIMIT_MS = 60_000;
const DEFINITION =
  "retentionTime chunkSize chunkType duplicatePolicy labels sourceKey rules ignoreMaxTimeDiff ignoreMaxValDiff";
const directory = temporaryDirectory("import-series");
let backend: BasaltProcess;
let basalt: BasaltProcess;
let source: SeriesSource;
let url: string;

beforeAll(async () => {
  [backend, basalt] = await Promise.all([
    BasaltProcess.start({ directory: join(directory.path, "source"), flags: ["--fsync", "never"] }),
    BasaltProcess.start({ directory: join(directory.path, "target"), flags: ["--shards", "3"] }),
  ]);
});
beforeEach(async () => {
  await Promise.all([backend, basalt].map(({ redisPort }) => send(redisPort, "FLUSHALL")));
  source = new SeriesSource(backend.redisPort);
  url = await source.open();
});
afterEach(() => source.close());
afterAll(async () => {
  await Promise.all([backend.kill(), basalt.kill()]);
  directory.remove();
});

const run = (...words: string[]): ImportRun => new ImportRun(basalt.redisPort, ...words);
const printed = async (...words: string[]): Promise<string> => (await run(...words).outcome()).join(" ");
const samples = (key: string, count: number): string =>
  `TS.MADD ${Array.from({ length: count }, (_, at) => `${key} ${at * 10} ${at / 7}`).join(" ")}`;

async function following(...words: string[]): Promise<ImportRun> {
  const follow = run(url, "--follow", ...words);
  await follow.says("changes applied");
  return follow;
}

/** Read without the code of the import. */
async function contentOf({ redisPort }: BasaltProcess): Promise<Record<string, unknown>> {
  const content: Record<string, unknown> = {};
  await (
    await RedisConnection.open(redisAddress(`127.0.0.1:${redisPort}`))
  ).use(async (server) => {
    for (const database of [0, 1]) {
      await server.demand("SELECT", database);
      for (const key of (await server.demand("KEYS", "*")) as string[]) {
        const [info, ...rest] = await server.pipeline([
          ["TS.INFO", key],
          ["TS.RANGE", key, "-", "+"],
          ["LRANGE", key, 0, -1],
          ["PEXPIRETIME", key],
        ]);
        content[`${database} ${key}`] = [
          ...DEFINITION.split(" ").map((name) => fieldOf(info!, name)),
          ...rest,
        ];
      }
    }
  });
  return content;
}

const expectEqualData = async (): Promise<void> =>
  expect(await contentOf(basalt)).toEqual(await contentOf(backend));

test.each([[[]], [["--copy-by", "scan"]]])(
  "an import with %j copies samples, options, labels and rules, and the rules go on",
  async (words) => {
    await source.write(
      "TS.CREATE hall LABELS kind heat RETENTIONS \xff\x00",
      "TS.CREATE hall:avg UNCOMPRESSED CHUNK_SIZE 128",
      "TS.CREATE hall:later",
      "TS.CREATERULE hall hall:avg AGGREGATION max 1000 7",
      samples("hall", 9000),
      "TS.CREATERULE hall hall:later AGGREGATION count 5000",
      "RPUSH list a",
      "SELECT 1",
      "TS.CREATE odd RETENTION 500 DUPLICATE_POLICY LAST IGNORE 2 0.5",
      "TS.MADD odd 0 1 odd 1000 nan odd 1010 -1.7976931348623157e308 odd 1020 5e-324",
      "EXPIRE odd 1000",
      "TS.CREATE empty",
    );
    expect(await printed(url, ...words)).toMatch(/^0 [^]*6 keys are stored/);
    await expectEqualData();
    expect(await printed(url, "--check")).toMatch(/^0 [^]*no difference/);
    expect(await send(basalt.redisPort, "TS.QUERYINDEX kind=heat")).toContain("hall");
    for (const { redisPort } of [backend, basalt])
      await send(redisPort, "TS.MADD hall 89995 1 hall 200000 1");
    await expectEqualData();
  },
);

test("a comparison finds another sample, label or rule, but not the remains of a rule that has ended", async () => {
  const names = ["sample", "label", "rule", "sum", "ended", "gone"];
  await source.write(
    ...names.map((name) => `TS.ADD ${name} 1 1`),
    "TS.CREATERULE rule sum AGGREGATION sum 10",
    "TS.CREATERULE ended gone AGGREGATION sum 10",
  );
  expect(await printed(url)).toMatch(/^0 /);
  await source.write("DEL gone");
  await send(
    basalt.redisPort,
    "DEL gone",
    "TS.ADD sample 1 2 ON_DUPLICATE LAST",
    "TS.ALTER label LABELS a b",
  );
  await send(basalt.redisPort, "TS.DELETERULE rule sum");
  expect((await printed(url, "--check")).match(/Differs: .*/g)?.sort()).toEqual([
    'Differs: "label" in database 0: its options, labels or rules differ',
    'Differs: "rule" in database 0: its options, labels or rules differ',
    'Differs: "sample" in database 0: its value differs',
    'Differs: "sum" in database 0: its options, labels or rules differ',
  ]);
});

test("series that cannot be copied are named, also with --follow and in a file", async () => {
  await source.write(...["nanos", "secret", "old"].map((name) => `TS.ADD ${name} 1 1`));
  source.intercept = ([name, key]) => {
    if (name === "TS.RANGE" && key === "secret") return new ReplyError("NOPERM no rights");
    if (name !== "TS.INFO" || key === "secret") return undefined;
    // The fields of an old version.
    const lastMs = key === "nanos" ? 1_700_000_000_000_000_000n : 1;
    return ["lastTimestamp", lastMs, "duplicatePolicy", null, "labels", [], "sourceKey", null, "rules", []];
  };
  const expectNamed = async ([code, text]: [number, string]): Promise<void> => {
    expect([code, text.match(/Not stored.*/g)?.sort()]).toEqual([
      1,
      [
        'Not stored: "nanos" in database 0: it has a timestamp after 9007199254740991',
        'Not stored: "secret" in database 0: Redis answers: NOPERM no rights',
      ],
    ]);
    expect([await send(basalt.redisPort, "DBSIZE"), await send(basalt.redisPort, "EXISTS old")]).toEqual([
      "1",
      "1",
    ]);
  };
  await expectNamed(await run(url).outcome());
  const follow = await following("--replace-all", "yes");
  await source.write("TS.ADD nanos 2 2");
  await follow.end();
  await expectNamed(await follow.outcome());
  const file = join(directory.path, "dump.rdb");
  writeFileSync(file, await source.dump());
  expect(await printed(file)).toMatch(/^1 [^]*"old".*only an import from a running server/);
});

test("a series that is renamed after the dump is named by a single import, and found by --follow", async () => {
  const renameOnce = (from: string, to: string): void => {
    source.intercept = async ([name, key]) => {
      if (name !== "DUMP" || key !== from) return undefined;
      source.intercept = () => undefined;
      await source.write(`RENAME ${from} ${to}`, `RPUSH ${from} a`, `DEL ${from}`);
      return undefined;
    };
  };
  await source.write("TS.ADD a 1 1");
  renameOnce("a", "b");
  expect(await printed(url)).toMatch(/^1 [^]*"a" in database 0: it was deleted or renamed/);
  renameOnce("b", "c");
  expect(await (await following()).end()).toEqual([0, true]);
  expect(await send(basalt.redisPort, "TS.RANGE c - +")).toContain("1");
  await expectEqualData();
});

test("an open bucket with expired samples is named, unless it closes during --follow", async () => {
  await source.write(
    "TS.CREATE raw RETENTION 100",
    "TS.CREATE daily",
    "TS.CREATERULE raw daily AGGREGATION sum 10000",
    "TS.MADD raw 1 5 raw 500 7",
  );
  const named = /^1 [^]*the bucket at 0 of its rule to "daily" will lack/;
  expect(await printed(url)).toMatch(named);
  const early = await following("--replace-all", "yes");
  await early.end();
  expect((await early.outcome()).join(" ")).toMatch(named);
  const late = await following("--replace-all", "yes");
  await source.write("TS.ADD raw 10000 1");
  expect(await late.end()).toEqual([0, true]);
  expect(await send(basalt.redisPort, "TS.GET daily")).toContain("12");
});

test("--follow reads only the new samples, and finds series that no command has created", async () => {
  await source.write("TS.CREATE long", "TS.CREATE sum", "TS.CREATERULE long sum AGGREGATION count 100");
  await source.write(samples("long", 5000));
  const follow = await following();
  source.samplesRead = 0;
  for (const timeMs of [60_000, 61_000, 49_985]) {
    await source.write(`TS.ADD long ${timeMs} 1`);
    await eventually(
      LIMIT_MS,
      "the sample has not arrived",
      async () =>
        (await send(basalt.redisPort, `TS.RANGE long ${timeMs} ${timeMs}`)).includes(`${timeMs}`) ||
        undefined,
    );
  }
  // As with ts-compaction-policy, and with RESTORE.
  await send(
    backend.redisPort,
    "TS.ADD new 1 1",
    "TS.CREATE new_SUM_5",
    "TS.CREATERULE new new_SUM_5 AGGREGATION sum 5",
  );
  await send(backend.redisPort, "TS.ADD moved 1 1");
  source.replicate(["TS.ADD", "new", "*", "1"], ["RESTORE", "moved", "0", OPAQUE_SERIES]);
  expect(await follow.end()).toEqual([0, true]);
  await expectEqualData();
  expect(source.samplesRead).toBeLessThan(100);
});

test("--follow that was killed reads the series that it had not reached", async () => {
  await source.write("TS.ADD a 1 1");
  const words = ["import", url, "--follow", "--server", `127.0.0.1:${basalt.redisPort}`];
  const child = spawn(process.execPath, [require.resolve("../../../../src/cli/main"), ...words], {
    stdio: "ignore",
  });
  source.intercept = ([name]) => (name === "TS.INFO" && child.kill("SIGKILL") ? null : undefined);
  await once(child, "exit");
  source.intercept = () => undefined;
  const follow = await following();
  expect([await follow.end(), follow.printed.includes("Copying all data")]).toEqual([[0, true], false]);
  await expectEqualData();
});

test("--follow ends with equal data after random changes and cut connections", async () => {
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1e9);
  const random = new SeededRandom(seed);
  const key = (): string => `k${random.below(8)}`;
  let nowMs = 1000;
  const time = (): number => {
    nowMs += random.below(30);
    return random.chance(0.8) ? nowMs : nowMs - random.below(200);
  };
  const often = (): string[] => [
    `TS.ADD ${key()} ${time()} ${random.below(9)}`,
    `TS.MADD ${key()} ${time()} 1 ${key()} ${time()} 2`,
    `TS.INCRBY ${key()} 1 TIMESTAMP ${nowMs}`,
    `TS.CREATERULE ${key()} ${key()} AGGREGATION ${random.pick(["sum", "twa", "last"])} 50`,
  ];
  const seldom = (): string[] => [
    `TS.ALTER ${key()} DUPLICATE_POLICY ${random.pick(["SUM", "LAST"])} IGNORE 5 1 LABELS at ${nowMs}`,
    `TS.DEL ${key()} ${nowMs - 60} ${nowMs}`,
    `TS.DELETERULE ${key()} ${key()}`,
    `DEL ${key()}`,
    `RPUSH ${key()} ${nowMs}`,
    `RENAME ${key()} ${key()}`,
    `COPY ${key()} ${key()} DB ${random.below(2)} REPLACE`,
    `MOVE ${key()} ${random.below(2)}`,
    `PEXPIREAT ${key()} ${4e12 + nowMs}`,
    `SELECT ${random.below(2)}`,
    "SWAPDB 0 1",
  ];
  const change = (): Promise<unknown> =>
    source.write(...Array.from({ length: 8 }, () => random.pick(random.chance(0.8) ? often() : seldom())));
  for (let round = 0; round < 10; round++) await change();
  const follow = await following();
  for (let round = 0; round < 150; round++) {
    await change();
    if (random.chance(0.02)) source.cut();
    await sleep(random.below(10));
  }
  const replay = `BASALT_TEST_SEED=${seed}`;
  expect([replay, await follow.end(), follow.printed.match(/Not .*/g)]).toEqual([replay, [0, true], null]);
  expect([replay, await contentOf(basalt)]).toEqual([replay, await contentOf(backend)]);
  expect(await printed(url, "--check")).toMatch(/^0 /);
});

test("the import of Basalt's own dump keeps all rules, although a collector writes meanwhile", async () => {
  const meters = Array.from({ length: 300 }, (_, at) => `meter:${at}`);
  await source.write(
    ...meters.flatMap((key) => [
      `TS.ADD ${key} 1 1`,
      `TS.CREATE ${key}:sum`,
      `TS.CREATERULE ${key} ${key}:sum AGGREGATION sum 10`,
    ]),
  );
  const file = join(directory.path, "own.rdb");
  expect(await new ExportRun(backend.redisPort, file).code).toBe(0);
  const collector = await RedisConnection.open(redisAddress(`127.0.0.1:${basalt.redisPort}`));
  let code: number | undefined;
  void run(file).code.then((result) => {
    code = result;
  });
  for (let timeMs = 100; code === undefined; timeMs += 100)
    await collector.call("TS.MADD", ...meters.flatMap((key) => [key, timeMs, 1]));
  const infos = await collector.use(() => collector.pipeline(meters.map((key) => ["TS.INFO", key])));
  expect([code, infos.flatMap((info) => fieldOf(info, "rules")).length]).toEqual([0, meters.length]);
});

test("--follow copies a change of the newest sample that is smaller than IGNORE allows", async () => {
  await source.write("TS.ADD calm 10 1 DUPLICATE_POLICY LAST IGNORE 2 0.5");
  const follow = await following();
  await source.write("TS.MADD calm 10 5 calm 10 1.25");
  await follow.end();
  expect(await send(basalt.redisPort, "TS.GET calm")).toContain("1.25");
  await expectEqualData();
});
