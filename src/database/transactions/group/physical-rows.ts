// Coordinators name logical databases. Here, the rows that they name get the physical databases of this group, and the effects
// of a transaction take place.
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  Space,
  databaseRange,
  decodeValueHeader,
  hasElementRows,
  needsKeyStamp,
  needsStamp,
  stamped,
  stampedKey,
  withVersion,
} from "../../../storage/engine/index";
import { NOTES_ROW, PLAIN_DATABASE, PLAIN_PHYSICAL, UNKNOWN_EVENT } from "../../kv/index";
import type { GroupSession, LockedKey, HlcTime, Session } from "../../kv/index";
import { databaseOfRow, rowInDatabase } from "../effects";
import type { Effect } from "../effects";
import type { TransactionKey } from "../protocol";
import { keyOfRow } from "../transaction-keys";
import { nameOf } from "./records";
import type { PreparedRecord } from "./records";

export function physicalRow(session: Session, key: ByteString): ByteString {
  const logical = databaseOfRow(key);
  return logical === undefined ? key : rowInDatabase(key, session.database(logical));
}

/** A range within one logical database. Its upper bound may be the beginning of the next database. */
export function physicalRange(
  session: Session,
  lower: ByteString,
  upper: ByteString,
): { lower: ByteString; upper: ByteString } {
  const logical = databaseOfRow(lower);
  if (logical === undefined) return { lower, upper };
  const physical = session.database(logical);
  return {
    lower: rowInDatabase(lower, physical),
    upper:
      databaseOfRow(upper) === logical
        ? rowInDatabase(upper, physical)
        : databaseRange(lower.charCodeAt(0), physical).upper,
  };
}

export function applyEffects(
  session: GroupSession,
  effects: readonly Effect[],
  { attempt, participants }: Pick<PreparedRecord, "attempt" | "participants">,
  commitTime: HlcTime,
): void {
  const { captured } = session.effects;
  if (captured !== undefined) captured.transaction = { name: nameOf(attempt), groups: participants };
  for (const effect of effects) {
    if (captured !== undefined) captured.event = eventOf(effect);
    if (effect.kind === "put" && effect.key === NOTES_ROW) captured?.noted(effect.value);
    else applyEffect(session, effect, commitTime);
  }
}

/** For a transaction without notes. The short forms of SET and MSET leave the version to the group. */
function eventOf(effect: Effect): string {
  if (effect.kind === "delete") return "del";
  const isHeader = effect.kind === "put" && effect.key.charCodeAt(0) === Space.header;
  return isHeader && decodeValueHeader(effect.value).versionMs === 0 ? "set" : UNKNOWN_EVENT;
}

function applyEffect(session: GroupSession, effect: Effect, commitTime: HlcTime): void {
  switch (effect.kind) {
    case "put":
      if (needsKeyStamp(effect.key))
        return session.put(stampedKey(effect.key, commitTime.ms, commitTime.counter), effect.value);
      return session.put(physicalRow(session, effect.key), versioned(session, effect, commitTime));
    case "delete":
      return session.delete(physicalRow(session, effect.key));
    case "deleteRange": {
      const { lower, upper } = physicalRange(session, effect.lower, effect.upper);
      return session.deleteRange(lower, upper);
    }
    case "flush":
      return assert(session.bulk.flushDatabases(effect.databases), "there are ids for empty databases");
    case "swap":
      // Two equal databases stand for a transaction that only locks all keys.
      if (effect.first !== effect.second) session.bulk.swapDatabases(effect.first, effect.second);
  }
}

/**
 * The rows of ordered keys get the commit time.
 *
 * A header without element rows gets a new version. So the coordinator needs to know nothing about a key to replace it by such a
 * value. Other versions come from the coordinator, which has read the key and therefore uses none twice.
 */
function versioned(
  session: Session,
  { key, value }: { key: ByteString; value: ByteString },
  commitTime: HlcTime,
): ByteString {
  if (needsStamp(key, value)) return stamped(value, commitTime.ms, commitTime.counter);
  if (key.charCodeAt(0) !== Space.header || hasElementRows(decodeValueHeader(value))) return value;
  const { versionMs, versionCounter } = session.newVersion();
  return withVersion(value, versionMs, versionCounter);
}

/** The keys that a transaction changes in a group. */
export interface Changes {
  readonly effects: readonly Effect[];
  readonly keys: readonly TransactionKey[];
  /** The transaction locks all keys, because it changes the map of databases, a library or a script, or it has read all keys. */
  readonly locksAll: boolean;
  /** It changes the map of databases, and with it all keys. */
  readonly changesDatabases: boolean;
  /** Some of its rows get the commit time. */
  readonly stamps: boolean;
}

export function changesOf(effects: readonly Effect[]): Changes {
  const keys = new Map<string, TransactionKey>();
  let locksAll = false;
  let changesDatabases = false;
  let stamps = false;
  for (const effect of effects) {
    if (effect.kind === "flush" || effect.kind === "swap") {
      locksAll = true;
      changesDatabases ||= effect.kind === "flush" || effect.first !== effect.second;
    }
    if (effect.kind !== "put" && effect.kind !== "delete") continue;
    const key = keyOfRow(effect.key);
    if (key !== undefined) keys.set(keyName(key), key);
    stamps ||= effect.kind === "put" && (needsStamp(effect.key, effect.value) || needsKeyStamp(effect.key));
  }
  return { effects, keys: [...keys.values()], locksAll, changesDatabases, stamps };
}

export function keyName({ database, userKey }: TransactionKey): string {
  return `${database}:${userKey}`;
}

/** `physical` has the ids of the logical databases. */
export function physicalOf(physical: readonly number[], logical: number): number {
  return logical === PLAIN_DATABASE ? PLAIN_PHYSICAL : physical[logical]!;
}

/** The locks of a transaction. `physical` has the ids of the logical databases. */
export function lockedKeys(
  physical: readonly number[],
  written: readonly TransactionKey[],
  read: readonly TransactionKey[],
): LockedKey[] {
  const locked =
    (isWritten: boolean) =>
    ({ database, userKey }: TransactionKey): LockedKey => ({
      database: physicalOf(physical, database),
      userKey,
      isWritten,
    });
  return [...written.map(locked(true)), ...read.map(locked(false))];
}
