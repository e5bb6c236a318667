// The memory of `basalt import` does not follow the size of its source. The test also prints the times, which the manual cites.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { memoryOf } from "../../cluster/process-memory";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../integration/support/basalt-process";
import { Sources } from "./sources";

const KEYS = Number(process.env["BASALT_TEST_KEYS"] ?? 200_000);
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
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (bytes) => (output += String(bytes)));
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

test.each(["dump file", "append-only file", "live server", "scan"])(
  "a %s of ten times the size is imported in bounded memory",
  async (form) => {
    const sources = new Sources("redis-8");
    const directory = temporaryDirectory("large-sources");
    const lines: string[] = [];
    try {
      const source = await sources.server(
        `appendonly ${form === "append-only file" ? "yes" : "no"}`,
        "auto-aof-rewrite-percentage 0",
      );
      const file = join(source.folder, form === "dump file" ? "dump.rdb" : "appendonlydir");
      const copy = form.endsWith("file")
        ? [file]
        : [source.url, "--copy-by", form === "scan" ? "scan" : "auto"];
      let filled = 0;
      for (const keys of [KEYS, 10 * KEYS]) {
        while (filled < keys)
          await source.call("EVAL", FILL, 0, filled, (filled = Math.min(keys, filled + FILL_KEYS)));
        if (form === "dump file") await source.call("SAVE");
        const basalt = await BasaltProcess.start({ directory: join(directory.path, String(keys)) });
        try {
          for (const words of form === "live server" ? [copy, [source.url, "--check"]] : [copy]) {
            const { seconds, peakBytes } = await measured(basalt.redisPort, words);
            lines.push(
              `${words === copy ? form : "--check"}, ${keys} keys: ${seconds} s, ${Math.round(peakBytes / 2 ** 20)} MiB\n`,
            );
            expect(peakBytes).toBeGreaterThan(0);
            expect(peakBytes).toBeLessThan(MAX_BYTES);
          }
        } finally {
          await basalt.kill();
        }
      }
    } finally {
      process.stdout.write(lines.join(""));
      await sources.stop();
      directory.remove();
    }
  },
);
