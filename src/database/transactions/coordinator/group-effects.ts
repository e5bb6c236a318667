// Divides the effects of a transaction among the groups that own the keys.
//
// The effects come as the payload of a log entry, which the evaluator of the transaction has proposed. Its map of databases
// began as the identity. If the transaction has changed it, each group makes the same change first. Then rows follow, which name
// the logical databases after the change.
//
// Example: SET a 1, FLUSHDB 0, SWAPDB 0 1, SET b 2 (all in database 0, which has the contents of database 1 at the end).
//
//   payload    put a in 0 · map [1, 16, 2 …] · put b in 1
//   effects    delete a in 0 · swap 0 1 · flush 1 · put b in 0
//
// No logical database has the rows of a any more, so they are left out. Only its deletion remains, for clients that watch it.
import { textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { FIRST_GROUP, ownerOfRow } from "../../routing/index";
import type { RowRoutes } from "../../routing/index";
import {
  MetaField,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  TombstoneKind,
  USER_ROWS,
  headerKeyOfElement,
  metaKey,
  readPayloadHeader,
} from "../../../storage/engine/index";
import {
  LOGICAL_DATABASES,
  NOTES_ROW,
  authorOf,
  authorRow,
  divideNotes,
  physicalDatabases,
} from "../../kv/index";
import { databaseOfRow, rowInDatabase } from "../effects";
import type { Effect } from "../effects";
import type { HlcTime } from "../protocol";

export interface DividedEffects {
  /** Above all versions in the effects. */
  readonly clock: HlcTime;
  readonly byGroup: ReadonlyMap<number, readonly Effect[]>;
  /** The header keys of all changed keys, as the transaction's own evaluator names them. */
  readonly headers: ReadonlySet<ByteString>;
}

const DATABASES = metaKey(MetaField.databases);
const AUTHOR = metaKey(MetaField.author);
/** Changes nothing, but locks the map of databases, and with it all keys. So two changes of shared rows have the same order everywhere. */
export const LOCK_ALL_KEYS: Effect = { kind: "swap", first: 0, second: 0 };
const DATABASE_TOMBSTONE = String.fromCharCode(Space.tombstone, TombstoneKind.database);

export function divideEffects(
  payload: Buffer,
  routes: RowRoutes,
  allGroups: readonly number[],
): DividedEffects {
  const { operationCount, hlcMs, hlcCounter } = readPayloadHeader(payload);
  const operations = (): OperationReader =>
    new OperationReader(payload, PAYLOAD_HEADER_BYTES, payload.length, operationCount);
  const physical = lastMap(payload, operations());
  const byGroup = new Map<number, Effect[]>();
  const headers = new Set<ByteString>();
  const effectsOf = (group: number): Effect[] => {
    let effects = byGroup.get(group);
    if (effects === undefined) {
      effects = [];
      byGroup.set(group, effects);
    }
    return effects;
  };
  const toAllGroups = (effects: readonly Effect[]): void => {
    for (const group of allGroups) for (const effect of effects) effectsOf(group).push(effect);
  };
  if (physical !== undefined) {
    for (const key of flushedHeaders(payload, operations(), physical))
      effectsOf(ownerOfRow(key, routes)).push({ kind: "delete", key });
    toAllGroups(changesOf(physical));
  }
  let changesShared = false;
  let notes: ByteString | undefined;
  for (const reader = operations(); reader.next();) {
    const key = textOf(payload, reader.keyStart, reader.keyEnd);
    if (key === AUTHOR) sign(byGroup, authorOf(payload, reader));
    if (key === NOTES_ROW) notes = textOf(payload, reader.valueStart, reader.valueEnd);
    const target = targetOf(key, physical);
    if (target === undefined) continue;
    const value = textOf(payload, reader.valueStart, reader.valueEnd);
    const effect = effectOf(reader.tag, target, value, physical);
    if (isSharedRow(key)) {
      if (!changesShared) toAllGroups([LOCK_ALL_KEYS]);
      changesShared = true;
      toAllGroups([effect]);
    } else effectsOf(ownerOfRow(key, routes)).push(effect);
    const space = key.charCodeAt(0);
    if (space === Space.header) headers.add(key);
    else if (space === Space.element) headers.add(headerKeyOfElement(key));
  }
  if (notes !== undefined) {
    const divided = divideNotes(notes, (slot) => routes.siteOf(slot).group);
    // Two swaps may cancel each other. Feeds still need them in all groups, and in one order.
    if (divided.hasBarrier) toAllGroups([LOCK_ALL_KEYS]);
    for (const [group, effects] of byGroup)
      effects.push({ kind: "put", key: NOTES_ROW, value: divided.partOf(group) });
  }
  return { clock: { ms: hlcMs, counter: hlcCounter }, byGroup, headers };
}

/** The client has marked its changes (`Session.sign`). The part of each group gets a mark of its own. */
function sign(byGroup: ReadonlyMap<number, Effect[]>, author: ByteString): void {
  for (const effects of byGroup.values()) {
    const operations = effects.filter(({ kind }) => kind !== "flush" && kind !== "swap");
    const [key, value] = authorRow(author, operations.length);
    effects.push({ kind: "put", key, value });
  }
}

/** Divides puts and deletes of headers among the groups of their keys. */
export function effectsByGroup(
  effects: readonly Effect[],
  routes: RowRoutes,
): ReadonlyMap<number, readonly Effect[]> {
  const byGroup = new Map<number, Effect[]>();
  for (const effect of effects) {
    const group = groupOfEffect(effect, routes);
    const others = byGroup.get(group);
    if (others === undefined) byGroup.set(group, [effect]);
    else others.push(effect);
  }
  return byGroup;
}

export function groupOfEffect(effect: Effect, routes: RowRoutes): number {
  return "key" in effect ? ownerOfRow(effect.key, routes) : FIRST_GROUP;
}

function effectOf(
  tag: number,
  key: ByteString,
  value: ByteString,
  physical: readonly number[] | undefined,
): Effect {
  if (tag === OperationTag.put) return { kind: "put", key, value };
  if (tag === OperationTag.delete) return { kind: "delete", key };
  return { kind: "deleteRange", lower: key, upper: targetOf(value, physical) ?? value };
}

/** Whether every group has a copy of the row. */
export function isSharedRow(key: ByteString): boolean {
  return key.charCodeAt(0) === Space.meta && USER_ROWS.inEveryGroup.includes(key.slice(0, 2));
}

/** The physical databases at the end, if the transaction has changed them. */
function lastMap(payload: Buffer, reader: OperationReader): readonly number[] | undefined {
  let map: readonly number[] | undefined;
  while (reader.next()) {
    // Nearly all rows are those of keys.
    if (payload[reader.keyStart] !== Space.meta) continue;
    if (textOf(payload, reader.keyStart, reader.keyEnd) !== DATABASES) continue;
    map = physicalDatabases(textOf(payload, reader.valueStart, reader.valueEnd));
  }
  return map;
}

/**
 * The headers that the transaction writes and then flushes. They name the logical databases before the change of the map, and only
 * those that lose all their keys anyway. A flush alone does not concern a client that watches an absent key.
 */
function flushedHeaders(
  payload: Buffer,
  reader: OperationReader,
  last: readonly number[],
): ReadonlySet<ByteString> {
  const headers = new Set<ByteString>();
  let map: readonly number[] | undefined;
  while (reader.next()) {
    const key = textOf(payload, reader.keyStart, reader.keyEnd);
    if (key === DATABASES) map = physicalDatabases(textOf(payload, reader.valueStart, reader.valueEnd));
    if (key.charCodeAt(0) !== Space.header || targetOf(key, last) !== undefined) continue;
    const header = targetOf(key, map);
    if (header !== undefined && targetOf(header, last) === undefined) headers.add(header);
  }
  return headers;
}

/** The swaps and flushes that turn the identity into this map. */
function changesOf(physical: readonly number[]): Effect[] {
  const changes: Effect[] = [];
  const current = Array.from({ length: LOGICAL_DATABASES }, (_, at) => at);
  const flushed: number[] = [];
  physical.forEach((wanted, at) => {
    if (wanted >= LOGICAL_DATABASES) return void flushed.push(at);
    const from = current.indexOf(wanted);
    if (from === at) return;
    current[from] = current[at]!;
    current[at] = wanted;
    changes.push({ kind: "swap", first: at, second: from });
  });
  if (flushed.length > 0) changes.push({ kind: "flush", databases: flushed });
  return changes;
}

/** The key that the row has in its group. undefined if the group does without the row. */
function targetOf(key: ByteString, physical: readonly number[] | undefined): ByteString | undefined {
  // Each group writes its own map, and tombstones for the databases that it has emptied.
  if (key === DATABASES || key.startsWith(DATABASE_TOMBSTONE)) return undefined;
  if (key === AUTHOR || key === NOTES_ROW) return undefined;
  const database = databaseOfRow(key);
  if (database === undefined || physical === undefined) return key;
  const logical = physical.indexOf(database);
  return logical < 0 ? undefined : rowInDatabase(key, logical);
}
