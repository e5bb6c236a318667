// TagResource, UntagResource and ListTagsOfResource.
import { tableOfArn } from "../../requests/names";
import { checked, list, required, struct, text } from "../../requests/shapes";
import type { Json, ValueOf } from "../../requests/shapes";
import { invalid, invalidParameter } from "../../store/index";
import type { Flow, Table } from "../../store/index";
import type { Call } from "../call";

const MAX_TAGS = 50;
const TAG_TEXT = /^[\p{L}\p{Z}\p{N}_.:/=+@-]*$/u;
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

/** The table that the request's `ResourceArn` names. */
export function tableOfResource(body: Json): string {
  return tableOf(checked(LIST, body));
}

function checkTags(tags: ValueOf<typeof TAGS>): void {
  const keys = new Set<string>();
  for (const { Key, Value } of tags) {
    if (!TAG_TEXT.test(Key)) throw invalid(`The Tag Key provided is invalid, Key: ${Key}`);
    if (!TAG_TEXT.test(Value)) throw invalid(`The Tag Value provided is invalid, Value: ${Value}`);
    if (Key.startsWith("aws:")) throw invalid(`Tag Key cannot be prefixed with aws:, Key: ${Key}`);
    if (keys.has(Key)) throw invalid(`Duplicate Tag Keys provided as input: Duplicate Tag Key found ${Key}`);
    if (keys.add(Key).size > MAX_TAGS) return;
  }
}

export function withTags(table: Table, added: ValueOf<typeof TAGS>): Table {
  checkTags(added);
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
  const { tags } = yield* call.currentTable(tableOfResource(body), "read");
  return { Tags: tags.map(([Key, Value]) => ({ Key, Value })) };
}
