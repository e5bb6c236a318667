// The keys that the rows of a lone node show, with all its shards together.
import { SLOT_COUNT, assert, slotOfString } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { OWNERSHIP_ROW, decodeOwnership, readPendingPart } from "../../../src/database/kv/index";
import type { OwnershipRow } from "../../../src/database/kv/index";
import type { FullNode } from "../../../src/server/protocol-wiring/index";
import {
  MetaField,
  Space,
  databaseOfKey,
  decodeValueHeader,
  metaKey,
  notInMemory,
  userKeyOfHeader,
} from "../../../src/storage/engine/index";
import type { Storage } from "../../../src/storage/engine/index";
import { readRecords } from "../../../src/database/transactions/group/records";
import { decodeTimed } from "../../../src/protocols/grpc/ordered/row-formats";
import { numberOf } from "../../../src/protocols/grpc/ordered/timestamps";
import { logicalDatabases } from "../checks/final-checks";
import { decodeValue } from "../checks/stored-values";
import { isLiveAt } from "../reference/state";
import type { State, Value } from "../reference/state";
import { DATABASES } from "../workload/workload";

/** A key is read from the group that owns it. Keys that have expired at `nowMs` are left out, because the sweeper may have begun with them. */
export function storedState({ shards, options }: FullNode, nowMs: number): State {
  const { storage } = options.disk;
  const values = new Map<string, Value>();
  for (const { group } of shards.groups.all) {
    const logical = logicalDatabases(rowOf(storage, group, metaKey(MetaField.databases)) ?? undefined);
    const owned = ownershipOf(storage, group)?.owned;
    const elements = new Map(
      [Space.element, Space.label].flatMap((space) => [...rowsIn(storage, group, space)]),
    );
    for (const [key, row] of rowsIn(storage, group, Space.header)) {
      const [database, userKey, header] = [databaseOfKey(key), userKeyOfHeader(key), decodeValueHeader(row)];
      const number = DATABASES.find((each) => each === logical.get(database));
      if (number === undefined || owned?.hasSlot(slotOfString(userKey)) === false) continue;
      if (header.expiryMs !== 0 && header.expiryMs <= nowMs) continue;
      const value = decodeValue(elements, { database, userKey, header }, () => undefined, nowMs + 1);
      assert(!values.has(`${number}/${userKey}`), `only one group owns ${userKey}`);
      if (isLiveAt(value, nowMs)) values.set(`${number}/${userKey}`, value);
    }
  }
  return { values, watches: new Map() };
}

/** Whether every slot has an owner. `storedState` shows a missing owner only if the slot has a key. */
export function hasAllSlots({ shards, options }: FullNode): boolean {
  const owned = shards.groups.all.map(({ group }) => ownershipOf(options.disk.storage, group)?.owned);
  return owned.includes(undefined) || owned.reduce((sum, each) => sum + each!.slotCount, 0) >= SLOT_COUNT;
}

/** The time of the last write of each ordered key. */
export function orderedWrites({ shards, options }: FullNode): (readonly [key: ByteString, at: bigint])[] {
  return shards.groups.all
    .flatMap(({ group }) => [...rowsIn(options.disk.storage, group, Space.ordered)])
    .map(([key, row]) => [key.slice(1), numberOf(decodeTimed(row).time)]);
}

/** No transaction, round or cutover is half done. */
export function isSettled({ shards, options }: FullNode): boolean {
  const { storage } = options.disk;
  return shards.groups.all.every(
    ({ group }) =>
      readRecords(storage, group).prepared.length === 0 &&
      readPendingPart(storage, group) === undefined &&
      ownershipOf(storage, group)?.move?.phase !== "released",
  );
}

function ownershipOf(storage: Storage, group: number): OwnershipRow | undefined {
  return decodeOwnership(rowOf(storage, group, OWNERSHIP_ROW));
}

function rowOf(storage: Storage, group: number, key: ByteString): ByteString | null {
  const row = storage.get(group, key, "anywhere");
  assert(row !== notInMemory, "a read that may block is answered");
  return row;
}

function rowsIn(storage: Storage, group: number, space: number): Map<ByteString, ByteString> {
  const [lower, upper] = [String.fromCharCode(space), String.fromCharCode(space + 1)];
  const page = storage.scan(group, { lower, upper, maxRows: 1_000_000, maxBytes: 1 << 30 }, "anywhere");
  assert(page !== notInMemory && page.done, "a read that may block is answered");
  return new Map(page.keys.map((key, at) => [key, page.values[at]!]));
}
