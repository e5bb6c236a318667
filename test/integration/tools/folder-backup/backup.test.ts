// `basalt restore` of the backup of the test vectors, intact and damaged. test/long/cluster/backup.test.ts has clusters under load.
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ACCESS_KEY_PREFIX, USERS_VERSION, USER_PREFIX } from "../../../../src/database/access/index";
import { AdminClient } from "../../../../src/tools/admin-client/index";
import { BACKUP, RESTORE } from "../../../../src/cli/backup/backup-commands";
import { encodeRestore } from "../../../../src/cluster/control/backups/restore-row";
import type { RestoreRow } from "../../../../src/cluster/control/backups/restore-row";
import { chunkOf } from "../../../../src/cluster/control/index";
import { chunkOfRows } from "../../../../src/cluster/control/moves/chunk";
import { SETTINGS_KEY, encodeSettings } from "../../../../src/database/facade/settings/stored-settings";
import { MetaField, Space, metaKey } from "../../../../src/storage/engine/index";
import { textOf, vectorsFolder } from "../../../unit/vectors";
import { basalt } from "../../../support/processes/archive-commands";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../support/processes/dynamodb-client";
import { freePorts } from "../../../support/processes/free-ports";
import { RedisClient } from "../../../support/processes/redis-client";
import { runnerOf } from "../../../unit/cli/runner";

const runBackup = runnerOf("backup", BACKUP);
const runRestore = runnerOf("restore", RESTORE);

type Files = Readonly<Record<string, string | undefined>>;

const VECTORS = JSON.parse(readFileSync(join(vectorsFolder(), "backup.json"), "utf8")) as {
  files: Record<string, string>;
  restore: { row: RestoreRow; hex: string };
};
const ROWS = VECTORS.files["shard-1.rows"]!;
const MANIFEST = VECTORS.files["manifest.json"]!;
const directory = temporaryDirectory("backup");
let server: BasaltProcess;
let redis: RedisClient;
let address: string;

beforeAll(async () => {
  const [port] = await freePorts(1);
  address = `127.0.0.1:${port}`;
  server = await BasaltProcess.start({
    directory: join(directory.path, "data"),
    flags: ["--shards", "1", "--grpc-port", String(port)],
  });
  redis = await RedisClient.connect(server.redisPort);
});

afterAll(async () => {
  await redis.close();
  await server.kill();
  directory.remove();
});

function folderWith(changes: Files): string {
  const folder = join(directory.path, `backup${readdirSync(directory.path).length}`);
  mkdirSync(folder);
  for (const [name, hex] of Object.entries({ ...VECTORS.files, ...changes })) {
    if (hex !== undefined) writeFileSync(join(folder, name), Buffer.from(hex, "hex"));
  }
  return folder;
}

async function run(command: typeof runBackup, ...words: string[]): Promise<string> {
  let text = "";
  const print = (more: string): void => {
    text += more;
  };
  return `${await command([...words, "--address", address], { environment: {}, print, complain: print })} ${text}`;
}

const inManifest = (old: string, text: string): Files => ({
  "manifest.json": Buffer.from(textOf(MANIFEST).replace(old, text)).toString("hex"),
});

test.each<[Files, string]>([
  [{ "manifest.json": undefined }, "no complete backup"],
  [{ "manifest.json": MANIFEST.slice(0, -20) }, "manifest.json is no JSON"],
  [inManifest('"level":4', '"level":3'), "manifest.json has changed"],
  [inManifest('"format":1', '"format":2'), "from a later release"],
  [{ "shared.rows": undefined }, "shared.rows is missing"],
  [{ "shard-1.rows": ROWS.slice(0, -2) }, "shard-1.rows has 44 bytes instead of 45"],
  [{ "shard-1.rows": `${ROWS.slice(0, -2)}00` }, "shard-1.rows has changed"],
])("a damaged backup is refused, and the cluster goes on: %#", async (changes, problem) => {
  expect(await run(runRestore, folderWith(changes))).toMatch(
    new RegExp(`^1 .*${problem}.*Nothing was changed.$`),
  );
  expect(await redis.send("GET", "foo")).toBeNull();
});

test("chunks with other rows or a wrong checksum are refused", async () => {
  const client = new AdminClient({ secret: "", tls: undefined });
  const catalogRow = { ...chunkOf(["\0\x02\0\x07\x01x"]), isUploaded: false };
  const load = (chunk: typeof catalogRow): Promise<object> =>
    client.call(address, "loadRows", { shard: 1, chunk }, 5000);
  await expect(load(catalogRow)).rejects.toThrow("does not belong");
  await expect(load({ ...catalogRow, checksum: 1 })).rejects.toThrow("checksum is wrong");
  await expect(load({ ...catalogRow, count: 2 })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  client.close();
});

const setting = (name: string, value: string): string =>
  encodeSettings([{ name, value, version: "12345678" }]);
const TABLES = metaKey(MetaField.table);

test.each([
  ["shareRows", "settings of an unknown format", SETTINGS_KEY, "\x07"],
  ["shareRows", "settings that are cut short", SETTINGS_KEY, "\x01\x09ab"],
  ["shareRows", "an unknown setting", SETTINGS_KEY, setting("colour", "red")],
  ["shareRows", "a setting with a wrong value", SETTINGS_KEY, setting("timeout", "soon")],
  ["shareRows", "a user", `${USER_PREFIX}ada`, "\x09"],
  ["shareRows", "the version of the users", USERS_VERSION, ""],
  ["shareRows", "a library", `${metaKey(MetaField.library)}lib`, "\x01"],
  ["shareRows", "an access key without JSON", `${ACCESS_KEY_PREFIX}id`, "\x01{"],
  ["shareRows", "an access key without a user", `${ACCESS_KEY_PREFIX}id`, "\x01null"],
  ["finishRestore", "the head of the tables", `${TABLES}\0`, "\x01"],
  ["finishRestore", "a table without JSON", `${TABLES}\x01t`, "\x01{"],
  ["finishRestore", "a table without indexes", `${TABLES}\x01t`, '\x01{"name":"t","id":1}'],
  ["loadRows", "the header of a key", `${String.fromCharCode(Space.header)}\0\0\0\0\0\0k`, "\x01"],
] as const)("%s refuses a corrupt row: %s", async (call, _, key, value) => {
  const client = new AdminClient({ secret: "", tls: undefined });
  const chunk = { ...chunkOfRows({ keys: [key], values: [value] }), isUploaded: false };
  const refusal = await client.call(address, call, { chunk }, 5000).catch((error: unknown) => error);
  client.close();
  expect(refusal).toMatchObject({ code: "INVALID_ARGUMENT" });
  expect(String(refusal)).toContain("corrupt row");
});

/** Rows that all shards share cannot be taken back. So only the same backup may follow. */
async function interruptAfterSharing(): Promise<void> {
  const client = new AdminClient({ secret: "", tls: undefined });
  const { id } = (JSON.parse(textOf(MANIFEST)) as { backup: { id: string } }).backup;
  const begin = (name: string) => client.call(address, "beginRestore", { id: name, level: 4 }, 5000);
  await begin("another");
  const { move, attempt } = await begin(id);
  await client.call(
    address,
    "shareRows",
    { move, attempt, chunk: { ...chunkOf([]), isUploaded: false } },
    5000,
  );
  await expect(begin("another")).rejects.toThrow("Run that one again");
  await begin(id);
  await expect(begin("another")).rejects.toThrow("Run that one again");
  client.close();
}

test("the backup of the vectors is restored into an empty cluster only, and a backup of that has the same rows", async () => {
  const folder = folderWith({});
  expect(await run(runRestore, folder, "--check")).toMatch(/^0 .* is complete and intact/);
  await redis.send("SET", "mine", "1");
  expect(await run(runRestore, folder)).toMatch(/^1 The cluster has keys.*Nothing was changed.$/);
  expect(await redis.send("GETDEL", "mine")).toBe("1");
  await interruptAfterSharing();
  expect(await run(runRestore, folder)).toMatch(
    /^0 Restored the data of 2026-01-01 00:00:00Z .* into 1 shard/,
  );
  await redis.send("SELECT", "3");
  expect(await redis.send("GET", "foo")).toBe("bar");

  expect(await run(runBackup, folder)).toMatch(/^1 .* is not empty/);
  const again = join(directory.path, "new volume");
  mkdirSync(join(again, "lost+found"), { recursive: true });
  expect(await run(runBackup, again)).toMatch(/^0 Wrote the data of/);
  for (const name of ["shard-1.rows", "shared.rows"])
    expect(readFileSync(join(again, name), "hex")).toBe(VECTORS.files[name]);
  expect(await run(runRestore, again, "--check")).toMatch(/^0 .* is complete and intact/);
});

test("on a node without a port for other nodes, the restored users, password and settings apply at once", async () => {
  const folder = join(directory.path, "with users");
  await redis.send("ACL", "SETUSER", "ada", "on", ">secret", "+@all");
  await redis.send("CONFIG", "SET", "slowlog-max-len", "77", "requirepass", "word");
  expect(await run(runBackup, folder)).toMatch(/^0 /);
  const lone = await BasaltProcess.start({
    directory: join(directory.path, "lone"),
    flags: ["--admin-port", "0"],
  });
  try {
    expect(await basalt("restore", folder, "--address", `127.0.0.1:${lone.ports["admin"]}`)).toMatch(/^0 /);
    const client = await RedisClient.connect(lone.redisPort);
    expect(await client.send("DBSIZE")).toMatchObject({ message: expect.stringMatching(/^NOAUTH/) });
    expect(await client.send("AUTH", "ada", "secret")).toBe("OK");
    expect(await client.send("CONFIG", "GET", "slowlog-max-len")).toEqual(["slowlog-max-len", "77"]);
    await client.close();
  } finally {
    await lone.kill();
  }
});

test("a restore brings back a table and its items", async () => {
  const folder = join(directory.path, "with a table");
  const start = (name: string) =>
    BasaltProcess.start({
      directory: join(directory.path, name),
      flags: ["--admin-port", "0", "--dynamodb-port", "0"],
    });
  const [source, target] = await Promise.all([start("source"), start("target")]);
  const [before, after] = [dynamoDbAt(source.ports["dynamodb"]!), dynamoDbAt(target.ports["dynamodb"]!)];
  const [TableName, Item] = ["people", { name: { S: "ada" }, born: { N: "1815" } }];
  try {
    await before.createTable({
      TableName,
      KeySchema: [{ AttributeName: "name", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "name", AttributeType: "S" }],
      BillingMode: "PAY_PER_REQUEST",
    });
    await before.putItem({ TableName, Item });
    expect(await basalt("backup", folder, "--address", `127.0.0.1:${source.ports["admin"]}`)).toMatch(/^0 /);
    expect(await basalt("restore", folder, "--address", `127.0.0.1:${target.ports["admin"]}`)).toMatch(/^0 /);
    expect((await after.scan({ TableName })).Items).toEqual([Item]);
  } finally {
    await Promise.all([source.kill(), target.kill()]);
  }
});

test("the row of a restore is as in its vector", () => {
  expect(encodeRestore(VECTORS.restore.row)).toBe(textOf(VECTORS.restore.hex));
});
