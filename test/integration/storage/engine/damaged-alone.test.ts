// A node without a cluster has no other copy. It keeps its damaged files, and names the next step.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../support/cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { flipByte, largestFile } from "../../../support/processes/flipped-bytes";
import { RedisClient } from "../../../support/processes/redis-client";

let directory: ReturnType<typeof temporaryDirectory>;

beforeEach(async () => {
  directory = temporaryDirectory("damaged");
  const server = await BasaltProcess.start({ directory: directory.path });
  const client = await RedisClient.connect(server.redisPort);
  for (let key = 0; key < 100; key++) await client.send("SET", `k${key}`, "v".repeat(1000));
  await client.close();
  await server.stop();
});
afterEach(() => directory.remove());

function filesOfLog(): Map<string, Buffer> {
  const log = join(directory.path, "log");
  const names = readdirSync(log).filter((name) => /\.(wal|sst)$/.test(name));
  return new Map(names.map((name) => [name, readFileSync(join(log, name))]));
}

test.each(["the write-ahead log", "the manifest of the log"] as const)(
  "a start with damage in %s changes no segment or table of the log",
  async (kind) => {
    flipByte(largestFile(directory.path, kind)!, 0.5);
    const before = filesOfLog();
    const { code, output } = await BasaltProcess.startRefused({ directory: directory.path });
    expect(output).toMatch(/damaged.* The node keeps its files as they are.* restore a backup/);
    expect(code).toBe(1);
    expect(filesOfLog()).toEqual(before);
  },
);

test("the background check reports a damaged segment, and the node goes on", async () => {
  // After a checkpoint, no start replays the segment.
  const first = await BasaltProcess.start({ directory: directory.path });
  const saver = await RedisClient.connect(first.redisPort);
  await saver.send("SAVE");
  await saver.close();
  await first.stop();
  const file = largestFile(directory.path, "the write-ahead log")!;
  flipByte(file, 0.5);
  const server = await BasaltProcess.start({ directory: directory.path, metricsPort: "0" });
  try {
    const metrics = await eventually(20_000, "the check has not ended", async () => {
      const text = await (await fetch(`http://127.0.0.1:${server.ports["routerMetrics"]}/metrics`)).text();
      return /^basalt_scrub_passes_total 1/m.test(text) ? text : undefined;
    });
    expect(metrics).toMatch(/^basalt_storage_damaged 1$/m);
    expect(metrics).toMatch(/^basalt_scrub_damaged_total 1$/m);
    expect(server.output).toMatch(new RegExp(`The file ${file} is damaged .* No other node has a copy`));
    const client = await RedisClient.connect(server.redisPort);
    expect(await client.send("STRLEN", "k50")).toBe(1000);
    await client.close();
  } finally {
    await server.kill();
  }
});
