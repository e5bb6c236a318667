// The part of the sequential specification that concerns time series. All series add up duplicates, and all rules are sums of 10 ms.
//
// A series is a table. A sample is the field "7", a rule is ">destination" with the first time that it counts, and "<" has the source.
import { WRONG_TYPE, array, integer } from "./replies";
import type { Draft, NamedElements, Value } from "./state";

export const TIME_SERIES = "TSDB-TYPE";
export const BUCKET_MS = 10;
const ERROR = "-ERR";

type Fields = Map<string, string>;

const startOf = (timeMs: number): number => timeMs - (timeMs % BUCKET_MS);
const timesOf = (fields: ReadonlyMap<string, string>): number[] =>
  [...fields.keys()]
    .map(Number)
    .filter(Number.isInteger)
    .sort((one, other) => one - other);
const destinationsOf = (fields: Fields): string[] =>
  [...fields.keys()].flatMap((name) => (name[0] === ">" ? [name.slice(1)] : []));

function fieldsAt(draft: Draft, key: string | undefined): Fields | undefined {
  const value = key === undefined ? undefined : draft.get(key);
  return value?.type === TIME_SERIES ? new Map(value.fields) : undefined;
}

function save(draft: Draft, key: string, fields: Fields): void {
  draft.set(key, { type: TIME_SERIES, fields, expiryMs: draft.get(key)?.expiryMs ?? 0 });
}

/** The destinations that name the key as their source. The other rules are dropped from `fields`. */
function linksOf(draft: Draft, key: string, fields: Fields): (readonly [string, Fields])[] {
  return destinationsOf(fields).flatMap((name) => {
    const destination = name === key ? undefined : fieldsAt(draft, name);
    if (destination?.get("<") === key) return [[name, destination] as const];
    fields.delete(`>${name}`);
    return [];
  });
}

function sourceOf(draft: Draft, key: string, fields: Fields): Fields | undefined {
  const source = fields.get("<") === key ? undefined : fieldsAt(draft, fields.get("<"));
  return source?.has(`>${key}`) === true ? source : undefined;
}

function add(draft: Draft, key: string, fields: Fields, timeMs: number, value: number): void {
  const newestMs = timesOf(fields).at(-1) ?? timeMs;
  const links = startOf(timeMs) === startOf(newestMs) ? [] : linksOf(draft, key, fields);
  fields.set(String(timeMs), String(Number(fields.get(String(timeMs)) ?? 0) + value));
  for (const name of destinationsOf(fields)) {
    const sinceMs = Number(fields.get(`>${name}`));
    if (timeMs < sinceMs && startOf(timeMs) === startOf(sinceMs - 1))
      fields.set(`>${name}`, String(startOf(timeMs)));
  }
  for (const [name, destination] of links) {
    const [sinceMs, startMs] = [Number(fields.get(`>${name}`)), startOf(Math.min(timeMs, newestMs))];
    const counted = timesOf(fields).filter(
      (at) => startOf(at) === startMs && (at >= sinceMs || startOf(sinceMs) !== startMs),
    );
    // A bucket from before the rule gives no sample, so a WATCH of the destination sees no change.
    if (timeMs > newestMs && newestMs < sinceMs) continue;
    const sum = counted.reduce((total, at) => total + Number(fields.get(String(at))), 0);
    save(draft, name, destination.set(String(startMs), String(sum)));
  }
  save(draft, key, fields);
}

function createRule(draft: Draft, key: string, fields: Fields, name: string): string {
  const destination = fieldsAt(draft, name);
  if (destination === undefined) return draft.get(name) === undefined ? ERROR : WRONG_TYPE;
  if (key === name || sourceOf(draft, key, fields) || sourceOf(draft, name, destination)) return ERROR;
  if (linksOf(draft, name, destination).length > 0) return ERROR;
  linksOf(draft, key, fields);
  fields.delete("<");
  save(draft, key, fields.set(`>${name}`, String((timesOf(fields).at(-1) ?? -1) + 1)));
  save(draft, name, destination.set("<", key));
  return "OK";
}

/** Undefined for the commands of other types. */
export function runOnSeries(draft: Draft, [name, key, ...rest]: readonly string[]): string | undefined {
  if (!name!.startsWith("TS.")) return undefined;
  const fields = fieldsAt(draft, key);
  if (fields === undefined && draft.get(key!) !== undefined) return WRONG_TYPE;
  if (name === "TS.ADD") {
    add(draft, key!, fields ?? new Map<string, string>(), Number(rest[0]), Number(rest[1]));
    return integer(Number(rest[0]));
  }
  if (fields === undefined) return ERROR;
  if (name === "TS.CREATERULE") return createRule(draft, key!, fields, rest[0]!);
  return array(timesOf(fields).map((timeMs) => array([String(timeMs), fields.get(String(timeMs))!])));
}

/** The other series of its rules learn the new name. */
export function beforeRename(draft: Draft, from: string, value: Value, to: string): void {
  if (value.type !== TIME_SERIES) return;
  const fields = new Map(value.fields);
  const [links, source] = [linksOf(draft, from, fields), sourceOf(draft, from, fields)];
  for (const [name, destination] of links) save(draft, name, destination.set("<", to));
  if (source === undefined) return;
  source.set(`>${to}`, source.get(`>${from}`)!).delete(`>${from}`);
  save(draft, fields.get("<")!, source);
}

export function seriesValue(fields: Fields, expiryMs: number): NamedElements {
  return { type: TIME_SERIES, fields, expiryMs };
}
