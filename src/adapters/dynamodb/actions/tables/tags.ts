// TagResource, UntagResource and ListTagsOfResource.
import { tableOfArn } from "../../requests/names";
import { checked, list, required, struct, text } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import { invalid, invalidParameter } from "../../store/index";
import type { Flow, Table } from "../../store/index";
import type { Call } from "../call";

const MAX_TAGS = 50;
const tagKey = text({ min: 1, max: 128 });
export const TAGS = list(struct({ Key: required(tagKey), Value: required(text({ max: 256 })) }));
const RESOURCE = { ResourceArn: required(text({ min: 1, max: 1283 })) };
const TAG = struct({ ...RESOURCE, Tags: required(TAGS) });
const UNTAG = struct({ ...RESOURCE, TagKeys: required(list(tagKey)) });
const LIST = struct(RESOURCE);

function tableOf({ ResourceArn: arn }: ValueOf<typeof LIST>): string {
  const name = tableOfArn(arn);
  if (name === undefined) throw invalid(`Invalid TableArn: Invalid ResourceArn provided as input ${arn}`);
  return name;
}

export function withTags(table: Table, added: ValueOf<typeof TAGS>): Table {
  const tags = new Map(table.tags);
  for (const { Key, Value } of added) tags.set(Key, Value);
  if (tags.size > MAX_TAGS) throw invalidParameter(`A table can have ${MAX_TAGS} tags`);
  return { ...table, tags: [...tags] };
}

export function* tagResource(call: Call, body: Json): Flow<Json> {
  const request = checked(TAG, body);
  yield* call.updateTable(tableOf(request), (table) => withTags(table, request.Tags));
  return {};
}

export function* untagResource(call: Call, body: Json): Flow<Json> {
  const request = checked(UNTAG, body);
  const removed = new Set(request.TagKeys);
  yield* call.updateTable(tableOf(request), (table) => ({
    ...table,
    tags: table.tags.filter(([key]) => !removed.has(key)),
  }));
  return {};
}

/** All tags fit into one page. */
export function* listTagsOfResource(call: Call, body: Json): Flow<Json> {
  const { tags } = yield* call.currentTable(tableOf(checked(LIST, body)), "read");
  return { Tags: tags.map(([Key, Value]) => ({ Key, Value })) };
}
