// Continuous backup to a real S3 server, with multipart uploads, paged listings and failing requests.
import { createHash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pause } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { DUMMY_AWS, archiveStatus, basalt, windowReaches } from "../../support/processes/archive-commands";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { BUCKET, startS3 } from "./s3-server";

const directory = temporaryDirectory("s3");
const pathOf = (name: string) => join(directory.path, name);
const PREFIX = "my cluster/ä";
const digestOf = (value: unknown) => createHash("sha1").update(String(value)).digest("hex");
/** The digest of each key's value. */
const written = new Map<string, string>();
let s3: Awaited<ReturnType<typeof startS3>>;
let live: BasaltProcess;
let redis: RedisClient;
let address: string;
let place: string[];

const start = (...more: string[]) => basalt("archive", "start", ...place, "--address", address, ...more);
const restore = (name: string) => basalt("restore", ...place, "--at", "latest", "--dir", pathOf(name));

async function write(count: number, bytes: number): Promise<void> {
  for (let at = 0; at < count; at++) {
    const [key, value] = [`key:${written.size}`, randomBytes(bytes / 2).toString("hex")];
    expect(await redis.send("SET", key, value)).toBe("OK");
    written.set(key, digestOf(value));
  }
}

async function expectAllIsRestored(name: string): Promise<void> {
  await windowReaches(address, Date.now() + 50, 120_000);
  expect(await restore(name)).toMatch(/^0 [^]*Restored 2 shards/);
  const server = await BasaltProcess.start({ directory: pathOf(name) });
  try {
    const client = await RedisClient.connect(server.redisPort);
    for (const [key, digest] of written) expect(digestOf(await client.send("GET", key))).toBe(digest);
    expect(await client.send("DBSIZE")).toBe(written.size);
    await client.close();
  } finally {
    await server.kill();
  }
}

beforeAll(async () => {
  s3 = await startS3(pathOf("weed"));
  writeFileSync(pathOf("key"), randomBytes(32).toString("hex"));
  place = [`s3://${BUCKET}/${PREFIX}`, "--s3-endpoint", s3.endpoint, "--key-file", pathOf("key")];
  const port = await freePort();
  address = `127.0.0.1:${port}`;
  const flags = ["--grpc-port", String(port), "--shards", "2"];
  live = await BasaltProcess.start({ directory: pathOf("live"), flags, environment: DUMMY_AWS });
  redis = await RedisClient.connect(live.redisPort);
}, 600_000);

afterAll(async () => {
  await redis.close();
  await Promise.all([live.kill(), s3.stop()]);
  directory.remove();
});

test("large files go up in parts, long folders come back in pages, and failed requests are repeated", async () => {
  s3.state.mood = "full";
  expect(await start()).toMatch(/^1 .*QuotaExceeded.*Nothing was changed/);
  s3.state.mood = "well";
  // Foreign files fill the first page of a listing.
  for (let at = 0; at < 1050; at++) await s3.put(`${PREFIX}/shard-1/bases/-${at}`);
  await write(200, 256 * 1024);
  expect(await start()).toMatch(/^0 /);
  s3.state.mood = "unsteady";
  for (let round = 0; round < 10; round++) {
    await write(20, 1000);
    await pause(1000);
  }
  await expectAllIsRestored("unsteady");
  expect(await basalt("archive", "verify", ...place)).toMatch(/^0 The archive is complete and intact/);
  for (const count of [s3.state.parts, s3.state.laterPages, s3.state.failed])
    expect(count).toBeGreaterThan(1);
}, 300_000);

test("a download that ends early is named, and builds no directory", async () => {
  s3.state.mood = "cut";
  expect(await restore("cut")).toMatch(/^1 [^]*shard-1\/(bases|segments)\/h\d+/);
}, 120_000);

test("a store that does not answer stops no client, and the window catches up without a gap", async () => {
  s3.state.mood = "silent";
  await write(200, 1000);
  await eventually(
    60_000,
    "the archive is not behind",
    async () => (await archiveStatus(address)).isBehind || undefined,
  );
  expect(await basalt("archive", "status", "--address", address)).toMatch(/^1 /);
  // The requests that hang are left to the client's timeout.
  s3.state.mood = "well";
  await expectAllIsRestored("silent");
  expect((await archiveStatus(address)).windows).toHaveLength(1);
}, 300_000);

test("when a full store has kept too much waiting, the gap is reported, and a new base ends it", async () => {
  expect(await start("--max-waiting", "1MiB")).toMatch(/^0 /);
  await windowReaches(address, Date.now());
  s3.state.mood = "full";
  const gapMs = Date.now() + 1000;
  await eventually(120_000, "no log is dropped", async () => {
    await write(100, 256 * 1024);
    await pause(2000);
    return /gap/.exec(live.output) ?? undefined;
  });
  s3.state.mood = "well";
  await expectAllIsRestored("full");
  expect(await basalt("archive", "status", "--address", address)).toMatch(/The window has gaps/);
  const inGap = ["--at", new Date(gapMs).toISOString(), "--dir", pathOf("gap")];
  expect(await basalt("restore", ...place, ...inGap)).toMatch(/^1 [^]*cannot restore[^]*has gaps/);
}, 400_000);
