// Another program has filled the disk to its last byte. The server starts, serves reads and deletions, and says why it refuses the rest.
import { randomBytes } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { eventually, pause } from "../../../support/cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import type { BasaltOptions } from "../../../support/processes/basalt-process";
import { PrivateDisk } from "../../../support/processes/private-disk";
import { RedisClient } from "../../../support/processes/redis-client";
import { canMount } from "../../../support/processes/small-disk";

const WAIT_MS = 20_000;
const VALUE = randomBytes(50_000).toString("hex");
const directory = temporaryDirectory("full-start");
const testIfPossible = canMount(directory.path) ? test : test.skip;
let disk: PrivateDisk;
let server: BasaltProcess;

function options(): BasaltOptions {
  return { directory: directory.path, launcher: disk.launcher, flags: ["--write-buffer-bytes", "4MiB"] };
}

async function runWithKeys(keys: number): Promise<void> {
  disk = await PrivateDisk.mount(directory.path, 400);
  server = await BasaltProcess.start(options());
  const client = await RedisClient.connect(server.redisPort);
  for (let key = 0; key < keys; key++) expect(await client.send("SET", `k${key}`, VALUE)).toBe("OK");
  await client.close();
  await eventually(WAIT_MS, "there is no reserve", () => existsSync(join(disk.path, "reserve")) || undefined);
}

afterEach(async () => {
  await server.kill();
  disk.remove();
});
afterAll(() => directory.remove());

// With 600 keys, the write-ahead log and the first compaction are both larger than the reserve.
testIfPossible.each([
  ["stop", 20],
  ["kill", 600],
] as const)(
  "after a %s with %i keys, a server starts on a full disk",
  async (end, keys) => {
    await runWithKeys(keys);
    await server[end]();
    await disk.fill();
    server = await BasaltProcess.start(options());
    const client = await RedisClient.connect(server.redisPort);
    expect(await client.send("GET", `k${keys - 1}`)).toBe(VALUE);
    expect(await client.send("SET", "new", "value")).toHaveProperty(
      "message",
      expect.stringMatching(/^OOM .* less free disk space/),
    );
    for (let key = 0; key < 15; key++) {
      expect(await client.send("DEL", `k${key}`)).toBe(1);
      await pause(200);
    }
    expect(await client.send("DBSIZE")).toBe(keys - 15);
    expect(server.output).toContain("the disk is full");

    await disk.free();
    await eventually(WAIT_MS, "data is still refused", async () =>
      (await client.send("SET", "new", "value")) === "OK" ? true : undefined,
    );
    await client.close();
    expect((await server.stop()).code).toBe(0);
  },
  60_000,
);

testIfPossible(
  "without a reserve, the start ends with a sentence, and a later one finds all data",
  async () => {
    await runWithKeys(20);
    await server.stop();
    rmSync(join(disk.path, "reserve"));
    await disk.fill();
    const { code, output } = await BasaltProcess.startRefused(options());
    expect(output).toMatch(/Basalt cannot start: The disk of .* is full .* free some space/);
    expect(code).toBe(1);
    await disk.free();
    server = await BasaltProcess.start(options());
    const client = await RedisClient.connect(server.redisPort);
    expect(await client.send("DBSIZE")).toBe(20);
    await client.close();
  },
  60_000,
);
