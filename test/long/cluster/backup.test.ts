// `basalt backup` of a cluster under load, and `basalt restore` into clusters of other sizes.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CreateTableInput } from "@aws-sdk/client-dynamodb";
import { DynamoDBStreams } from "@aws-sdk/client-dynamodb-streams";
import { AdminClient } from "../../../src/tools/admin-client/index";
import { ACCESS_KEYS } from "../../../src/cli/apis/access-keys";
import { checkedManifest, chunksOf } from "../../../src/tools/folder-backup/backup-files";
import { restoreBackup } from "../../../src/tools/folder-backup/restore-backup";
import { RestoreClient } from "../../../src/tools/folder-backup/restore-client";
import type { NodeList } from "../../../src/cluster/control/balancer/balancer-administration";
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { dynamoDbAt } from "../../support/processes/dynamodb-client";
import { KvClient } from "../../support/processes/kv-client";
import { tableRequest } from "../../unit/protocols/dynamodb/table-cluster";
import { runnerOf } from "../../unit/cli/runner";

const runAccessKeys = runnerOf("access-keys", ACCESS_KEYS);

const flags = ["--dynamodb-port", "0", "--kv-port", "0"];
const TableName = "things";
const ITEMS = 40;
const ACCOUNTS = Array.from({ length: 50 }, (_, at) => `account:${at}`);
const FILLERS = 20_000;
/** One row that is larger than a gRPC message. */
const LARGE = "x".repeat(12 * 2 ** 20);
const LIBRARY = "#!lua name=mine\nredis.register_function('seven', function() return 7 end)";

const directory = temporaryDirectory("backups");
const folders = [0, 1, 2].map((at) => join(directory.path, `backup${at}`));
let made: { script: string; accessKey: string; firstVersion: bigint; lastTime: bigint };

afterAll(() => directory.remove());

function portOf(cluster: ProcessCluster, name: string): number {
  return cluster.processOf(cluster.running.at(-1)!).ports[name]!;
}

async function accessKeys(cluster: ProcessCluster, ...words: string[]): Promise<string> {
  let text = "";
  const print = (more: string): void => {
    text += more;
  };
  await runAccessKeys(words, {
    environment: { BASALT_ENDPOINT: `http://127.0.0.1:${portOf(cluster, "dynamodb")}` },
    print,
    complain: print,
  });
  return text;
}

async function fill(cluster: ProcessCluster): Promise<void> {
  const redis = await cluster.connect(1);
  await redis.send("MSET", ...ACCOUNTS.flatMap((key) => [key, "100"]));
  await Promise.all(
    Array.from({ length: FILLERS }, (_, at) => redis.send("SET", `filler:${at}`, "f".repeat(200))),
  );
  await redis.send("HSET", "large", "field", LARGE);
  await redis.send("ACL", "SETUSER", "ada", "on", ">secret", "~*", "+get");
  await redis.send("CONFIG", "SET", "slowlog-max-len", "77");
  await redis.send("FUNCTION", "LOAD", LIBRARY);
  const script = String(await redis.send("SCRIPT", "LOAD", "return 8"));
  // Afterwards, database 5 has another physical id than in a new cluster.
  await redis.send("SWAPDB", "5", "6");
  await redis.send("SELECT", "5");
  await redis.send("SET", "expiring", "1", "EX", "1000");
  await redis.send("XADD", "events", "1-1", "a", "b");
  await redis.send("XGROUP", "CREATE", "events", "workers", "0");
  await redis.send("XREADGROUP", "GROUP", "workers", "one", "STREAMS", "events", ">");
  await redis.close();

  const tables = dynamoDbAt(portOf(cluster, "dynamodb"));
  const StreamSpecification = { StreamEnabled: true, StreamViewType: "NEW_IMAGE" } as const;
  await tables.createTable({
    ...(tableRequest(TableName, "pk:S", { global: ["g:S"] }) as CreateTableInput),
    StreamSpecification,
  });
  for (let at = 0; at < ITEMS; at++)
    await tables.putItem({ TableName, Item: { pk: { S: `item${at}` }, g: { S: "g" } } });
  tables.destroy();

  const kv = new KvClient(portOf(cluster, "kv"));
  await kv.put("ordered", "first");
  const firstVersion = await kv.timestamp();
  await kv.put("ordered", "second");
  const accessKey = /ID=(\w+)/.exec(await accessKeys(cluster, "create", "ada"))![1]!;
  made = { script, accessKey, firstVersion, lastTime: await kv.timestamp() };
  kv.close();
}

/** Resolves with the number of transfers. Each counts itself, so a restored backup shows how many it has. */
async function transfer(cluster: ProcessCluster, node: number, goesOn: () => boolean): Promise<number> {
  const redis = await cluster.connect(node);
  let count = 0;
  for (; goesOn(); count++) {
    const [from, to] = [7 * count + node, 11 * count + 3].map((at) => ACCOUNTS[at % ACCOUNTS.length]!);
    const commands = [
      ["MULTI"],
      ["DECRBY", from!, "3"],
      ["INCRBY", to!, "3"],
      ["INCR", `transfers:${node}`],
      ["EXEC"],
    ];
    expect((await Promise.all(commands.map((command) => redis.send(...command)))).at(-1)).toHaveLength(3);
  }
  await redis.close();
  return count;
}

async function recordsOf(cluster: ProcessCluster, StreamArn: string): Promise<number> {
  const endpoint = `http://127.0.0.1:${portOf(cluster, "dynamodb")}`;
  const streams = new DynamoDBStreams({
    endpoint,
    region: "local",
    credentials: { accessKeyId: "dummy", secretAccessKey: "dummy" },
    defaultsMode: "standard",
  });
  let count = 0;
  for (const { ShardId } of (await streams.describeStream({ StreamArn })).StreamDescription!.Shards!) {
    const { ShardIterator } = await streams.getShardIterator({
      StreamArn,
      ShardId,
      ShardIteratorType: "TRIM_HORIZON",
    });
    count += (await streams.getRecords({ ShardIterator })).Records!.length;
  }
  streams.destroy();
  return count;
}

async function expectAllData(cluster: ProcessCluster): Promise<void> {
  const redis = await cluster.connect(cluster.running.at(-1)!);
  const balances = (await redis.send("MGET", ...ACCOUNTS)) as string[];
  expect(balances.reduce((sum, balance) => sum + Number(balance), 0)).toBe(100 * ACCOUNTS.length);
  expect(Number(await redis.send("GET", "transfers:1"))).toBeGreaterThan(0);
  expect(await redis.send("DBSIZE")).toBe(ACCOUNTS.length + FILLERS + 1 + 3);
  expect(await redis.send("HSTRLEN", "large", "field")).toBe(LARGE.length);
  expect(await redis.send("CONFIG", "GET", "slowlog-max-len")).toEqual(["slowlog-max-len", "77"]);
  for (const key of ACCOUNTS.slice(0, 10)) {
    expect([
      await redis.send("FCALL", "seven", "1", key),
      await redis.send("EVALSHA", made.script, "1", key),
    ]).toEqual([7, 8]);
  }
  await redis.send("SELECT", "5");
  expect(await redis.send("TTL", "expiring")).toBeGreaterThan(500);
  expect(await redis.send("XACK", "events", "workers", "1-1")).toBe(1);
  expect(await redis.send("AUTH", "ada", "secret")).toBe("OK");
  await redis.close();

  const tables = dynamoDbAt(portOf(cluster, "dynamodb"));
  for (const IndexName of [undefined, "global"])
    expect((await tables.scan({ TableName, IndexName })).Count).toBe(ITEMS);
  expect(await recordsOf(cluster, (await tables.describeTable({ TableName })).Table!.LatestStreamArn!)).toBe(
    ITEMS,
  );
  tables.destroy();
  expect(await accessKeys(cluster, "list")).toContain(made.accessKey);

  const kv = new KvClient(portOf(cluster, "kv"));
  expect([(await kv.get("ordered", made.firstVersion)).value, (await kv.get("ordered")).value]).toEqual([
    "first",
    "second",
  ]);
  expect(await kv.timestamp()).toBeGreaterThan(made.lastTime);
  kv.close();
}

test("backups are taken during transfers and while keys move, although no node holds every shard", async () => {
  await withCluster({ size: 4, shards: 4, flags: [...flags, "--replicas", "2"] }, async (cluster) => {
    await eventually(30_000, "the keys have not left shard 1", async () => {
      const { jobs } = JSON.parse(await cluster.administer("reshard", "status", "--json")) as {
        jobs: { state: string }[];
      };
      return jobs[0]?.state === "done" ? true : undefined;
    });
    await fill(cluster);
    let goesOn = true;
    const transfers = [1, 2, 3].map((node) => transfer(cluster, node, () => goesOn));
    const moving = cluster.administer("shards", "add", "--move");
    try {
      for (const folder of folders)
        expect(await cluster.administer("backup", folder)).toContain("Wrote the data");
      await moving;
    } finally {
      goesOn = false;
    }
    const { nodes } = JSON.parse(await cluster.administer("nodes", "list", "--json")) as NodeList;
    expect(Math.max(...nodes.map(({ replicas }) => replicas))).toBeLessThan(6);
    expect(Math.min(...(await Promise.all(transfers)))).toBeGreaterThan(0);
    expect(readFileSync(join(folders[2]!, "manifest.json"), "utf8")).toContain("shard-6.rows");
  });
}, 300_000);

test.each([
  [0, 1, 1],
  [1, 2, 5],
])(
  "backup %i is restored into %i nodes with %i shards",
  async (backup, size, shards) => {
    await withCluster({ size, shards, flags }, async (cluster) => {
      expect(await cluster.administer("restore", folders[backup]!)).toContain(`into ${shards} shard`);
      await expectAllData(cluster);
      expect(await cluster.raft("check")).not.toContain("differ");
    });
  },
  120_000,
);

test("an interrupted restore keeps the cluster closed, and the next one survives the loss of the leader", async () => {
  await withCluster({ shards: 2, flags }, async (cluster) => {
    const client = new AdminClient({ secret: "", tls: undefined });
    const restore = async (folder: string, sent: (bytes: number) => void): Promise<number> => {
      const manifest = await checkedManifest(folder, () => undefined);
      return restoreBackup({
        client: new RestoreClient(client, cluster.addressOf(await cluster.leader())),
        chunksOf: (file) => chunksOf(folder, file),
        manifest,
        sent,
      });
    };
    const interrupt = (bytes: number): void => {
      if (bytes > 14 * 2 ** 20) throw new Error("interrupted");
    };
    await expect(restore(folders[0]!, interrupt)).rejects.toThrow("interrupted");
    const redis = await cluster.connect(1);
    const refusal = redis.send("GET", "filler:1");
    await expect(cluster.administer("reshard", "split", "2")).rejects.toThrow(
      "while a backup is being restored",
    );
    await expect(cluster.administer("backup", join(directory.path, "none"))).rejects.toThrow(
      "is being restored",
    );
    expect(JSON.stringify(await refusal)).toMatch(/TRYAGAIN|CLUSTERDOWN/);
    await redis.close();

    const leader = await cluster.leader();
    let killed: Promise<void> | undefined;
    await restore(folders[2]!, (bytes) => {
      if (bytes > 2 ** 21) killed ??= cluster.kill(leader);
    });
    await killed;
    client.close();
    await cluster.serves();
    await expectAllData(cluster);
  });
}, 120_000);
