// Small requests that would cost much memory or time, and work that must go on beside a stream of transactions.
import { entryRow, itemRow } from "../../../../src/protocols/dynamodb/store/index";
import type { Item } from "../../../../src/protocols/dynamodb/store/index";
import { cursorPrefix } from "../../../../src/protocols/dynamodb/store/operations/backfill";
import { KeyLock, PLAIN_PHYSICAL } from "../../../../src/database/kv/index";
import { ownerOfRow } from "../../../../src/database/routing/index";
import { Space, u32String } from "../../../../src/storage/engine/index";
import { TICK_MS } from "../../raft/host/host-cluster";
import {
  GROUPS,
  N,
  S,
  TableCluster,
  attributeDefinitions,
  indexRequest,
  tableRequest,
} from "./table-cluster";

const TableName = "things";
const ADD_INDEX = {
  TableName,
  AttributeDefinitions: attributeDefinitions("x:N"),
  GlobalSecondaryIndexUpdates: [{ Create: indexRequest("byX", ["x:N", "KEYS_ONLY"]) }],
};

function newCluster(key = "pk:S"): TableCluster {
  const cluster = new TableCluster();
  cluster.ok("CreateTable", tableRequest(TableName, key));
  return cluster;
}

const times = <Each>(count: number, make: (at: number) => Each): Each[] =>
  Array.from({ length: count }, (_, at) => make(at));

describe("items whose JSON is far longer than their size", () => {
  const cluster = newCluster("pk:S sk:N");
  const keyOf = (at: number) => ({ pk: S("p"), sk: N(at) });
  // 400 KB by DynamoDB's rules, and 2.4 MB as JSON.
  const Keys = times(16, keyOf);
  cluster.putAll(
    TableName,
    Keys.map((key) => ({ ...key, v: S("\x01".repeat(400_000)) })),
  );

  test("an item of many numbers with 126 digits is refused", () => {
    const v = { L: times(40_000, () => N("1e125")) };
    expect(cluster.call("PutItem", { TableName, Item: { ...keyOf(99), v } }).error).toMatch(
      /Item size has exceeded/,
    );
    const update = { UpdateExpression: "SET v = :v", ExpressionAttributeValues: { ":v": v } };
    expect(cluster.call("UpdateItem", { TableName, Key: keyOf(99), ...update }).error).toMatch(
      /Item size to update has exceeded/,
    );
  });

  test("a batch returns a part of them", () => {
    const reply = cluster.ok("BatchGetItem", {
      RequestItems: { [TableName]: { Keys, ProjectionExpression: "sk" } },
    });
    expect(reply["UnprocessedKeys"]).toMatchObject({ [TableName]: { Keys: Keys.slice(13) } });
  });

  test("the leader refuses a transaction that would return too much", () => {
    const encoded = GROUPS.map((node) =>
      jest.spyOn(cluster.stores.get(node)!.scope.operations.readItems.codec, "encodeOutput"),
    );
    const gets = Keys.map((Key) => ({ Get: { TableName, Key } }));
    for (const node of GROUPS)
      expect(cluster.call("TransactGetItems", { TransactItems: gets }, node).error).toMatch(
        /larger than 4 MB/,
      );
    expect(encoded.flatMap(({ mock }) => mock.calls.map(([output]) => typeof output))).toEqual([
      "string",
      "string",
    ]);
    const failing = {
      TableName,
      ConditionExpression: "attribute_not_exists(pk)",
      ReturnValuesOnConditionCheckFailure: "ALL_OLD",
    };
    const checks = Keys.map((Key) => ({ ConditionCheck: { ...failing, Key } }));
    expect(cluster.call("TransactWriteItems", { TransactItems: checks }).error).toMatch(
      /ConditionalCheckFailed, ValidationError/,
    );
  });
});

describe("expressions", () => {
  const cluster = newCluster();
  const Key = { pk: S("k") };

  test("every use of a placeholder counts, in one request and in a transaction", () => {
    const using = (uses: number) => ({
      TableName,
      Key,
      ConditionExpression: `NOT a IN (${times(uses, () => ":v").join()})`,
      ExpressionAttributeValues: { ":v": S("v".repeat(100_000)) },
    });
    cluster.ok("DeleteItem", using(50));
    expect(cluster.call("DeleteItem", using(100)).error).toMatch(/^ValidationException.*placeholders/);
    const TransactItems = times(10, (at) => ({ Delete: { ...using(50), Key: { pk: S(`k${at}`) } } }));
    expect(cluster.call("TransactWriteItems", { TransactItems }).error).toMatch(
      /^ValidationException.*larger than 4 MB/,
    );
  });

  test("the legacy parameters have the limits of expressions", () => {
    const exists = { ComparisonOperator: "NOT_NULL" };
    const requests = [
      { ScanFilter: { a: { ComparisonOperator: "IN", AttributeValueList: times(101, N) } } },
      { ScanFilter: Object.fromEntries(times(301, (at) => [`a${at}`, exists])) },
      { AttributesToGet: times(2049, (at) => `a${at}`) },
    ];
    for (const request of requests)
      expect(cluster.call("Scan", { TableName, ...request }).error).toMatch(/^ValidationException/);
  });

  test("an update stops at the first value that makes its item too large", () => {
    cluster.ok("PutItem", { TableName, Item: { ...Key, l: S("v".repeat(300_000)) } });
    const { error } = cluster.call("UpdateItem", {
      TableName,
      Key,
      UpdateExpression: "SET a = l, b = l, c = nothing",
    });
    expect(error).toMatch(/Item size to update has exceeded/);
  });

  test("a heavy filter lets other clients run", () => {
    const name = "filtered";
    cluster.ok("CreateTable", tableRequest(name, "pk:S sk:N"));
    cluster.putAll(
      name,
      times(25, (at) => ({ ...Key, sk: N(at), a: S("a") })),
    );
    const query = {
      TableName: name,
      KeyConditionExpression: "pk = :p",
      FilterExpression: "a < :v",
      Select: "COUNT",
    };
    const call = cluster.begin("Query", {
      ...query,
      ExpressionAttributeValues: { ":p": Key.pk, ":v": S("v".repeat(1e6)) },
    });
    for (let turn = 0; turn < 5; turn++) cluster.redis.settle();
    expect(call.reply).toBeUndefined();
    expect(cluster.finish(call)).toEqual({ Count: 25, ScannedCount: 25 });
  });

  test("comparisons of large attributes have a limit, and a filter pauses between such items", () => {
    const name = "compared";
    cluster.ok("CreateTable", tableRequest(name, "pk:S sk:N"));
    const set = { SS: times(20_000, String) };
    cluster.putAll(
      name,
      times(4, (at) => ({ ...Key, sk: N(at), a: set, b: set })),
    );
    const equal = (count: number): string => times(count, () => "a = b").join(" AND ");
    const scan = (count: number) => ({ TableName: name, FilterExpression: equal(count), Select: "COUNT" });
    const call = cluster.begin("Query", {
      ...scan(3),
      KeyConditionExpression: "pk = :p",
      ExpressionAttributeValues: { ":p": Key.pk },
    });
    cluster.redis.settle();
    expect(call.reply).toBeUndefined();
    expect(cluster.finish(call)).toEqual({ Count: 4, ScannedCount: 4 });
    expect(cluster.call("Scan", scan(150)).error).toMatch(/^ValidationException.*compares too much/);
    const removal = (at: number, count: number) => ({
      TableName: name,
      Key: { ...Key, sk: N(at) },
      ConditionExpression: equal(count),
    });
    expect(cluster.call("DeleteItem", removal(0, 150)).error).toMatch(
      /^ValidationException.*compares too much/,
    );
    const TransactItems = times(2, (at) => ({ Delete: removal(at, 15) }));
    expect(cluster.call("TransactWriteItems", { TransactItems }).error).toMatch(/\[None, ValidationError\]/);
    cluster.ok("DeleteItem", removal(0, 15));
  });

  test("half a surrogate pair is no key, because it has no UTF-8 of its own", () => {
    expect(cluster.call("PutItem", { TableName, Item: { pk: S("\ud800") } }).error).toMatch(
      /not valid Unicode/,
    );
    cluster.ok("PutItem", { TableName, Item: { pk: S("\ufffd😀"), v: S("\ud800") } });
  });
});

describe("beside transactions that always overlap", () => {
  /** Locks rows of group 2 in turns, as prepared transactions do: the next one begins before the last one ends. */
  function overlap(cluster: TableCluster, rows: readonly string[], until: () => boolean): void {
    const { locks } = cluster.evaluator(2);
    let last: KeyLock | undefined;
    for (let number = 0; number < 100 && !until(); number++) {
      const keys = [{ database: PLAIN_PHYSICAL, userKey: rows[number % rows.length]!, isWritten: true }];
      const attempt = {
        started: { ms: 1, counter: 0 },
        age: { ms: 1, counter: 0 },
        node: 9,
        process: 9,
        number,
      };
      const lock = locks.areWanted(keys)
        ? undefined
        : new KeyLock({ attempt, keys, locksAll: false, expiresMs: 0 });
      if (lock !== undefined) locks.add(lock);
      if (last !== undefined) locks.end(last);
      last = lock;
      cluster.redis.pass(TICK_MS);
    }
    expect(until()).toBe(true);
    if (last !== undefined) locks.end(last);
  }

  function filled(): { cluster: TableCluster; items: Item[]; local: Item[] } {
    const cluster = newCluster();
    const items = times(30, (at) => ({ pk: S(`key${at}`), x: N(at) }));
    cluster.putAll(TableName, items);
    const [table, { placement }] = [cluster.definition(TableName)!, cluster.redis.node(1).server];
    return {
      cluster,
      items,
      local: items.filter((item) => ownerOfRow(itemRow(table, item), placement) === 2),
    };
  }

  test("a scan waits for those that were prepared before it, and not for later ones", () => {
    const { cluster, items, local } = filled();
    const table = cluster.definition(TableName)!;
    let scan: ReturnType<TableCluster["begin"]> | undefined;
    let looks = 0;
    overlap(
      cluster,
      local.map((item) => itemRow(table, item)),
      () => {
        if (++looks === 2) {
          scan = cluster.begin("Scan", { TableName });
          cluster.redis.pass(4 * TICK_MS);
          expect(scan.reply).toBeUndefined();
        }
        return scan?.reply !== undefined;
      },
    );
    expect(scan!.reply!.Items).toHaveLength(items.length);
  });

  test("items expire beside locked ones, and a locked item stays", () => {
    const { cluster, items, local } = filled();
    const until = N(Math.floor(cluster.redis.node(1).host.clock.wallMs() / 1000) + 2);
    cluster.putAll(
      TableName,
      items.map((item) => ({ ...item, until })),
    );
    const table = cluster.definition(TableName)!;
    const rows = local.map((item) => itemRow(table, item));
    const left = () =>
      rows.filter((row) => cluster.redis.node(2).host.storage.get(2, row, "anywhere") !== null);
    cluster.ok("UpdateTimeToLive", {
      TableName,
      TimeToLiveSpecification: { Enabled: true, AttributeName: "until" },
    });
    cluster.redis.pass(4 * TICK_MS);
    overlap(cluster, rows, () => left().length < rows.length);
    expect(left()).toHaveLength(1);
    cluster.redis.pass(3000);
    expect(left()).toEqual([]);
  });

  test.each(["items", "entries"])("a backfill gets past locked %s", (locked) => {
    const { cluster, items, local } = filled();
    cluster.ok("UpdateTable", ADD_INDEX);
    const table = cluster.definition(TableName)!;
    const rows = local.map((item) =>
      locked === "items" ? itemRow(table, item) : entryRow(table, table.indexes[0]!, item)!,
    );
    const cursor = cursorPrefix(2) + u32String(table.indexes[0]!.id);
    overlap(cluster, rows, () => cluster.redis.node(2).host.storage.get(2, cursor, "anywhere") === "\x01");
    cluster.redis.pass(2000);
    expect(cluster.all("Scan", { TableName, IndexName: "byX" })).toHaveLength(items.length);
  });
});

test("a leader with an old catalog delays its backfill", () => {
  const cluster = newCluster();
  const Item = { ...cluster.keyIn(2, TableName), x: N(1) };
  cluster.ok("PutItem", { TableName, Item });
  cluster.ok("UpdateTable", ADD_INDEX);
  const { placement } = cluster.redis.node(2).server;
  const old = jest.spyOn(placement, "siteOf").mockReturnValue(placement.all[0]!);
  cluster.redis.pass(1500);
  expect(cluster.rowsIn(Space.globalIndex)).toEqual([]);
  old.mockRestore();
  cluster.redis.pass(2000);
  expect(cluster.all("Scan", { TableName, IndexName: "byX" })).toEqual([Item]);
});

// Each page of 200 items that stay costs two seconds. The item has no hint, so only a search finds it.
test("a table gets a time to live while the search in a large table is under way", () => {
  const cluster = new TableCluster({ rowsPerSecond: 1000 });
  const enable = (name: string) =>
    cluster.ok("UpdateTimeToLive", {
      TableName: name,
      TimeToLiveSpecification: { Enabled: true, AttributeName: "until" },
    });
  for (const name of ["large", "small"]) cluster.ok("CreateTable", tableRequest(name));
  cluster.putAll(
    "large",
    Array.from({ length: 3600 }, (_, at) => ({ pk: S(`key${at}`) })),
  );
  enable("large");
  cluster.redis.pass(1000);
  const Key = cluster.keyIn(2, "small");
  const until = N(Math.floor(cluster.redis.node(1).host.clock.wallMs() / 1000) - 1);
  cluster.ok("PutItem", { TableName: "small", Item: { ...Key, until } });
  enable("small");
  cluster.redis.pass(5000);
  expect(cluster.ok("GetItem", { TableName: "small", Key })).toEqual({});
});
