// Items are found by their expiry and counted by storage's tallies, once every node knows how.
import { Space } from "../../../../src/storage/engine/index";
import { GROUPS, N, S, TableCluster, tableRequest } from "./table-cluster";

const TableName = "things";
const ITEMS = 900;

function newTable(rowsPerSecond: number) {
  const cluster = new TableCluster({ rowsPerSecond });
  cluster.ok("CreateTable", tableRequest(TableName));
  const put = (name: string, count: number, seconds: number): void => {
    const until = N(cluster.redis.node(1).host.clock.wallMs() / 1000 + seconds);
    cluster.putAll(
      TableName,
      Array.from({ length: count }, (_, at) => ({ pk: S(`${name}${at}`), until })),
    );
  };
  const { storage } = cluster.redis.node(1).host;
  return {
    cluster,
    put,
    enable: (Enabled = true, AttributeName = "until") =>
      cluster.ok("UpdateTimeToLive", { TableName, TimeToLiveSpecification: { Enabled, AttributeName } }),
    count: () => (cluster.ok("DescribeTable", { TableName })["Table"] as { ItemCount: number }).ItemCount,
    indexed: () =>
      GROUPS.flatMap((group) => storage.readTallies(group, Space.item)).reduce(
        (sum, { expiring }) => sum + expiring,
        0,
      ),
  };
}

test("items go within a second of their time, however slow the search of the table is", () => {
  const { cluster, put, enable, count } = newTable(0.1);
  enable();
  put("long", 100, 86_400);
  put("short", ITEMS, 3);
  put("short", 1, 86_400);
  cluster.redis.pass(2500);
  expect(count()).toBe(100 + ITEMS);
  cluster.redis.pass(1500);
  expect(count()).toBe(101);
  expect(cluster.ok("GetItem", { TableName, Key: { pk: S("short0") } }).Item).toHaveProperty("until");
});

test("older items enter the index, and stay alive when another attribute has the time", () => {
  const { cluster, put, enable, count, indexed } = newTable(1e6);
  put("old", 50, 3);
  expect(indexed()).toBe(0);
  enable();
  cluster.redis.pass(1500);
  expect(indexed()).toBe(50);
  enable(false);
  cluster.redis.pass(3000);
  expect(count()).toBe(50);
  enable(true, "other");
  cluster.redis.pass(1500);
  expect([count(), indexed()]).toEqual([50, 0]);
});

test("the bytes of a large index are counted in the background", () => {
  const cluster = new TableCluster();
  cluster.ok("CreateTable", tableRequest(TableName, "pk:S", { global: ["x:S", "KEYS_ONLY"] }));
  const keys = Array.from({ length: ITEMS }, (_, at) => S(String(10_000 + at)));
  cluster.putAll(
    TableName,
    keys.map((key) => ({ pk: key, x: key })),
  );
  const counted = (items: number) => ({
    Table: { GlobalSecondaryIndexes: [{ IndexSizeBytes: 13 * items }] },
  });
  expect(cluster.ok("DescribeTable", { TableName })).not.toMatchObject(counted(ITEMS));
  cluster.redis.pass(1500);
  expect(cluster.ok("DescribeTable", { TableName })).toMatchObject(counted(ITEMS));
});
