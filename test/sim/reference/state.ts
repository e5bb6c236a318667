// The state of the sequential specification: values and watches, and how one operation changes them.
//
// States are immutable. A `Draft` is a modified copy in the making. Reading an expired key removes it for good, so a
// history in which such a key comes back fails the check. This file shares no code with src/.
import type { SKETCH_TYPES, SketchFamily } from "./sketch-model";

import { streamText } from "./stream-value";
import type { StreamValue } from "./stream-value";

export interface StringValue {
  readonly type: "string";
  readonly value: string;
  readonly expiryMs: number;
}

/**
 * A collection of named elements: the fields of a hash with their values, the members of a sorted set with their scores, or
 * those of a set with empty strings. documents.ts and series.ts have the others.
 */
export interface NamedElements {
  readonly type: "hash" | "set" | "zset" | "ReJSON-RL" | "TSDB-TYPE" | (typeof SKETCH_TYPES)[SketchFamily];
  readonly fields: ReadonlyMap<string, string>;
  /** When fields of a hash expire. The others are absent here. */
  readonly times?: ReadonlyMap<string, number>;
  readonly expiryMs: number;
}

export interface ListValue {
  readonly type: "list";
  readonly items: readonly string[];
  readonly expiryMs: number;
}

export type Value = StringValue | NamedElements | ListValue | StreamValue;

/** When a key ceases to exist: at its own time, or with the last of its fields. 0: never. */
export function endOf(value: Value): number {
  if (value.type !== "hash" || value.times?.size !== value.fields.size) return value.expiryMs;
  return Math.min(Math.max(...value.times.values()), value.expiryMs === 0 ? Infinity : value.expiryMs);
}

export function isLiveAt(value: Value, nowMs: number): boolean {
  return endOf(value) === 0 || endOf(value) > nowMs;
}

/** The same value without the fields that have expired. */
export function withLiveFields<V extends Value>(value: V, nowMs: number): V {
  if (value.type !== "hash" || value.times === undefined) return value;
  const { times, fields } = value;
  const isLive = ([name]: readonly [string, unknown]): boolean => (times.get(name) ?? Infinity) > nowMs;
  if ([...times].every(isLive)) return value;
  return { ...value, fields: new Map([...fields].filter(isLive)), times: new Map([...times].filter(isLive)) };
}

/** The keys that one connection watches. */
interface WatchSet {
  /** By "database/key": the expiry time when the key was first watched (0: never expires), or "absent". */
  readonly keys: ReadonlyMap<string, number | "absent">;
  readonly touched: boolean;
}

export interface State {
  /** By "database/key". */
  readonly values: ReadonlyMap<string, Value>;
  readonly watches: ReadonlyMap<string, WatchSet>;
}

export const EMPTY_STATE: State = { values: new Map(), watches: new Map() };

/** Returns the same text for equal states, and different texts for different ones. */
export function stateText({ values, watches }: State): string {
  const lines: string[] = [];
  for (const [key, value] of values) lines.push(`${key}=${textOf(value, valueText)}`);
  for (const [name, set] of watches) lines.push(`watch ${name} ${textOf(set, watchText)}`);
  return lines.sort().join("\n");
}

/** Parts of states never change, and most are in many states. */
const texts = new WeakMap<object, string>();

function textOf<Part extends object>(part: Part, write: (part: Part) => string): string {
  let text = texts.get(part);
  if (text === undefined) {
    text = write(part);
    texts.set(part, text);
  }
  return text;
}

function watchText({ keys, touched }: WatchSet): string {
  return touched ? "touched" : [...keys].join(" ");
}

function valueText(value: Value): string {
  if (value.type === "string") return `s${value.expiryMs} ${value.value}`;
  if (value.type === "stream") return streamText(value);
  if (value.type === "list") return `list${value.expiryMs} ${value.items.join(",")}`;
  return `${value.type}${value.expiryMs} ${[...value.fields]
    .map(
      ([field, text]) =>
        `${field}:${text}${value.times?.has(field) === true ? `@${value.times.get(field)}` : ""}`,
    )
    .sort()
    .join(",")}`;
}

/** A state in the making. Its maps are copied at the first change. */
export class Draft {
  private changed: Map<string, Value> | undefined;
  private changedWatches: Map<string, WatchSet> | undefined;
  /** The names of all written values. Their databases are numbered as before the operation. */
  private readonly written = new Set<string>();
  /** The names of the values that a command on the whole database has removed. */
  private readonly dropped = new Set<string>();
  /** For each swapped database: the number under which its values were stored before the operation. */
  private readonly places = new Map<number, number>();

  constructor(
    private readonly start: State,
    readonly database: number,
    readonly nowMs: number,
    /** The time for one key, if keys are judged by different clocks. */
    private readonly nowMsOf: (key: string) => number = () => nowMs,
  ) {}

  /** The state after all changes. Read it once, at the end. */
  get state(): State {
    this.tellWatches();
    return { values: this.inPlace(), watches: this.watches };
  }

  /** The values under the databases that hold them now. */
  private inPlace(): ReadonlyMap<string, Value> {
    const moved = new Map<number, number>();
    for (const [database, place] of this.places) if (database !== place) moved.set(place, database);
    if (moved.size === 0) return this.values;
    return new Map(
      [...this.values].map(([name, value]) => {
        const [place, key] = placeAndKey(name);
        return [`${moved.get(place) ?? place}/${key}`, value];
      }),
    );
  }

  /**
   * Marks the watch sets that these changes concern. A set is marked if one of its keys was written. It is also marked
   * if a key existed when it was first watched, and its database was now flushed or swapped.
   *
   * A key that was absent at first is not marked by a flush or a swap. `unwatch` checks whether it exists at the end.
   */
  private tellWatches(): void {
    if (this.written.size === 0 && this.dropped.size === 0 && this.places.size === 0) return;
    for (const [watchSet, { keys, touched }] of this.watches) {
      if (touched || ![...keys].some(([name, seen]) => this.hasChanged(name, seen !== "absent"))) continue;
      this.changeWatches().set(watchSet, { keys, touched: true });
    }
  }

  private hasChanged(name: string, wasThere: boolean): boolean {
    const [database] = placeAndKey(name);
    if (this.placeOf(database) !== database) return wasThere;
    return this.written.has(name) || (wasThere && this.dropped.has(name));
  }

  private placeOf(database: number): number {
    return this.places.get(database) ?? database;
  }

  private get values(): ReadonlyMap<string, Value> {
    return this.changed ?? this.start.values;
  }

  private get watches(): ReadonlyMap<string, WatchSet> {
    return this.changedWatches ?? this.start.watches;
  }

  private name(key: string, database = this.database): string {
    return `${this.placeOf(database)}/${key}`;
  }

  /** Begins a change of one value, and remembers it for the watches. */
  private change(name: string): Map<string, Value> {
    this.written.add(name);
    this.changed ??= new Map(this.start.values);
    return this.changed;
  }

  private changeWatches(): Map<string, WatchSet> {
    this.changedWatches ??= new Map(this.start.watches);
    return this.changedWatches;
  }

  /** The live value. A value that has expired is removed. */
  get(key: string, database = this.database): Value | undefined {
    const name = this.name(key, database);
    const value = this.values.get(name);
    if (value === undefined || this.isLive(key, value)) return value;
    this.change(name).delete(name);
    return undefined;
  }

  private isLive(key: string, value: Value): boolean {
    return isLiveAt(value, this.nowMsOf(key));
  }

  /** For commands on hashes, which also remove the fields that have expired. The sweeper may have done so before a WATCH. */
  getFields(key: string): Value | undefined {
    const value = this.get(key);
    const live = value && withLiveFields(value, this.nowMsOf(key));
    if (live !== undefined && live !== value) this.amend(key, live);
    return live;
  }

  set(key: string, value: Value, database = this.database): void {
    const name = this.name(key, database);
    this.change(name).set(name, value);
  }

  /** Changes a part of a value that WATCH ignores. */
  amend(key: string, value: Value): void {
    this.changed ??= new Map(this.start.values);
    this.changed.set(this.name(key), value);
  }

  /** Two databases change places, with everything in them. */
  swap(first: number, second: number): void {
    const [before, other] = [this.placeOf(first), this.placeOf(second)];
    this.places.set(first, other).set(second, before);
  }

  /** Removes a value that exists. */
  remove(key: string): void {
    this.change(this.name(key)).delete(this.name(key));
  }

  /** The live keys. Expired ones are removed. This is no change for a client that found the key absent when it began to watch. */
  keys(): string[] {
    const prefix = this.name("");
    const live: string[] = [];
    for (const [name, value] of [...this.values]) {
      if (!name.startsWith(prefix)) continue;
      const key = name.slice(prefix.length);
      if (this.isLive(key, value)) live.push(key);
      else this.drop(name);
    }
    return live.sort();
  }

  /** Removes all values of the database, expired or not. */
  clear(): void {
    const prefix = this.name("");
    for (const name of [...this.values.keys()]) if (name.startsWith(prefix)) this.drop(name);
  }

  private drop(name: string): void {
    this.dropped.add(name);
    this.changed ??= new Map(this.start.values);
    this.changed.delete(name);
  }

  watch(watchSet: string, keys: readonly string[]): void {
    // A key that is removed here had expired before it was watched, so its removal does not count as a change.
    const seen = keys.map((key) => {
      const value = this.get(key);
      return [this.name(key), value === undefined ? "absent" : endOf(value)] as const;
    });
    this.tellWatches();
    this.written.clear();
    const before = this.watches.get(watchSet);
    // If a key is watched twice, its first state counts.
    const watched = new Map([...seen, ...(before?.keys ?? [])]);
    this.changeWatches().set(watchSet, { keys: watched, touched: before?.touched === true });
  }

  /** Ends a watch set. Returns whether one of its keys has changed. */
  unwatch(watchSet: string): boolean {
    const set = this.watches.get(watchSet);
    if (set === undefined) return false;
    this.changeWatches().delete(watchSet);
    return set.touched || [...set.keys].some(([name, seen]) => this.differs(name, seen));
  }

  private differs(name: string, seen: number | "absent"): boolean {
    if (seen !== "absent") return seen !== 0 && seen <= this.nowMs;
    // This only looks. An expired value counts as absent, but is not removed here.
    const value = this.values.get(name);
    return value !== undefined && isLiveAt(value, this.nowMs);
  }
}

function placeAndKey(name: string): [place: number, key: string] {
  const slash = name.indexOf("/");
  return [Number(name.slice(0, slash)), name.slice(slash + 1)];
}
