// BatchGetItem and BatchWriteItem. Each item is an operation of its own. Those that have not run are returned as unprocessed.
import type { ByteString } from "../../../../base/primitives/index";
import type { Outcome } from "../../../../database/dispatch/index";
import { LEGACY_PARAMETERS, PARAMETERS, compile } from "../../expressions/compile";
import { EncodedJson, encodedObject } from "../../requests/body";
import { checkedItem } from "../../requests/items";
import { checkedTableName } from "../../requests/names";
import { checked, flag, json, list, map, required, struct, violated, violation } from "../../requests/shapes";
import type { Json } from "../../requests/shapes";
import { Image, STALE, errorOfOutcome, invalid } from "../../store/index";
import type { Flow } from "../../store/index";
import { StaleTable, unlessStale } from "../call";
import type { Call } from "../call";
import {
  ConsumedCapacity,
  RETURN_CAPACITY,
  RETURN_METRICS,
  collectionMetrics,
  readUnits,
  wantsCapacity,
} from "./reports";
import { readOf, shownItem } from "./single-items";
import { checkDistinct, wantedInSteps, wantedWrite, writeTo } from "./writes";

const MAX_READS = 100;
const MAX_WRITES = 25;
const MAX_REPLY_BYTES = 16 * 1024 * 1024;
/** Reading stops at the limit of the reply, so not all keys are read at once. */
const READS_PER_ROUND = 25;
/** Parsing such an item may take milliseconds. */
export const LARGE_ITEM_BYTES = 32 * 1024;
const DUPLICATES = "Provided list of item keys contains duplicates";

const GET = struct({
  RequestItems: map(
    struct({
      Keys: required(list(json, { min: 1 })),
      ConsistentRead: flag,
      ...PARAMETERS.projection,
      ...LEGACY_PARAMETERS.projection,
    }),
  ),
  ...RETURN_CAPACITY,
});
const WRITE = struct({
  RequestItems: map(
    list(
      struct({
        PutRequest: struct({ Item: required(json) }),
        DeleteRequest: struct({ Key: required(json) }),
      }),
    ),
  ),
  ...RETURN_CAPACITY,
  ...RETURN_METRICS,
});

function entriesOf<Entry>(call: Call, requests: ReadonlyMap<string, Entry> | undefined): [string, Entry][] {
  if (requests === undefined || requests.size === 0)
    throw invalid(`The requestItems parameter is required for ${call.action}`);
  return [...requests];
}

function checkCount(call: Call, count: number, max: number): void {
  if (count > max) throw invalid(`Too many items requested for the ${call.action} call`);
}

/** Groups the requests by the name or ARN that the client has given. */
function byTable<Request extends { readonly given: string }, Shown>(
  requests: readonly Request[],
  show: (requests: readonly Request[]) => Shown,
): Record<string, Shown> {
  const names = [...new Set(requests.map(({ given }) => given))];
  return Object.fromEntries(
    names.map((name) => [name, show(requests.filter(({ given }) => given === name))]),
  );
}

/** A batch of which nothing has run fails as a whole. */
function errorOfFirst(outcome: Outcome<unknown>): Error {
  return outcome.kind === "done" ? new StaleTable() : errorOfOutcome(outcome);
}

export function* batchGetItem(call: Call, body: Json): Flow<Json> {
  const request = checked(GET, body);
  const entries = entriesOf(call, request.RequestItems);
  for (const [given, { Keys }] of entries) {
    const constraint = `Member must have length less than or equal to ${MAX_READS}`;
    if (Keys.length > MAX_READS)
      throw violated([violation(undefined, `RequestItems.${given}.member.Keys`, constraint)]);
  }
  checkCount(call, entries.flatMap(([, { Keys }]) => Keys).length, MAX_READS);
  const wanted = [];
  for (const [given, entry] of entries) {
    const keys = entry.Keys.map((key) => checkedItem(key));
    const { projection } = compile(entry);
    const table = yield* call.table(checkedTableName(given, "requestItems"), "read");
    wanted.push(...keys.map((key) => ({ given, entry, key, projection, read: readOf(table, key) })));
  }
  checkDistinct(
    wanted.map(({ read }) => read),
    DUPLICATES,
  );

  const responses = new Map(entries.map(([given]): [string, ByteString[]] => [given, []]));
  const capacity = new ConsumedCapacity(request.ReturnConsumedCapacity);
  const unprocessed = new Set(wanted);
  let bytes = 0;
  let first: Outcome<unknown> | undefined;
  for (let from = 0; from < wanted.length && bytes <= MAX_REPLY_BYTES; from += READS_PER_ROUND) {
    const round = wanted.slice(from, from + READS_PER_ROUND);
    const outcomes = yield* call.outcomes(
      call.operations.readItems,
      round.map(({ read }) => [read]),
    );
    for (const [at, outcome] of outcomes.entries()) {
      first ??= outcome;
      if (outcome.kind !== "done") continue;
      const { given, entry, projection, read } = round[at]!;
      const [value = null] = unlessStale(outcome.value);
      const image = value === null ? undefined : Image.decode(value);
      // JSON can be far longer than DynamoDB counts.
      bytes += Math.max(image?.size ?? 0, (value?.length ?? 0) / 2);
      if (bytes > MAX_REPLY_BYTES) break;
      unprocessed.delete(round[at]!);
      capacity.add(read.table.name, readUnits(image?.size ?? 0, entry.ConsistentRead));
      if (image === undefined) continue;
      const shown = projection === undefined ? image : Image.of(shownItem(image, projection));
      responses.get(given)!.push(shown.json);
      if (shown !== image && image.size > LARGE_ITEM_BYTES) yield* call.pause(0);
    }
  }
  if (unprocessed.size === wanted.length) throw errorOfFirst(first!);
  const lists = [...responses].map(
    ([given, items]) => [given, new EncodedJson(`[${items.join(",")}]`)] as const,
  );
  return {
    Responses: encodedObject(lists),
    UnprocessedKeys: byTable([...unprocessed], (reads) => {
      const { entry } = reads[0]!;
      const names = entry.ExpressionAttributeNames && Object.fromEntries(entry.ExpressionAttributeNames);
      return { ...entry, ExpressionAttributeNames: names, Keys: reads.map(({ key }) => key) };
    }),
    ConsumedCapacity: capacity.all,
  };
}

export function* batchWriteItem(call: Call, body: Json): Flow<Json> {
  const request = checked(WRITE, body);
  const entries = entriesOf(call, request.RequestItems);
  if (entries.some(([, { length }]) => length === 0 || length > MAX_WRITES)) {
    const constraint = `Map value must satisfy constraint: [Member must have length less than or equal to ${MAX_WRITES}, Member must have length greater than or equal to 1]`;
    throw violated([violation(body["RequestItems"], "requestItems", constraint)]);
  }
  checkCount(call, entries.flatMap(([, each]) => each).length, MAX_WRITES);
  const wanted = [];
  for (const [given, requests] of entries) {
    const name = checkedTableName(given, "requestItems");
    const writes = yield* wantedInSteps(call, requests, ({ PutRequest: put, DeleteRequest: removal }) => {
      if (put !== undefined && removal === undefined) return wantedWrite("put", put.Item, {});
      if (removal !== undefined && put === undefined) return wantedWrite("delete", removal.Key, {});
      throw invalid("A WriteRequest must have exactly one of PutRequest and DeleteRequest");
    });
    // A batch cannot start again once a part of it has run. So it does not trust the node's memory.
    const table = yield* call.usableTable(name, "write");
    wanted.push(
      ...writes.map((each, at) => ({
        given,
        table,
        key: each.key,
        source: requests[at]!,
        write: writeTo(table, each),
      })),
    );
  }
  checkDistinct(
    wanted.map(({ write }) => write),
    DUPLICATES,
  );

  const { writeItems, deleteItems } = call.operations;
  const countsUnits = wantsCapacity(request.ReturnConsumedCapacity);
  const outcomes = yield* call.outcomes(
    wanted.some(({ write }) => write.edit.kind === "put") ? writeItems : deleteItems,
    wanted.map(({ write }) => ({ writes: [write], countsUnits })),
  );
  const capacity = new ConsumedCapacity(request.ReturnConsumedCapacity);
  const written = wanted.filter(({ table }, at) => {
    const outcome = outcomes[at]!;
    if (outcome.kind === "unknown") throw errorOfOutcome(outcome);
    // A write fails only if an index was added meanwhile. When it is sent again, it gets its error.
    if (outcome.kind !== "done" || outcome.value === STALE || outcome.value.kind !== "written") return false;
    capacity.add(table.name, outcome.value.results[0]!.units);
    return true;
  });
  if (written.length === 0) throw errorOfFirst(outcomes[0]!);
  const unprocessed = wanted.filter((each) => !written.includes(each));
  return {
    UnprocessedItems: byTable(unprocessed, (writes) => writes.map(({ source }) => source)),
    ConsumedCapacity: capacity.all,
    ItemCollectionMetrics: yield* collectionMetrics(call, request.ReturnItemCollectionMetrics, written),
  };
}
