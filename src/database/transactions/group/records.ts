// The rows in which a group remembers transactions over several groups. README.md, "Formats", describes them.
//
//   prepared record   the group has promised to take part. It is deleted when the transaction ends in this group.
//   outcome           the transaction is committed, and these groups may not have logged that yet
//   floor             the group refuses every attempt that started at or before it
//   forgotten floor   only in the home: it may have forgotten the commit of an attempt that started at or before it
import {
  BasaltError,
  ByteReader,
  assert,
  byteString,
  bytesOf,
  putU16,
  putU48,
  putU64,
  textOf,
} from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  Space,
  notInMemory,
  packString,
  u16String,
  u32String,
  versionBytes,
} from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { FIRST_TIME, NAMED_KEY_BYTES, PREPARED_RECORD, isLater } from "../../kv/index";
import type { Attempt, HlcTime, TransactionKey } from "../protocol";

export interface PreparedRecord {
  readonly attempt: Attempt;
  readonly participants: readonly number[];
  /** Keys that are not in `effects`. */
  readonly read: readonly TransactionKey[];
  /** The transaction has seen a key alive that expires at this time. 0 if there is none. Of several keys, the first one counts. */
  readonly expiresMs: number;
  readonly effects: Buffer;
  /** Only if the effects stamp rows: a fresh value of the group's clock. */
  readonly time?: HlcTime | undefined;
  /** The home remembers a commit until the coordinator has confirmed it. */
  readonly isRemembered?: boolean;
}

export interface OutcomeRecord {
  readonly attempt: Attempt;
  /** The groups that have not logged the end yet. */
  readonly unfinished: readonly number[];
  /** The commit time, if the transaction stamps rows. */
  readonly time?: HlcTime | undefined;
  /** The coordinator has not confirmed the commit, and may still ask for it. */
  readonly isRemembered?: boolean;
}

/** The fields that format 2 adds to both kinds of records. */
type Additions = Pick<OutcomeRecord, "time" | "isRemembered">;

type Row = readonly [key: ByteString, value: ByteString];

const PAGE = { maxRows: 1000, maxBytes: 4 * 1024 * 1024 } as const;

const FORMAT = 1;
const FORMAT_WITH_ADDITIONS = 2;
const REMEMBERED_FLAG = 1;
const RecordKind = { prepared: PREPARED_RECORD, outcome: 2, floor: 3, forgottenFloor: 4 } as const;
/** A longer prepared record is cut into several rows. */
const PART_BYTES = 1024 * 1024;

export const RECORD_RANGE = {
  lower: String.fromCharCode(Space.transaction),
  upper: String.fromCharCode(Space.transaction + 1),
} as const;

const nameBytes = Buffer.alloc(32);

/** Names an attempt among all of the cluster. Names sort by the time when the attempts started. */
export function nameOf(attempt: Attempt): ByteString {
  const { started, node, number } = attempt;
  putU48(nameBytes, 0, started.ms);
  putU16(nameBytes, 6, started.counter);
  putU64(nameBytes, 8, node);
  putU64(nameBytes, 16, attempt.process);
  putU64(nameBytes, 24, number);
  return textOf(nameBytes, 0, nameBytes.length);
}

function u64String(value: number): ByteString {
  return u32String(Math.floor(value / 0x1_0000_0000)) + u32String(value % 0x1_0000_0000);
}

function keyOf(kind: number, attempt: Attempt): ByteString {
  return String.fromCharCode(Space.transaction, kind) + nameOf(attempt);
}

// ── Encoding ────────────────────────────────────────────────────────────────────────────────────────────────────────

export function preparedRows(record: PreparedRecord): Row[] {
  const { attempt, participants, read, expiresMs, effects } = record;
  const head =
    formatOf(record) +
    versionBytes(attempt.age.ms, attempt.age.counter) +
    u64String(expiresMs) +
    u16String(participants.length) +
    participants.map(u32String).join("") +
    u32String(read.length) +
    read.map(({ database, userKey }) => String.fromCharCode(database) + packString(userKey)).join("");
  const value = head + byteString(effects, 0, effects.length);
  const key = keyOf(RecordKind.prepared, attempt);
  const rows: Row[] = [];
  for (let at = 0; at < value.length; at += PART_BYTES)
    rows.push([key + u32String(rows.length), value.slice(at, at + PART_BYTES)]);
  return rows;
}

export function outcomeRow(record: OutcomeRecord): Row {
  const { attempt, unfinished } = record;
  const value = formatOf(record) + u16String(unfinished.length) + unfinished.map(u32String).join("");
  return [keyOf(RecordKind.outcome, attempt), value];
}

/** A record without additions has format 1, which every release can read. */
function formatOf({ time, isRemembered = false }: Additions): ByteString {
  if (time === undefined && !isRemembered) return String.fromCharCode(FORMAT);
  const { ms, counter } = time ?? FIRST_TIME;
  return (
    String.fromCharCode(FORMAT_WITH_ADDITIONS, isRemembered ? REMEMBERED_FLAG : 0) + versionBytes(ms, counter)
  );
}

export function floorRow({ ms, counter }: HlcTime, kind: "floor" | "forgottenFloor" = "floor"): Row {
  return [
    String.fromCharCode(Space.transaction, RecordKind[kind]),
    String.fromCharCode(FORMAT) + versionBytes(ms, counter),
  ];
}

// ── Decoding ────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Everything that a group remembers about transactions. */
export interface StoredRecords {
  readonly prepared: readonly (PreparedRecord & { readonly rowKeys: readonly ByteString[] })[];
  readonly outcomes: readonly OutcomeRecord[];
  readonly floor: HlcTime;
  readonly forgottenFloor: HlcTime;
}

/** Reads what this node's replica of a group remembers. */
export function readRecords(storage: Pick<Storage, "scan">, group: number): StoredRecords {
  return decodeRecords(recordRows(storage, group));
}

export function recordRows(storage: Pick<Storage, "scan">, group: number): readonly Row[] {
  const rows: Row[] = [];
  let { lower } = RECORD_RANGE;
  for (;;) {
    const page = storage.scan(group, { lower, upper: RECORD_RANGE.upper, ...PAGE }, "anywhere");
    assert(page !== notInMemory, "a read that may block is answered");
    page.keys.forEach((key, at) => rows.push([key, page.values[at]!]));
    if (page.done) return rows;
    lower = page.keys[page.keys.length - 1]! + "\0";
  }
}

/**
 * Whether `group` still takes part in a transaction that a replica on this node remembers. Then nobody may remove it: it may be the only one that
 * knows the outcome, or another group may wait for its answer.
 */
export function takesPart(
  storage: Pick<Storage, "scan">,
  replicas: readonly number[],
  group: number,
): boolean {
  return replicas.some((replica) => {
    if (replica !== group) return partnersOf(storage, replica).includes(group);
    const { prepared, outcomes } = readRecords(storage, replica);
    return prepared.length + outcomes.length > 0;
  });
}

/** Takes all rows in `RECORD_RANGE`, in their order. Throws BasaltError CORRUPT_ROW. */
export function decodeRecords(rows: readonly Row[]): StoredRecords {
  const parts = new Map<ByteString, Row[]>();
  const outcomes: OutcomeRecord[] = [];
  let floor = FIRST_TIME;
  let forgottenFloor = FIRST_TIME;
  for (const row of rows) {
    const [key, value] = row;
    switch (key.charCodeAt(1)) {
      case RecordKind.prepared: {
        const name = key.slice(0, NAMED_KEY_BYTES);
        const others = parts.get(name);
        if (others === undefined) parts.set(name, [row]);
        else others.push(row);
        break;
      }
      case RecordKind.outcome:
        outcomes.push(decodeOutcome(key, value));
        break;
      case RecordKind.floor:
        floor = decodeFloor(value);
        break;
      case RecordKind.forgottenFloor:
        forgottenFloor = decodeFloor(value);
        break;
      default:
        throw corrupt();
    }
  }
  const prepared = [...parts].map(([key, values]) => ({
    ...decodePrepared(key, values.map(([, value]) => value).join("")),
    rowKeys: values.map(([rowKey]) => rowKey),
  }));
  return { prepared, outcomes, floor, forgottenFloor };
}

function decodePrepared(key: ByteString, value: ByteString): PreparedRecord {
  const bytes = bytesOf(value);
  const reader = new ByteReader(bytes);
  const additions = additionsIn(reader);
  const age = timeIn(reader);
  const expiresMs = reader.u64();
  const participants = Array.from({ length: reader.u16() }, () => reader.u32());
  const read: TransactionKey[] = [];
  for (let left = reader.u32(); left > 0 && !reader.failed; left--) {
    const database = reader.u8();
    const length = reader.varint();
    const start = reader.skip(length);
    read.push({ database, userKey: reader.failed ? "" : byteString(bytes, start, start + length) });
  }
  if (reader.failed) throw corrupt();
  const effects = bytes.subarray(reader.at);
  return { attempt: attemptIn(key, age), participants, read, expiresMs, effects, ...additions };
}

function decodeOutcome(key: ByteString, value: ByteString): OutcomeRecord {
  const reader = new ByteReader(bytesOf(value));
  const additions = additionsIn(reader);
  const unfinished = Array.from({ length: reader.u16() }, () => reader.u32());
  if (reader.failed || reader.remaining > 0) throw corrupt();
  const attempt = attemptIn(key, FIRST_TIME);
  return { attempt: { ...attempt, age: attempt.started }, unfinished, ...additions };
}

function decodeFloor(value: ByteString): HlcTime {
  const reader = new ByteReader(bytesOf(value));
  if (reader.u8() !== FORMAT) throw corrupt();
  const floor = timeIn(reader);
  if (reader.failed || reader.remaining > 0) throw corrupt();
  return floor;
}

/** Reads the format of a record, and the additions if it has some. */
function additionsIn(reader: ByteReader): Additions {
  const format = reader.u8();
  if (format === FORMAT) return {};
  const flags = reader.u8();
  if (format !== FORMAT_WITH_ADDITIONS || flags > REMEMBERED_FLAG) throw corrupt();
  const time = timeIn(reader);
  return { time: isLater(time, FIRST_TIME) ? time : undefined, isRemembered: flags === REMEMBERED_FLAG };
}

function timeIn(reader: ByteReader): HlcTime {
  return { ms: reader.u48(), counter: reader.u16() };
}

function attemptIn(key: ByteString, age: HlcTime): Attempt {
  const reader = new ByteReader(bytesOf(key), 2);
  const attempt = {
    started: timeIn(reader),
    node: reader.u64(),
    process: reader.u64(),
    number: reader.u64(),
    age,
  };
  if (reader.failed || reader.remaining > 0) throw corrupt();
  return attempt;
}

function corrupt(): BasaltError {
  return new BasaltError(
    "CORRUPT_ROW",
    "The stored record of a transaction cannot be decoded. Restore this node from another copy.",
  );
}

/** The groups that take part in the transactions which this replica remembers. */
export function partnersOf(storage: Pick<Storage, "scan">, replica: number): number[] {
  const { prepared, outcomes } = readRecords(storage, replica);
  return [
    ...prepared.flatMap(({ participants }) => participants),
    ...outcomes.flatMap(({ unfinished }) => unfinished),
  ];
}
