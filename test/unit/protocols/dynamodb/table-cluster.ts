// The DynamoDB API on three nodes in memory. Node n leads group n at first, and the slots alternate between the groups. Requests and replies
// pass through their JSON. This file is shared by tests and holds no test.
import { ACTIONS, DynamoDbApi } from "../../../../src/protocols/dynamodb/index";
import type { Caller } from "../../../../src/protocols/dynamodb/actions/call";
import { encodeError, encodeReply } from "../../../../src/protocols/dynamodb/requests/body";
import type { Json } from "../../../../src/protocols/dynamodb/requests/shapes";
import { DynamoError, TableStore, itemRow } from "../../../../src/protocols/dynamodb/store/index";
import type { Item, Table, TableArchive } from "../../../../src/protocols/dynamodb/store/index";
import { decodeTable, definitionRow } from "../../../../src/protocols/dynamodb/store/rows/table-rows";
import { assert, bytesOf } from "../../../../src/base/primitives/index";
import type { ByteString } from "../../../../src/base/primitives/index";
import { FIRST_CATALOG, ownerOfRow } from "../../../../src/database/routing/index";
import type { Catalog } from "../../../../src/database/routing/index";
import { notInMemory } from "../../../../src/storage/engine/index";
import { OperationCluster } from "../../database/dispatch/operations/operation-cluster";
import { TICK_MS } from "../../raft/host/host-cluster";

export const GROUPS = [1, 2, 3] as const;
const CALLER: Caller = { endpoint: "localhost:8000", authorize: () => undefined };

/** The fields that tests look at. An error has `error`, as "Type: message". */
export interface Reply {
  readonly error?: string;
  readonly status?: number;
  readonly Item?: Item;
  readonly Items?: Item[];
  readonly Attributes?: Item;
  readonly LastEvaluatedKey?: Item;
  readonly [field: string]: unknown;
}

export function replyOf(json: string, status: number): Reply {
  const {
    __type: type,
    message,
    Message,
    ...fields
  } = JSON.parse(json) as Record<string, string | undefined>;
  return type === undefined
    ? fields
    : { ...fields, status, error: `${type.split("#")[1]}: ${message ?? Message}` };
}

export class TableCluster extends OperationCluster {
  readonly stores = new Map<number, TableStore>();
  readonly apis = new Map<number, DynamoDbApi>();
  /** Each node's copy of the catalog. Only its version and the groups of its routes count. */
  readonly catalogs = new Map<number, Catalog>();

  constructor({ rowsPerSecond = 1e6, archive }: { rowsPerSecond?: number; archive?: TableArchive } = {}) {
    super();
    for (const [id, { host }] of this.redis.nodes) {
      const { clock, scheduler, storage } = host;
      const routes = GROUPS.map((group) => ({ ...FIRST_CATALOG.routes[0]!, group }));
      this.catalogs.set(id, { ...FIRST_CATALOG, routes });
      const store = new TableStore({
        hasRoutes: () => true,
        isRecovering: () => false,
        isTimeConfirmed: () => true,
        clock,
        scheduler,
        storage,
        rowsPerSecond,
        archive,
        runner: this.runners.get(id)!,
        catalog: () => this.catalogs.get(id)!,
        ledGroups: () => GROUPS.filter((group) => this.evaluator(id, group).available),
      });
      store.start();
      this.stores.set(id, store);
      this.apis.set(
        id,
        new DynamoDbApi(store.scope, (error) => {
          throw error;
        }),
      );
    }
  }

  /** `abandon` stops the call where it is, as the death of its node would. */
  begin(action: string, request: object, node = 1): { reply: Reply | undefined; abandon(): void } {
    const call = { reply: undefined as Reply | undefined, abandon: () => running.cancel() };
    const named = [...ACTIONS.values()].find(({ name }) => name === action)!;
    const running = this.apis
      .get(node)!
      .call(named, JSON.parse(JSON.stringify(request)) as Json, CALLER, (reply) => {
        assert(call.reply === undefined, "a call has one reply");
        const isError = reply instanceof DynamoError;
        call.reply = replyOf(
          bytesOf(isError ? encodeError(reply) : encodeReply(reply)).toString(),
          isError ? reply.status : 200,
        );
      });
    return call;
  }

  /** Lets time pass until the call has its reply. */
  finish(call: { reply: Reply | undefined }): Reply {
    for (let turn = 0; turn < 20_000 / TICK_MS && call.reply === undefined; turn++) {
      if (turn < 5) this.redis.settle();
      else this.redis.pass(TICK_MS);
    }
    assert(call.reply !== undefined, "the call ends");
    return call.reply;
  }

  call(action: string, request: object, node = 1): Reply {
    return this.finish(this.begin(action, request, node));
  }

  /** For a call that must succeed. */
  ok(action: string, request: object, node = 1): Reply {
    const reply = this.call(action, request, node);
    assert(reply.error === undefined, `${action} succeeds, but its error is ${reply.error}`);
    return reply;
  }

  /** The items of all pages of a Query or Scan. */
  all(action: "Query" | "Scan", request: object, node = 1): Item[] {
    const items: Item[] = [];
    let ExclusiveStartKey: Item | undefined;
    do {
      const page = this.ok(action, { ...request, ExclusiveStartKey }, node);
      items.push(...page.Items!);
      ExclusiveStartKey = page.LastEvaluatedKey;
    } while (ExclusiveStartKey !== undefined);
    return items;
  }

  putAll(table: string, items: readonly Item[]): void {
    for (let from = 0; from < items.length; from += 25) {
      const puts = items.slice(from, from + 25).map((Item) => ({ PutRequest: { Item } }));
      expect(this.ok("BatchWriteItem", { RequestItems: { [table]: puts } })).toEqual({
        UnprocessedItems: {},
      });
    }
  }

  /** The keys of all groups' rows that begin with this byte. */
  rowsIn(space: number): readonly ByteString[] {
    this.redis.pass(4 * TICK_MS);
    const range = {
      lower: String.fromCharCode(space),
      upper: String.fromCharCode(space + 1),
      maxRows: 1e5,
      maxBytes: 1e8,
    };
    return GROUPS.flatMap((group) => {
      const page = this.redis.node(group).host.storage.scan(group, range, "anywhere");
      assert(page !== notInMemory, "a read that may block is answered");
      return page.keys;
    });
  }

  /** A group's copy of a definition. */
  definition(name: string, group = 1): Table | undefined {
    this.redis.pass(4 * TICK_MS);
    const value = this.redis.node(group).host.storage.get(group, definitionRow(name), "anywhere");
    return typeof value === "string" ? decodeTable(value) : undefined;
  }

  /** A key that lies in this group, for a table whose only key attribute is the string `pk`. */
  keyIn(group: number, name: string): Item {
    const table = this.definition(name)!;
    for (let number = 0; ; number++) {
      const key = { pk: { S: `key${number}` } };
      if (ownerOfRow(itemRow(table, key), this.redis.node(1).server.placement) === group) return key;
    }
  }

  /** Sets the wall clocks of all nodes ahead. */
  jump(ms: number): void {
    for (const { host } of this.redis.nodes.values()) host.clock.wall += ms;
  }
}

/** "pk:S sk:N" has a partition key and a sort key. A part with several attributes is written "a:S,b:S". */
export function keySchema(key: string): object[] {
  return key
    .split(" ")
    .flatMap((part, at) =>
      part
        .split(",")
        .map((each) => ({ AttributeName: each.split(":")[0], KeyType: at === 0 ? "HASH" : "RANGE" })),
    );
}

export function attributeDefinitions(...keys: readonly string[]): object[] {
  return [...new Set(keys.flatMap((key) => key.split(/[ ,]/)))].map((each) => {
    const [AttributeName, AttributeType] = each.split(":");
    return { AttributeName, AttributeType };
  });
}

/** Its key, and its projection: ALL, KEYS_ONLY, or the attributes to include. */
export type IndexSketch = readonly [key: string, projection?: string | readonly string[]];

export function indexRequest(IndexName: string, [key, projection = "ALL"]: IndexSketch): object {
  const Projection =
    typeof projection === "string"
      ? { ProjectionType: projection }
      : { ProjectionType: "INCLUDE", NonKeyAttributes: projection };
  return { IndexName, KeySchema: keySchema(key), Projection };
}

/** The request for CreateTable. Indexes whose names begin with "local" are local. */
export function tableRequest(
  TableName: string,
  key = "pk:S",
  indexes: Readonly<Record<string, IndexSketch>> = {},
): object {
  const ofKind = (isLocal: boolean): object[] | undefined => {
    const some = Object.entries(indexes).filter(([name]) => name.startsWith("local") === isLocal);
    return some.length === 0 ? undefined : some.map(([name, sketch]) => indexRequest(name, sketch));
  };
  return {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    KeySchema: keySchema(key),
    AttributeDefinitions: attributeDefinitions(key, ...Object.values(indexes).map(([each]) => each)),
    LocalSecondaryIndexes: ofKind(true),
    GlobalSecondaryIndexes: ofKind(false),
  };
}

export const S = (text: string) => ({ S: text });
export const N = (number: number | string) => ({ N: String(number) });
