// Streams and the time to live, on three nodes in memory.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { labelOf } from "../../../../src/protocols/dynamodb/actions/streams/stream-names";
import type { Item } from "../../../../src/protocols/dynamodb/store/index";
import {
  decodeRecord,
  encodeRecord,
  recordRow,
} from "../../../../src/protocols/dynamodb/store/rows/stream-rows";
import type { StreamRecord } from "../../../../src/protocols/dynamodb/store/rows/stream-rows";
import { SeededRandom, bytesOf } from "../../../../src/base/primitives/index";
import { Space, stampedKey } from "../../../../src/storage/engine/index";
import { ELECTION_MS } from "../../raft/host/host-cluster";
import { GROUPS, N, S, TableCluster, tableRequest } from "./table-cluster";

interface ShownRecord {
  readonly eventName: string;
  readonly userIdentity?: object;
  readonly dynamodb: { Keys: Item; NewImage?: Item; OldImage?: Item; SequenceNumber: string };
}

interface Shard {
  readonly ShardId: string;
  readonly SequenceNumberRange: { readonly EndingSequenceNumber?: string };
}

const HOUR_MS = 3_600_000;
const TableName = "things";
const streaming = (StreamViewType: string) => ({
  StreamSpecification: { StreamEnabled: true, StreamViewType },
});
let cluster: TableCluster;

function create(view = "NEW_AND_OLD_IMAGES"): string {
  cluster = new TableCluster();
  return arnIn(
    cluster.ok("CreateTable", {
      ...tableRequest(TableName, "pk:S", { byColor: ["color:S"] }),
      ...streaming(view),
    }),
  );
}

function arnIn(reply: Record<string, unknown>): string {
  return (reply["TableDescription"] as { LatestStreamArn: string }).LatestStreamArn;
}

function shardsOf(StreamArn: string): Shard[] {
  return (cluster.ok("DescribeStream", { StreamArn })["StreamDescription"] as { Shards: Shard[] }).Shards;
}

class Consumer {
  iterators: (string | undefined)[];
  /** By shard. */
  readonly seen: ShownRecord[][] = [[], [], [], []];

  constructor(StreamArn: string, ShardIteratorType = "TRIM_HORIZON") {
    this.iterators = shardsOf(StreamArn).map(
      ({ ShardId }) =>
        cluster.ok("GetShardIterator", { StreamArn, ShardId, ShardIteratorType })["ShardIterator"] as string,
    );
  }

  /** Reads every shard once. */
  poll(Limit?: number, node = 1): ShownRecord[] {
    return this.iterators.flatMap((ShardIterator, shard) => {
      if (ShardIterator === undefined) return [];
      const reply = cluster.ok("GetRecords", { ShardIterator, Limit }, node);
      this.iterators[shard] = reply["NextShardIterator"] as string | undefined;
      const records = reply["Records"] as ShownRecord[];
      expect(records.length).toBeLessThanOrEqual(Limit ?? 1000);
      this.seen[shard]!.push(...records);
      return records;
    });
  }

  drain(Limit?: number): ShownRecord[] {
    while (this.poll(Limit).length > 0);
    return this.seen.flat();
  }
}

const put = (Item: Item, node = 1) => cluster.ok("PutItem", { TableName, Item }, node);
const keyOf = ({ dynamodb }: ShownRecord): string => dynamodb.Keys["pk"]!.S!;
const adding = (Key: Item) => ({
  TableName,
  Key,
  UpdateExpression: "ADD n :one",
  ExpressionAttributeValues: { ":one": N(1) },
});

/** Each item was counted up from 1, and its records must show every step. */
function expectCountsInOrder(consumer: Consumer, keys: readonly { pk: { S: string } }[]): void {
  const records = consumer.seen.flat();
  for (const Key of keys) {
    const total = Number(cluster.ok("GetItem", { TableName, Key }).Item!["n"]!.N);
    const counts = records
      .filter((record) => keyOf(record) === Key.pk.S)
      .map(({ dynamodb }) => Number(dynamodb.NewImage!["n"]!.N));
    expect(counts).toEqual(Array.from({ length: total }, (_, at) => at + 1));
  }
  for (const shard of consumer.seen) {
    const numbers = shard.map(({ dynamodb }) => dynamodb.SequenceNumber);
    expect(numbers).toEqual([...new Set(numbers)].sort());
  }
}

test.each([
  ["NEW_AND_OLD_IMAGES", true, true],
  ["NEW_IMAGE", false, true],
  ["OLD_IMAGE", true, false],
  ["KEYS_ONLY", false, false],
])(
  "a stream of %s has one record for each change, and none for a write that changes nothing",
  (view, hasOld, hasNew) => {
    const arn = create(view);
    const Key = { pk: S("é") };
    const [first, second] = [1, 2].map((n) => ({ ...Key, n: N(n) }));
    put(first!);
    put(first!);
    cluster.ok("UpdateItem", adding(Key));
    expect(
      cluster.call("DeleteItem", { TableName, Key, ConditionExpression: "attribute_not_exists(n)" }).error,
    ).toMatch(/^Conditional/);
    cluster.ok("DeleteItem", { TableName, Key });
    cluster.ok("DeleteItem", { TableName, Key });
    const shown = (event: string, before?: Item, after?: Item) => [
      event,
      Key,
      hasOld ? before : undefined,
      hasNew ? after : undefined,
    ];
    expect(
      new Consumer(arn)
        .drain()
        .map(({ eventName, dynamodb }) => [eventName, dynamodb.Keys, dynamodb.OldImage, dynamodb.NewImage]),
    ).toEqual([shown("INSERT", undefined, first), shown("MODIFY", first, second), shown("REMOVE", second)]);
  },
);

test("stream without closed times: a group with a slow clock writes nothing behind a consumer", () => {
  const consumer = new Consumer(create());
  // With more than 500 ms, the node would stop leading.
  cluster.redis.node(2).host.clock.wall += 400;
  const items = Array.from({ length: 60 }, (_, at) => ({ pk: S(`item${at}`) }));
  for (const item of items) {
    put(item);
    expect(consumer.poll().map(keyOf)).toEqual([item.pk.S]);
  }
});

test.each([1, 2, 3])(
  "each item's changes come once and in order, amid transactions, wrong clocks and new leaders (seed %i)",
  (seed) => {
    const consumer = new Consumer(create());
    const random = new SeededRandom(seed);
    const keys = Array.from({ length: 12 }, (_, at) => ({ pk: S(`item${at}`) }));
    const leaders = new Map<number, number>(GROUPS.map((group) => [group, group]));
    random.shuffle([...GROUPS]).forEach((node, at) => {
      cluster.redis.node(node).host.clock.wall += 200 * at;
    });
    for (let round = 0; round < 30; round++) {
      const calls = Array.from({ length: 3 }, () => {
        const some = random.shuffle([...keys]).slice(0, random.between(1, 4));
        return cluster.begin(
          "TransactWriteItems",
          { TransactItems: some.map((Key) => ({ Update: adding(Key) })) },
          random.pick(GROUPS),
        );
      });
      if (round % 6 === 5) {
        const group = random.pick(GROUPS);
        const from = leaders.get(group)!;
        leaders.set(group, (from % 3) + 1);
        cluster.handOver(group, from, (from % 3) + 1);
      }
      consumer.poll(random.between(1, 5), random.pick(GROUPS));
      for (const call of calls) expect(cluster.finish(call).error).toBeUndefined();
    }
    const records = consumer.drain(7);
    expect(records.length).toBeGreaterThan(150);
    expectCountsInOrder(consumer, keys);
  },
);

test.each([1, 2, 3])(
  "no record is lost or doubled when a leader is cut off amid writes (seed %i)",
  (seed) => {
    const consumer = new Consumer(create());
    const random = new SeededRandom(seed);
    const keys = Array.from({ length: 9 }, (_, at) => ({ pk: S(`item${at}`) }));
    cluster.redis.node(2).host.clock.wall += 400;
    for (let round = 0; round < 6; round++) {
      const leader = GROUPS.find((node) => cluster.evaluator(node, (round % 3) + 1).available)!;
      const other = (leader % 3) + 1;
      const TransactItems = random
        .shuffle([...keys])
        .slice(0, 3)
        .map((Key) => ({ Update: adding(Key) }));
      const calls = [
        cluster.begin("TransactWriteItems", { TransactItems }, other),
        ...keys.map((Key) => cluster.begin("UpdateItem", adding(Key), random.pick(GROUPS))),
      ];
      for (let hops = random.below(3); hops > 0; hops--) cluster.redis.hop();
      cluster.redis.hosts.isolate(leader);
      cluster.redis.pass(4 * ELECTION_MS);
      expect(cluster.evaluator(leader, (round % 3) + 1).available).toBe(false);
      consumer.poll(3, other);
      cluster.redis.hosts.heal();
      for (const call of calls) cluster.finish(call);
      cluster.redis.pass(2 * ELECTION_MS);
    }
    expect(consumer.drain().length).toBeGreaterThan(40);
    expectCountsInOrder(consumer, keys);
  },
);

test("iterators begin at the latest change, or at or after a sequence number, and a reply has at most 1 MB", () => {
  const StreamArn = create("NEW_IMAGE");
  const big = (n: number) => ({ pk: S("one"), n: N(n), text: S("x".repeat(390_000)) });
  put(big(1));
  const latest = new Consumer(StreamArn, "LATEST");
  for (const n of [2, 3, 4]) put(big(n));
  const numbersOf = (records: ShownRecord[]) => records.map(({ dynamodb }) => dynamodb.NewImage!["n"]!.N);
  expect([numbersOf(latest.poll()), numbersOf(latest.poll())]).toEqual([["2", "3"], ["4"]]);
  const shard = latest.seen.findIndex((records) => records.length > 0);
  const request = {
    StreamArn,
    ShardId: shardsOf(StreamArn)[shard]!.ShardId,
    SequenceNumber: latest.seen[shard]![1]!.dynamodb.SequenceNumber,
  };
  const from = (ShardIteratorType: string) =>
    numbersOf(
      cluster.ok("GetRecords", cluster.ok("GetShardIterator", { ...request, ShardIteratorType }))[
        "Records"
      ] as ShownRecord[],
    );
  expect([from("AT_SEQUENCE_NUMBER"), from("AFTER_SEQUENCE_NUMBER")]).toEqual([["3", "4"], ["4"]]);
  const errorOf = (more: object) =>
    cluster.call("GetShardIterator", { ...request, ShardIteratorType: "AT_SEQUENCE_NUMBER", ...more }).error;
  for (const SequenceNumber of [undefined, "9".repeat(37), "9".repeat(40), "x".repeat(30)])
    expect(errorOf({ SequenceNumber })).toMatch(/^Validation/);
  expect(errorOf({ ShardId: "x".repeat(30) })).toMatch(/^ResourceNotFound/);
  expect(errorOf({ StreamArn: `${StreamArn}0` })).toMatch(/^ResourceNotFound/);
  expect(cluster.call("GetRecords", { ShardIterator: "nonsense" }).error).toMatch(/^Validation/);
});

test("a disabled stream can be read to its end, and the next one begins empty", () => {
  const first = create();
  put({ pk: S("a") });
  expect(cluster.call("UpdateTable", { TableName, ...streaming("KEYS_ONLY") }).error).toMatch(/already has/);
  cluster.ok("UpdateTable", { TableName, StreamSpecification: { StreamEnabled: false } });
  put({ pk: S("b") });
  const second = arnIn(cluster.ok("UpdateTable", { TableName, ...streaming("KEYS_ONLY") }));
  put({ pk: S("c") });
  const consumer = new Consumer(first);
  const [record, ...others] = consumer.drain();
  expect([keyOf(record!), others, consumer.iterators.filter(Boolean)]).toEqual(["a", [], []]);
  expect(shardsOf(first).map((shard) => shard.SequenceNumberRange.EndingSequenceNumber)).toContain(
    record!.dynamodb.SequenceNumber,
  );
  expect(new Consumer(second).drain().map(keyOf)).toEqual(["c"]);
  expect(cluster.ok("ListStreams", { Limit: 1 })).toMatchObject({
    Streams: [{ StreamArn: first }],
    LastEvaluatedStreamArn: first,
  });
  expect(cluster.ok("ListStreams", { ExclusiveStartStreamArn: first })).toMatchObject({
    Streams: [{ StreamArn: second }],
  });
  cluster.ok("DeleteTable", { TableName });
  cluster.redis.pass(1000);
  expect(cluster.rowsIn(Space.streamRecord)).toEqual([]);
});

test("iterators expire, and old records and streams are deleted", () => {
  const StreamArn = create();
  put({ pk: S("old") });
  const consumer = new Consumer(StreamArn);
  const { SequenceNumber } = consumer.drain()[0]!.dynamodb;
  const passHours = (hours: number): void => {
    cluster.jump(hours * HOUR_MS);
    // A change of a table starts the jobs.
    cluster.ok("UpdateTable", { TableName, DeletionProtectionEnabled: false });
    cluster.redis.pass(1500);
  };
  passHours(23);
  expect(cluster.call("GetRecords", { ShardIterator: consumer.iterators[0] }).error).toMatch(
    /^ExpiredIterator/,
  );
  put({ pk: S("young") });
  expect(new Consumer(StreamArn).drain()).toHaveLength(2);
  cluster.ok("UpdateTable", { TableName, StreamSpecification: { StreamEnabled: false } });
  passHours(3);
  expect(cluster.rowsIn(Space.streamRecord)).toHaveLength(1);
  expect(new Consumer(StreamArn).drain().map(keyOf)).toEqual(["young"]);
  const request = {
    StreamArn,
    ShardId: shardsOf(StreamArn)[0]!.ShardId,
    ShardIteratorType: "AT_SEQUENCE_NUMBER",
    SequenceNumber,
  };
  expect(cluster.call("GetShardIterator", request).error).toMatch(/^TrimmedDataAccess/);
  passHours(23);
  expect(cluster.ok("ListStreams", { TableName })).toEqual({ Streams: [] });
  expect(cluster.rowsIn(Space.streamRecord)).toEqual([]);
});

test("items expire with their index entries and a record, and no other item does", () => {
  const arn = create("OLD_IMAGE");
  const now = Math.floor(cluster.redis.node(1).host.clock.wallMs() / 1000);
  const kept = {
    future: N(now + 3600),
    text: S(String(now - 5)),
    ancient: N(now - 6 * 366 * 86_400),
    milliseconds: N(now * 1000),
  };
  const expired = Array.from({ length: 700 }, (_, at) => ({
    pk: S(`gone${at}`),
    color: S("red"),
    until: N(now - 5),
  }));
  cluster.putAll(TableName, [
    ...expired,
    { pk: S("none") },
    ...Object.entries(kept).map(([name, until]) => ({ pk: S(name), until })),
  ]);
  const consumer = new Consumer(arn, "LATEST");
  const update = (Enabled: boolean, AttributeName = "until") =>
    cluster.call("UpdateTimeToLive", { TableName, TimeToLiveSpecification: { Enabled, AttributeName } });
  expect(update(false).error).toMatch(/already disabled/);
  expect(update(true)).toEqual({ TimeToLiveSpecification: { Enabled: true, AttributeName: "until" } });
  expect([update(true).error, update(true, "other").error]).toEqual([
    expect.stringMatching(/already enabled/),
    expect.stringMatching(/different/),
  ]);
  expect(cluster.ok("DescribeTimeToLive", { TableName })).toEqual({
    TimeToLiveDescription: { TimeToLiveStatus: "ENABLED", AttributeName: "until" },
  });
  cluster.redis.pass(1500);
  const names = () =>
    cluster
      .all("Scan", { TableName })
      .map(({ pk }) => pk!.S)
      .sort();
  expect(names()).toEqual([...Object.keys(kept), "none"].sort());
  expect(cluster.rowsIn(Space.globalIndex)).toEqual([]);
  const records = consumer.drain();
  expect(records.map(keyOf).sort()).toEqual(expired.map(({ pk }) => pk.S).sort());
  expect(records[0]).toMatchObject({
    eventName: "REMOVE",
    userIdentity: { Type: "Service" },
    dynamodb: { OldImage: { color: S("red") } },
  });
  update(false);
  cluster.jump(2 * HOUR_MS);
  cluster.redis.pass(3000);
  expect(names()).toContain("future");
  update(true);
  cluster.redis.pass(1500);
  expect(names()).not.toContain("future");
});

test("records have the bytes of their vectors", () => {
  const path = join(__dirname, "../../../../../test/vectors/dynamodb-streams.json");
  type Vector = {
    stream: number;
    itemRow: string;
    ordinal: number;
    ms: number;
    counter: number;
    record: StreamRecord;
    row: string;
    value: string;
  };
  const bytes = (hex: string): string => Buffer.from(hex, "hex").toString("latin1");
  for (const { stream, itemRow, ordinal, ms, counter, record, row, value } of JSON.parse(
    readFileSync(path, "utf8"),
  ) as Vector[]) {
    const key = stampedKey(recordRow(stream, bytes(itemRow), ordinal), ms, counter);
    expect([key, encodeRecord(record)].map((each) => bytesOf(each).toString("hex"))).toEqual([row, value]);
    expect(decodeRecord(bytes(value))).toEqual(record);
  }
});

test("a stream's label is the time of its creation", () => {
  for (let createdMs = 0; createdMs < 4.2e12; createdMs += 3_999_999_937)
    expect(`${labelOf({ createdMs })}Z`).toBe(new Date(createdMs).toISOString());
});
