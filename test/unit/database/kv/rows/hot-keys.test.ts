import { hotKeysOf } from "../../../../../src/database/kv/rows/hot-keys";
import { RowCache } from "../../../../../src/database/kv/rows/row-cache";
import {
  ValueEncoding,
  ValueType,
  encodeValueHeader,
  headerKey,
} from "../../../../../src/storage/engine/index";

function load(cache: RowCache, keys: readonly string[], rest = "value", database = 0): void {
  const [type, encoding] = [ValueType.string, ValueEncoding.inline];
  const header = { type, encoding, expiryMs: 0, versionMs: 1, versionCounter: 0, length: rest.length, rest };
  for (const key of keys) cache.headers.loaded(database, key, encodeValueHeader(header));
}

const newCache = (): RowCache => new RowCache(() => undefined);
const numbered = (prefix: string, length: number): string[] => Array.from({ length }, (_, at) => prefix + at);

test("headers and elements take turns, without absent rows and long keys", () => {
  const cache = newCache();
  load(cache, ["a", "b", "x".repeat(2000)], "value", 7);
  cache.headers.loaded(0, "absent", null);
  for (const key of ["one", "two"]) cache.elements.keep(key, "");
  expect([...hotKeysOf(cache, 3)]).toEqual([[headerKey(7, "a"), "one", headerKey(7, "b")], ["two"]]);
});

test("rows that are still in use come first, and only once", () => {
  const cache = newCache();
  load(cache, ["a", "b", "c", "d"]);
  cache.age();
  for (const key of ["d", "b"]) cache.headers.findText(0, key);
  expect([...hotKeysOf(cache, 10)]).toEqual([["d", "b", "a", "c"].map((key) => headerKey(0, key))]);
});

test("the list ends when its memory is filled with other rows", () => {
  const cache = newCache();
  cache.headers.admitsAll = true;
  const first = numbered("first:", 20_000);
  load(cache, first);
  const pages = hotKeysOf(cache, 10_000);
  const named = pages.next().value!;
  for (const rest of ["of another length", "and of a third length, so no record stays in its place"]) {
    cache.age();
    load(cache, numbered("later:", 40_000), rest);
  }
  named.push(...[...pages].flat());
  expect(named.length).toBeLessThan(first.length);
  expect(named).toEqual(first.slice(0, named.length).map((key) => headerKey(0, key)));
});
