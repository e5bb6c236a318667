// The memory of `basalt import` does not follow the size of its source. The test also prints the times.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { memoryOf } from "../../support/cluster/process-memory";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { Sources } from "./sources";
import type { SourceServer } from "./sources";

const KEYS = Number(process.env["BASALT_TEST_KEYS"] ?? 100_000);
const MAX_BYTES = 512 * 2 ** 20;
/** Every tenth key is a hash. The values cannot be compressed much. */
const FILL = `for at = ARGV[1] + 0, ARGV[2] - 1 do
  local value = ''
  for part = 1, 8 do value = value .. redis.sha1hex(at .. ' ' .. part) end
  if at % 10 == 0 then redis.call('HSET', 'key:' .. at, 'a', value, 'b', at) else redis.call('SET', 'key:' .. at, value) end
end`;
const FILL_KEYS = 50_000;

async function measured(
  port: number,
  words: readonly string[],
): Promise<{ seconds: number; peakBytes: number }> {
  const startMs = Date.now();
  const child = spawn(join(REPOSITORY, "scripts", "basalt"), [
    "import",
    ...words,
    "--server",
    `127.0.0.1:${port}`,
  ]);
  let [output, peakBytes] = ["", 0];
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (bytes) => {
      output += String(bytes);
    });
  const timer = setInterval(() => {
    try {
      peakBytes = memoryOf(child.pid!).peakBytes;
    } catch {
      // The process has just ended, and the last reading counts.
    }
  }, 50);
  await once(child, "close");
  clearInterval(timer);
  expect([child.exitCode, output]).toEqual([0, expect.any(String)]);
  return { seconds: (Date.now() - startMs) / 1000, peakBytes };
}

const sources = new Sources("redis-8");
const servers = new Map<number, SourceServer>();

beforeAll(async () => {
  for (const keys of [KEYS, 10 * KEYS]) {
    const source = await sources.server("appendonly yes", "auto-aof-rewrite-percentage 0");
    for (let at = 0; at < keys; at += FILL_KEYS)
      await source.call("EVAL", FILL, 0, at, Math.min(keys, at + FILL_KEYS));
    await source.call("SAVE");
    servers.set(keys, source);
  }
});
afterAll(() => sources.stop());

/** The arguments of the commands that are run one after another. */
const FORMS: [string, (source: SourceServer) => string[][]][] = [
  ["a dump file", ({ folder }) => [[join(folder, "dump.rdb")]]],
  ["an append-only file", ({ folder }) => [[join(folder, "appendonlydir")]]],
  ["a live server", ({ url }) => [[url]]],
  [
    "a scanned server",
    ({ url }) => [
      [url, "--copy-by", "scan"],
      [url, "--check"],
    ],
  ],
];

test.each(FORMS)("%s of ten times the size is imported in bounded memory", async (form, commandsFor) => {
  for (const [keys, source] of servers) {
    const directory = temporaryDirectory("large-sources");
    const basalt = await BasaltProcess.start({ directory: directory.path });
    try {
      for (const words of commandsFor(source)) {
        const { seconds, peakBytes } = await measured(basalt.redisPort, words);
        const what = words.includes("--check") ? "--check" : form;
        process.stdout.write(`${what}, ${keys} keys: ${seconds} s, ${Math.round(peakBytes / 2 ** 20)} MiB\n`);
        expect(peakBytes).toBeGreaterThan(0);
        expect(peakBytes).toBeLessThan(MAX_BYTES);
      }
    } finally {
      await basalt.kill();
      directory.remove();
    }
  }
});
