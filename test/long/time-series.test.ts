// A year of samples that is larger than `--memory` is written, and then served within the memory budget after a crash.
import { appendFileSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import type { Reply } from "../../src/formats/resp/index";
import { BasaltProcess, temporaryDirectory } from "../support/processes/basalt-process";
import { RedisClient } from "../support/processes/redis-client";

const MIB = 2 ** 20;
const BUDGET_MIB = 64;
/** As in docs/configuration.md: Node.js needs more, and heavy writes exceed a budget of less than 128 MiB. */
const [OVERHEAD_MIB, WRITING_BUDGET_MIB] = [150, 128];
const DAYS = 365;
const DAY_MS = 86_400_000;
const STEP_MS = 6000;
const SAMPLES_A_DAY = DAY_MS / STEP_MS;
const SAMPLES_A_COMMAND = SAMPLES_A_DAY / 4;
const [SERIES, DAILY] = ["{meter}", "{meter}:daily"];

/** Whole numbers, so that sums are exact. */
const valueOf = (sample: number): number => Math.imul(sample, 0x9e3779b1) >>> 4;

function peakMib({ pid }: BasaltProcess): number {
  return Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]) >> 10;
}

/** Returns the sum of each day. */
async function writeYear(client: RedisClient): Promise<number[]> {
  const sums = Array<number>(DAYS).fill(0);
  for (let first = 0; first < DAYS * SAMPLES_A_DAY; first += SAMPLES_A_COMMAND) {
    const words: (string | number)[] = ["TS.MADD"];
    for (let sample = first; sample < first + SAMPLES_A_COMMAND; sample++) {
      words.push(SERIES, sample * STEP_MS, valueOf(sample));
      sums[Math.floor(sample / SAMPLES_A_DAY)]! += valueOf(sample);
    }
    expect(((await client.sendWords(words)) as Reply[]).at(-1)).toBe(words.at(-2));
  }
  return sums;
}

/** Reads a reply without keeping it. */
async function linesOfReply(port: number, command: string): Promise<number> {
  const socket = connect({ port, host: "127.0.0.1" });
  socket.write(`${command}\r\nQUIT\r\n`);
  let lines = 0;
  for await (const part of socket) lines += (part as Buffer).toString("latin1").split("\n").length - 1;
  // The last line answers QUIT.
  return lines - 1;
}

async function expectYear(server: BasaltProcess, sums: readonly number[]): Promise<void> {
  const client = await RedisClient.connect(server.redisPort);
  const ask = (line: string): Promise<Reply> => client.sendWords(line.split(" "));
  const days = sums.map((sum, day) => [day * DAY_MS, String(sum)]);
  const daily = `AGGREGATION sum ${DAY_MS}`;
  expect(await ask(`TS.RANGE ${DAILY} - + LATEST`)).toEqual(days);
  expect(await ask(`TS.RANGE ${SERIES} - + ${daily}`)).toEqual(days);
  // With a filter, each sample is decoded.
  expect(await ask(`TS.REVRANGE ${SERIES} - + FILTER_BY_VALUE 0 1e10 ${daily}`)).toEqual(days.toReversed());
  expect(await ask(`TS.MRANGE - + ${daily} FILTER kind=meter GROUPBY kind REDUCE max`)).toEqual([
    ["kind=meter", [], days],
  ]);
  await client.close();
}

test("a series that is larger than --memory is served, and late samples reach its rule", async () => {
  const directory = temporaryDirectory("time-series");
  const options = { directory: directory.path, flags: ["--memory", `${BUDGET_MIB}MiB`, "--shards", "3"] };
  let server = await BasaltProcess.start(options);
  try {
    const client = await RedisClient.connect(server.redisPort);
    // Compressed, these samples would fit into the budget.
    await client.send("TS.CREATE", SERIES, "ENCODING", "UNCOMPRESSED", "LABELS", "kind", "meter");
    await client.send("TS.CREATE", DAILY);
    await client.send("TS.CREATERULE", SERIES, DAILY, "AGGREGATION", "sum", DAY_MS);
    const sums = await writeYear(client);
    const bytes = (await client.send("MEMORY", "USAGE", SERIES)) as number;
    expect(bytes).toBeGreaterThan(BUDGET_MIB * MIB);

    for (let day = 0; day < DAYS; day += 7) {
      await client.send("TS.ADD", SERIES, day * DAY_MS + STEP_MS, 5, "ON_DUPLICATE", "SUM");
      sums[day]! += 5;
    }
    const writingMib = peakMib(server);

    await server.kill();
    server = await BasaltProcess.start(options);
    await expectYear(server, sums);
    const samples = DAYS * SAMPLES_A_DAY;
    expect(await linesOfReply(server.redisPort, `TS.RANGE ${SERIES} - +`)).toBe(1 + 3 * samples);

    const line = `time-series: ${samples} samples in ${Math.round(bytes / MIB)} MiB, with --memory ${BUDGET_MIB}MiB: at most ${writingMib} MiB resident while writing, and ${peakMib(server)} MiB while reading`;
    process.stdout.write(`${line}\n`);
    const report = process.env["BASALT_LONG_REPORT"];
    if (report !== undefined) appendFileSync(report, `- ${line}\n`);
    expect(writingMib).toBeLessThan(WRITING_BUDGET_MIB + OVERHEAD_MIB);
    expect(peakMib(server)).toBeLessThan(BUDGET_MIB + OVERHEAD_MIB);
  } finally {
    await server.kill();
    directory.remove();
  }
}, 1_200_000);
