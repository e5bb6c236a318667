// `basalt config from-redis`. Each file that it writes is read by the code that starts a server.
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { passwordHash } from "../../../../src/database/access/index";
import { CONFIG } from "../../../../src/cli/config-command";
import type { ServerConfig } from "../../../../src/base/config/index";
import { temporaryDirectory } from "../../../support/processes/basalt-process";
import { configOf, runnerOf } from "../../cli/runner";

const runConfig = runnerOf("config", CONFIG);

const directory = temporaryDirectory("from-redis");
const [input, output] = [join(directory.path, "redis.conf"), join(directory.path, "basalt.toml")];
afterAll(() => directory.remove());
beforeEach(() => rmSync(output, { force: true }));

async function convert(text: string | Buffer): Promise<string> {
  writeFileSync(input, text);
  let said = "";
  const print = (more: string): void => {
    said += more;
  };
  const code = await runConfig(["from-redis", input, "--output", output], {
    environment: {},
    print,
    complain: print,
  });
  return `${code} ${said.replaceAll(`${directory.path}/`, "")}`;
}

const loaded = (): ServerConfig => configOf(["--config", output]);

test("the memory of a cache becomes the limit of the data", async () => {
  expect(await convert("maxmemory 2gb\nmaxmemory-policy allkeys-lfu")).toContain("whole cluster");
  expect(loaded()).toMatchObject({ maxData: 2 ** 31, maxmemoryPolicy: "allkeys-lfu" });
});

test("the defaults of time series come from their lines, and from the arguments of the module", async () => {
  await convert(`ts-retention-policy 5000
    loadmodule /opt/redistimeseries.so RETENTION_POLICY 20 COMPACTION_POLICY max:1M:1h;avg:1d:0m NUM_THREADS 3
    ts-duplicate-policy LAST`);
  expect(Object.fromEntries(loaded().redisParameters!)).toEqual({
    "ts-retention-policy": "5000",
    "ts-compaction-policy": "max:1M:1h;avg:1d:0m",
    "ts-duplicate-policy": "LAST",
  });
});

test("options, parameters and users keep their meaning", async () => {
  const said = await convert(String.raw`# A comment's quote
    port 7000
    PORT 7001
    bind -::1 10.0.0.5
    dir /var/lib/redis
    requirepass "se cret\x21"
    loglevel notice
    maxmemory 2gb
    maxclients 500
    hash-max-ziplist-entries 64
    notify-keyspace-events "KEA"
    client-output-buffer-limit pubsub 1mb 1mb 5
    client-output-buffer-limit normal 2mb 0 0
    user app on ">two words" ~app:* (+get ~other:*)`);
  const config = loaded();
  expect(config).toMatchObject({
    redisPort: 7001,
    host: "10.0.0.5",
    dataDir: "/var/lib/redis/basalt",
    requirepass: "se cret!",
    logLevel: "info",
    memory: 2 ** 31,
    maxClients: 500,
  });
  expect(Object.fromEntries(config.redisParameters!)).toEqual({
    "hash-max-listpack-entries": "64",
    "notify-keyspace-events": "KEA",
    "client-output-buffer-limit": expect.stringMatching(/normal 2097152 0 0 .*pubsub 1048576 1048576 5/),
  });
  expect(config.redisUsers!.get("app")).toBe(`on #${passwordHash("two words")} ~app:* (+get ~other:*)`);
  expect(said).toMatch(/^0 These work differently:.*one address, 10.0.0.5/s);
  expect(statSync(output).mode & 0o777).toBe(0o600);
});

test.each([
  ["appendfsync no", "syncs every write"],
  ["save 60 1", "durable without dump files"],
  ["maxmemory-foo 5", "control eviction"],
  ["databases 64", "16 databases"],
  ["daemonize yes", "foreground"],
  ["masterauth secret", "Raft replicates"],
  ["rename-command FLUSHALL secret", "stays available"],
  ["slowlog-max-len secret", "Argument couldn't be parsed"],
  ["port 70000", "redis-port takes a number"],
  ['requirepass "secret\\xff"', "not UTF-8"],
  ["no-such-thing 1", "does not know"],
])("%s is listed with its reason, and without its value", async (line, reason) => {
  const said = await convert(`bind 127.0.0.1\n${line}\n`);
  expect(said).toMatch(
    new RegExp(`no counterpart:\\s+${line.split(" ")[0]} \\(redis.conf:2\\)\n.*${reason}`),
  );
  expect(said + readFileSync(output, "utf8")).not.toContain("secret");
  expect(loaded()).toMatchObject({ fsync: "always", redisPort: 6379 });
});

test("a setting that says what Basalt does anyway is not listed", async () => {
  expect(
    await convert('bind 127.0.0.1\ndatabases 16\nappendonly yes\nappendfsync always\nsave ""\nmaxmemory 0'),
  ).not.toContain("redis.conf:");
});

test.each([
  ["", { "redis-tls-ca": true, "redis-tls-clients": false }],
  ["tls-auth-clients optional", { "redis-tls-ca": true, "redis-tls-clients": true }],
  ["tls-auth-clients no", { "redis-tls-ca": false, "redis-tls-clients": false }],
])("clients need certificates as they did: %s", async (line, expected) => {
  await convert(`port 0\ntls-port 6380\ntls-cert-file c\ntls-key-file k\ntls-ca-cert-file a\n${line}`);
  const text = readFileSync(output, "utf8");
  expect(text).toContain('redis-port = "off"');
  for (const [name, isThere] of Object.entries(expected)) expect(text.includes(`${name} =`)).toBe(isThere);
});

test("included files count in their order, however an editor has saved them", async () => {
  mkdirSync(join(directory.path, "parts"));
  writeFileSync(join(directory.path, "parts/1.conf"), "port 1\r\ntimeout 9\r\n");
  writeFileSync(join(directory.path, "parts/2.conf"), Buffer.from("\ufeffport 2\r\n", "utf16le"));
  await convert("\ufeffport 3\ninclude parts/*.conf");
  expect(loaded().redisPort).toBe(2);
  expect(loaded().redisParameters!.get("timeout")).toBe("9");
});

test.each([
  ['requirepass "secret', "redis.conf:1 has unbalanced quotes."],
  ['port = "1"', "redis.conf:1 is no setting of Redis"],
  ["include redis.conf", "redis.conf includes itself."],
  ["include absent.conf", "absent.conf cannot be read"],
])("nothing is written for %s", async (text, problem) => {
  expect(await convert(text)).toContain(`1 ${problem}`);
  expect(existsSync(output)).toBe(false);
});

test("an existing file is kept", async () => {
  writeFileSync(output, "mine");
  expect(await convert("port 1")).toMatch(/^1 basalt.toml exists already/);
  expect(readFileSync(output, "utf8")).toBe("mine");
});

test.each([
  ["--loglevel", "did you mean --log-level?"],
  ["--tls-cert-file", "did you mean --redis-tls-cert?"],
  ["--appendonly", "syncs every write"],
  ["--replicaof", "--join"],
])("the flag %s of redis-server gets an answer", (flag, answer) => {
  expect(() => configOf([flag, "x"])).toThrow(answer);
});
