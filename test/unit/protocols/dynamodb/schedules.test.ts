// Schedules that break simpler versions of tables, and what clients hear when nodes fail.
import { TOKEN_LIFE_MS } from "../../../../src/protocols/dynamodb/store/operations/tokens";
import { SLOT_COUNT, SeededRandom } from "../../../../src/base/primitives/index";
import type { Operation, Outcome } from "../../../../src/database/dispatch/index";
import { FIRST_CATALOG, KeySet } from "../../../../src/database/routing/index";
import { Space } from "../../../../src/storage/engine/index";
import { ELECTION_MS, TICK_MS } from "../../raft/host/host-cluster";
import { setOwnership } from "../redis/redis-cluster";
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

function newCluster(options: ConstructorParameters<typeof TableCluster>[0] = {}): TableCluster {
  const cluster = new TableCluster(options);
  cluster.ok("CreateTable", tableRequest(TableName));
  return cluster;
}

function adding(Key: object, amount: number): object {
  return { TableName, Key, UpdateExpression: "ADD n :n", ExpressionAttributeValues: { ":n": N(amount) } };
}

function numberAt(cluster: TableCluster, Key: object, node = 1): string | undefined {
  return cluster.ok("GetItem", { TableName, Key }, node).Item?.["n"]?.N;
}

const ADD_INDEX = {
  TableName,
  AttributeDefinitions: attributeDefinitions("x:N"),
  GlobalSecondaryIndexUpdates: [{ Create: indexRequest("byX", ["x:N", "KEYS_ONLY"]) }],
};

test("unlocked rows: an UpdateItem at any moment of a transaction is not overwritten", () => {
  const cluster = newCluster();
  const [from, to] = [cluster.keyIn(2, TableName), cluster.keyIn(3, TableName)];
  const TransactItems = [{ Update: adding(from, -1) }, { Update: adding(to, 1) }];
  let overlaps = 0;
  for (let hops = 0; hops < 12; hops++) {
    const transfer = cluster.begin("TransactWriteItems", { TransactItems });
    for (let hop = 0; hop < hops; hop++) {
      cluster.redis.hop();
      cluster.redis.hosts.settle();
    }
    if (transfer.reply === undefined) overlaps++;
    cluster.ok("UpdateItem", adding(from, 100), 2);
    expect(cluster.finish(transfer)).toEqual({});
  }
  expect(overlaps).toBeGreaterThan(3);
  expect([numberAt(cluster, from), numberAt(cluster, to)]).toEqual([String(12 * 99), "12"]);
});

describe("trusted table cache", () => {
  const Item = { pk: S("a") };

  test("a node that remembers a deleted table writes into its successor", () => {
    const cluster = newCluster();
    cluster.ok("PutItem", { TableName, Item: { pk: S("old") } }, 2);
    cluster.ok("DeleteTable", { TableName });
    cluster.ok("CreateTable", tableRequest(TableName));
    cluster.ok("PutItem", { TableName, Item }, 2);
    expect(cluster.all("Scan", { TableName }, 3)).toEqual([Item]);
  });

  test.each([
    ["PutItem", { TableName, Item }],
    ["GetItem", { TableName, Key: Item }],
    ["Scan", { TableName }],
    ["BatchGetItem", { RequestItems: { [TableName]: { Keys: [Item] } } }],
    ["BatchWriteItem", { RequestItems: { [TableName]: [{ PutRequest: { Item } }] } }],
    [
      "TransactWriteItems",
      { TransactItems: ["a", "b", "c", "d"].map((pk) => ({ Put: { TableName, Item: { pk: S(pk) } } })) },
    ],
  ])("%s does not find a table that another node has deleted", (action, request) => {
    const cluster = newCluster();
    cluster.ok(action, request, 2);
    cluster.ok("DeleteTable", { TableName });
    expect(cluster.call(action, request, 2).error).toMatch(/^ResourceNotFoundException/);
  });

  test("a request that fits only the new table is not refused by the old one", () => {
    const cluster = newCluster();
    cluster.ok("PutItem", { TableName, Item }, 2);
    cluster.ok("DeleteTable", { TableName });
    cluster.ok("CreateTable", tableRequest(TableName, "id:N"));
    expect(cluster.call("PutItem", { TableName, Item: { id: N(1) } }, 2)).toEqual({});
  });

  test("a node that has not heard of an index maintains it, and is held to its types", () => {
    const cluster = newCluster();
    cluster.ok("PutItem", { TableName, Item }, 2);
    cluster.ok("UpdateTable", ADD_INDEX);
    cluster.redis.pass(3000);
    expect(cluster.call("PutItem", { TableName, Item: { ...Item, x: S("1") } }, 2).error).toMatch(
      /Type mismatch for Index Key x/,
    );
    cluster.ok("PutItem", { TableName, Item: { ...Item, x: N(1) } }, 2);
    expect(cluster.all("Scan", { TableName, IndexName: "byX" }, 2)).toEqual([{ ...Item, x: N(1) }]);
  });

  test("a request that names a table twice gets its refusal", () => {
    const Put = { TableName, Item };
    expect(newCluster().call("TransactWriteItems", { TransactItems: [{ Put }, { Put }] }).error).toMatch(
      /multiple operations on one item/,
    );
  });
});

test("a transaction that meets the deletion of its table leaves no row behind", () => {
  const cluster = newCluster();
  const TransactItems = GROUPS.map((group) => ({
    Put: { TableName, Item: cluster.keyIn(group, TableName) },
  }));
  const outcomes = new Set<string | undefined>();
  for (let lead = -12; lead <= 12; lead += 2) {
    cluster.ok("Scan", { TableName }, 2);
    const starts = [
      () => cluster.begin("DeleteTable", { TableName }, 3),
      () => cluster.begin("TransactWriteItems", { TransactItems }, 2),
    ];
    const first = starts[lead < 0 ? 0 : 1]!();
    for (let hop = 0; hop < Math.abs(lead); hop++) {
      cluster.redis.hop();
      cluster.redis.hosts.settle();
    }
    const second = starts[lead < 0 ? 1 : 0]!();
    for (const call of [first, second]) outcomes.add(cluster.finish(call).error?.split(":")[0]);
    cluster.ok("CreateTable", tableRequest(TableName));
    expect(cluster.all("Scan", { TableName })).toEqual([]);
  }
  expect(outcomes).toEqual(new Set([undefined, "ResourceNotFoundException"]));
  cluster.redis.pass(2000);
  expect(cluster.rowsIn(Space.item)).toEqual([]);
});

test("of two nodes that create the same table, one succeeds, and concurrent changes both count", () => {
  const cluster = new TableCluster();
  const creations = [1, 2].map((node) => cluster.begin("CreateTable", tableRequest(TableName), node));
  expect(creations.map((call) => cluster.finish(call).error).sort()).toEqual([
    "ResourceInUseException: Table already exists: things",
    undefined,
  ]);
  const ResourceArn = `arn:aws:dynamodb:local:000000000000:table/${TableName}`;
  const taggings = GROUPS.map((node) =>
    cluster.begin("TagResource", { ResourceArn, Tags: [{ Key: `k${node}`, Value: "" }] }, node),
  );
  for (const call of taggings) expect(cluster.finish(call)).toEqual({});
  for (const group of GROUPS)
    expect(
      cluster
        .definition(TableName, group)!
        .tags.map(([key]) => key)
        .sort(),
    ).toEqual(["k1", "k2", "k3"]);
});

test("backfill in two evaluations: an index that is filled under writes and a change of leader agrees with its table", () => {
  const cluster = newCluster({ rowsPerSecond: 500 });
  const random = new SeededRandom(7);
  const keyOf = (number: number) => ({ pk: S(`key${number}`) });
  const ITEMS = 1500;
  // Every tenth item has a value of the wrong type, and so no entry.
  cluster.putAll(
    TableName,
    Array.from({ length: ITEMS }, (_, at) => ({ ...keyOf(at), x: at % 10 === 0 ? S("text") : N(at) })),
  );
  cluster.ok("UpdateTable", ADD_INDEX);
  expect(cluster.call("Scan", { TableName, IndexName: "byX" }).error).toMatch(/Cannot read from backfilling/);
  const write = (): object => ({
    TableName,
    Key: keyOf(random.below(ITEMS)),
    UpdateExpression: "SET x = :x",
    ExpressionAttributeValues: { ":x": N(random.below(50)) },
  });
  let rounds = 0;
  for (; cluster.definition(TableName)!.indexes[0]!.isBackfilling; rounds++) {
    expect(rounds).toBeLessThan(500);
    const calls = GROUPS.flatMap((node) => [
      cluster.begin("UpdateItem", write(), node),
      cluster.begin("DeleteItem", { TableName, Key: keyOf(random.below(ITEMS)) }, node),
      cluster.begin(
        "TransactWriteItems",
        { TransactItems: [{ Update: write() }, { Update: { ...write(), Key: keyOf(ITEMS + node) } }] },
        node,
      ),
    ]);
    if (rounds === 3) cluster.redis.node(2).host.groups[1]!.transferLeadership(3);
    cluster.redis.pass(TICK_MS);
    for (const call of calls) expect(cluster.finish(call)).toEqual({});
  }
  expect(rounds).toBeGreaterThan(4);
  expect(cluster.evaluator(3, 2).available).toBe(true);
  const sorted = (items: readonly object[]): string[] => items.map((item) => JSON.stringify(item)).sort();
  const indexed = cluster.all("Scan", { TableName }).filter((item) => item["x"]!.N !== undefined);
  expect(sorted(cluster.all("Scan", { TableName, IndexName: "byX" }))).toEqual(sorted(indexed));
  expect(cluster.rowsIn(Space.globalIndex)).toHaveLength(indexed.length);

  cluster.ok("UpdateTable", { TableName, GlobalSecondaryIndexUpdates: [{ Delete: { IndexName: "byX" } }] });
  cluster.redis.pass(2000);
  expect([...cluster.rowsIn(Space.globalIndex), ...cluster.rowsIn(Space.groupRow)]).toEqual([]);
  expect(cluster.rowsIn(Space.item).length).toBeGreaterThan(indexed.length);
});

test("the rows of a deleted table go, and those of its neighbours stay", () => {
  const cluster = new TableCluster();
  const items = Array.from({ length: 20 }, (_, at) => ({ pk: S(`p${at}`), sk: N(at), x: N(at) }));
  for (const name of ["before", TableName, "after"]) {
    cluster.ok("CreateTable", tableRequest(name, "pk:S sk:N", { local: ["pk:S x:N"], global: ["x:N"] }));
    cluster.putAll(name, items);
  }
  cluster.ok("DeleteTable", { TableName });
  expect(cluster.redis.connect(1).call("FLUSHALL")).toBe("OK");
  cluster.redis.pass(3000);
  expect([cluster.rowsIn(Space.item).length, cluster.rowsIn(Space.globalIndex).length]).toEqual([80, 40]);
  for (const name of ["before", "after"])
    expect(cluster.all("Scan", { TableName: name, IndexName: "global" })).toHaveLength(20);
});

describe("tokens", () => {
  const request = (cluster: TableCluster, amount = 1): object => ({
    TransactItems: [2, 3].map((group) => ({ Update: adding(cluster.keyIn(group, TableName), amount) })),
    ClientRequestToken: "token",
  });

  test("token written separately: whenever the first try is abandoned, a repetition through another node adds once", () => {
    const cluster = newCluster();
    const transaction = request(cluster);
    const key = cluster.keyIn(2, TableName);
    const firstTries = new Set<boolean>();
    for (let hops = 0; hops < 12; hops++) {
      const each = { ...transaction, ClientRequestToken: `token${hops}`, ReturnConsumedCapacity: "TOTAL" };
      const call = cluster.begin("TransactWriteItems", each);
      for (let hop = 0; hop < hops; hop++) {
        cluster.redis.hop();
        cluster.redis.hosts.settle();
      }
      call.abandon();
      const repeated = cluster.ok("TransactWriteItems", each, 2);
      firstTries.add(JSON.stringify(repeated).includes("ReadCapacityUnits"));
      expect(numberAt(cluster, key)).toBe(String(hops + 1));
    }
    expect(firstTries).toEqual(new Set([false, true]));
  });

  test("a token refuses another request for ten minutes, and is then deleted", () => {
    const cluster = newCluster();
    cluster.ok("TransactWriteItems", request(cluster));
    expect(cluster.call("TransactWriteItems", request(cluster, 2), 2).error).toMatch(
      /^IdempotentParameterMismatchException/,
    );
    expect(cluster.rowsIn(Space.item)).toHaveLength(3);
    cluster.jump(TOKEN_LIFE_MS);
    // A change of a table starts all jobs.
    cluster.ok("UpdateTable", { TableName, DeletionProtectionEnabled: true });
    cluster.redis.pass(1000);
    expect(cluster.rowsIn(Space.item)).toHaveLength(2);
    cluster.ok("TransactWriteItems", request(cluster, 2));
    expect(numberAt(cluster, cluster.keyIn(3, TableName))).toBe("3");
  });

  test("a cancelled transaction does not use up its token", () => {
    const cluster = newCluster();
    const Key = cluster.keyIn(1, TableName);
    const checking = {
      TransactItems: [{ Update: { ...adding(Key, 1), ConditionExpression: "attribute_exists(pk)" } }],
      ClientRequestToken: "t",
    };
    expect(cluster.call("TransactWriteItems", checking).error).toMatch(/\[ConditionalCheckFailed\]/);
    cluster.ok("PutItem", { TableName, Item: Key });
    cluster.ok("TransactWriteItems", checking);
    expect(numberAt(cluster, Key)).toBe("1");
  });
});

test("JavaScript's types: 38-digit keys stay apart, and strings sort by their UTF-8", () => {
  const cluster = new TableCluster();
  const big = "9".repeat(37);
  const orders = {
    N: [`-${big}2`, `-${big}1`, "-0.5", "0", `${big}1`, `${big}2`],
    S: ["a", "a\0", "a\0b", "a\x01", "\uffff", "😀"],
  };
  for (const [type, order] of Object.entries(orders)) {
    const name = `sorted${type}`;
    cluster.ok("CreateTable", tableRequest(name, `pk:S sk:${type}`));
    const items = order.map((each) => ({ pk: S("p"), sk: { [type]: each } }));
    cluster.putAll(name, items.toReversed());
    const query = {
      TableName: name,
      KeyConditionExpression: "pk = :p",
      ExpressionAttributeValues: { ":p": S("p") },
      Limit: 2,
    };
    expect(cluster.all("Query", query)).toEqual(items);
  }
});

test("a node with an old catalog does not answer a scan without the shard that it lacks", () => {
  const cluster = newCluster();
  cluster.putAll(
    TableName,
    GROUPS.map((group) => cluster.keyIn(group, TableName)),
  );
  const current = cluster.catalogs.get(2)!;
  cluster.catalogs.set(2, { ...current, version: current.version - 1, routes: current.routes.slice(0, 2) });
  const scan = cluster.begin("Scan", { TableName }, 2);
  cluster.redis.pass(500);
  expect(scan.reply).toBeUndefined();
  cluster.catalogs.set(2, current);
  expect(cluster.finish(scan).Items).toHaveLength(3);
});

describe("without a majority", () => {
  /** Node 1 leads group 1, and has not noticed yet that it is alone. */
  function isolated(): { cluster: TableCluster; Key: object } {
    const cluster = newCluster();
    const Key = cluster.keyIn(1, TableName);
    cluster.ok("UpdateItem", adding(Key, 1));
    cluster.redis.hosts.isolate(1);
    return { cluster, Key };
  }

  test("a write that may have happened gets an error after which no SDK repeats it", () => {
    const { cluster, Key } = isolated();
    expect(cluster.call("UpdateItem", adding(Key, 1))).toMatchObject({
      status: 400,
      error: expect.stringMatching(/^OutcomeUnknownException/) as string,
    });
  });

  test("a request that has not run gets status 503", () => {
    const { cluster, Key } = isolated();
    cluster.redis.pass(3 * ELECTION_MS);
    expect(cluster.call("UpdateItem", adding(Key, 1))).toMatchObject({
      status: 503,
      error: expect.stringMatching(/^ServiceUnavailable/) as string,
    });
  });
});

test("while a leader's disk is short, a batch returns that shard's items as unprocessed, and deletions go on", () => {
  const cluster = newCluster();
  const puts = GROUPS.map((group) => ({ PutRequest: { Item: cluster.keyIn(group, TableName) } }));
  cluster.redis.node(2).disk.isShort = true;
  expect(cluster.ok("BatchWriteItem", { RequestItems: { [TableName]: puts } })).toEqual({
    UnprocessedItems: { [TableName]: [puts[1]] },
  });
  expect(cluster.call("BatchWriteItem", { RequestItems: { [TableName]: [puts[1]] } }).error).toMatch(
    /^LimitExceededException.*disk/,
  );
  cluster.ok("DeleteItem", { TableName, Key: puts[1]!.PutRequest.Item });
  cluster.ok("DeleteTable", { TableName }, 2);
});

test("a transaction over several shards deletes a user's access keys, and no others", () => {
  const cluster = new TableCluster();
  const client = cluster.redis.connect(2);
  const { operations } = cluster.stores.get(1)!.scope;
  const run = <In, Out>(operation: Operation<In, Out>, input: In): Outcome<Out> | undefined => {
    let ended: Outcome<Out> | undefined;
    const options = { consistency: "strong", deadlineMs: Infinity } as const;
    cluster.runners.get(1)!.run(operation, input, options, (outcome) => {
      ended = outcome;
    });
    cluster.redis.pass(10 * TICK_MS);
    return ended;
  };
  for (const user of ["ada", "bob"]) {
    client.call("ACL", "SETUSER", user);
    run(operations.addAccessKey, { id: user, secret: "s", user, createdMs: 0 });
  }
  for (const words of [["MULTI"], ["FLUSHALL"], ["ACL", "DELUSER", "ada"], ["ACL", "SETUSER", "eve"]])
    client.call(...words);
  expect(client.call("EXEC")).toEqual(["OK", 1, "OK"]);
  expect(run(operations.listAccessKeys, "")).toMatchObject({ value: { keys: [{ user: "bob" }] } });
});

describe("during a move", () => {
  const TableName = "moving";
  const SLOT = KeySet.ofSlots(1, 2);
  const OWNED = KeySet.ofSlotsWhere((slot) => slot % 3 === 1);

  /** Gives every node a catalog that describes group 2's slots. */
  function newCluster(): TableCluster {
    const cluster = new TableCluster();
    const routes = Array.from({ length: SLOT_COUNT }, (_, start) => ({
      ...FIRST_CATALOG.routes[0]!,
      start,
      end: start + 1,
      group: (start % 3) + 1,
    }));
    for (const node of cluster.catalogs.keys())
      cluster.catalogs.set(node, { ...FIRST_CATALOG, version: 2, routes });
    cluster.ok("CreateTable", tableRequest(TableName));
    cluster.ok("PutItem", { TableName, Item: cluster.keyIn(2, TableName) });
    return cluster;
  }

  test("a scan waits while a group has released slots that the catalog still gives it", () => {
    const cluster = newCluster();
    setOwnership(cluster.redis, 2, { owned: OWNED.without(SLOT) });
    const scan = cluster.begin("Scan", { TableName });
    cluster.redis.pass(20 * TICK_MS);
    expect(scan.reply).toBeUndefined();
    setOwnership(cluster.redis, 2, { owned: OWNED });
    expect(cluster.finish(scan).Items).toHaveLength(1);
  });

  test("a group that receives keys keeps a deleted table's rows until it has them all", () => {
    const cluster = newCluster();
    const move = { phase: "receiving", keys: KeySet.ofSlots(0, 1), attempt: 1, chunks: 0 } as const;
    setOwnership(cluster.redis, 2, { owned: OWNED, move });
    cluster.ok("DeleteTable", { TableName });
    cluster.redis.pass(1500);
    expect(cluster.rowsIn(Space.item)).toHaveLength(1);
    setOwnership(cluster.redis, 2, { owned: OWNED });
    cluster.redis.pass(1500);
    expect(cluster.rowsIn(Space.item)).toEqual([]);
  });
});
