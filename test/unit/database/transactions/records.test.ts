// Tests the formats of transactions: golden vectors, and records that are damaged or long.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bytesOf } from "../../../../src/base/primitives/index";
import { decodeEffects, encodeEffects } from "../../../../src/database/transactions/effects";
import type { Effect } from "../../../../src/database/transactions/effects";
import type { Attempt, HlcTime } from "../../../../src/database/transactions/protocol";
import {
  decodeRecords,
  floorRow,
  outcomeRow,
  preparedRows,
  takesPart,
} from "../../../../src/database/transactions/group/records";
import { CopiedRecords } from "../../../../src/database/transactions/index";
import { textOf, vectorsFolder } from "../../vectors";
import { attemptOf, putting } from "./groups";

interface Row {
  readonly key: string;
  readonly value: string;
}

/** Only in format 2. */
interface Additions {
  readonly time?: HlcTime;
  readonly isRemembered?: boolean;
}

interface TransactionVectors {
  /** Bytes within the effects are in hex. */
  readonly effects: readonly { readonly effects: readonly Effect[]; readonly bytes: string }[];
  readonly prepared: readonly (Row &
    Additions & {
      readonly attempt: Attempt;
      readonly participants: readonly number[];
      readonly read: readonly { readonly database: number; readonly userKey: string }[];
      readonly expiresMs: number;
      readonly effects: string;
    })[];
  readonly outcomes: readonly (Row &
    Additions & { readonly attempt: Attempt; readonly unfinished: readonly number[] })[];
  readonly forgottenFloors: TransactionVectors["floors"];
  readonly floors: readonly (Row & { readonly floor: HlcTime })[];
}

const file = join(vectorsFolder(), "transactions.json");
const vectors = JSON.parse(readFileSync(file, "utf8")) as TransactionVectors;

const rowOf = ({ key, value }: Row): [string, string] => [textOf(key), textOf(value)];

function unhex(effect: Effect): Effect {
  const fields = Object.entries(effect).map(([name, value]: [string, unknown]) => [
    name,
    typeof value === "string" && name !== "kind" ? textOf(value) : value,
  ]);
  return Object.fromEntries(fields) as Effect;
}

test("effects have the bytes of the golden vectors", () => {
  for (const { effects, bytes } of vectors.effects) {
    const expected = effects.map(unhex);
    expect(encodeEffects(expected).toString("hex")).toBe(bytes);
    expect(decodeEffects(Buffer.from(bytes, "hex"))).toEqual(expected);
  }
});

test("records have the bytes of the golden vectors", () => {
  for (const vector of vectors.prepared) {
    const read = vector.read.map(({ database, userKey }) => ({ database, userKey: textOf(userKey) }));
    const { key, value, ...fields } = vector;
    const record = { ...fields, read, effects: Buffer.from(vector.effects, "hex") };
    expect(preparedRows(record)).toEqual([rowOf({ key, value })]);
    expect(decodeRecords([rowOf(vector)]).prepared).toEqual([{ ...record, rowKeys: [textOf(key)] }]);
  }
  for (const vector of vectors.outcomes) {
    const { unfinished, time, isRemembered } = vector;
    expect(outcomeRow(vector)).toEqual(rowOf(vector));
    expect(decodeRecords([rowOf(vector)]).outcomes).toEqual([
      { attempt: expect.anything() as Attempt, unfinished, time, isRemembered },
    ]);
  }
  for (const vector of vectors.forgottenFloors) {
    expect(floorRow(vector.floor, "forgottenFloor")).toEqual(rowOf(vector));
    expect(decodeRecords([rowOf(vector)]).forgottenFloor).toEqual(vector.floor);
  }
  for (const vector of vectors.floors) {
    expect(floorRow(vector.floor)).toEqual(rowOf(vector));
    expect(decodeRecords([rowOf(vector)]).floor).toEqual(vector.floor);
  }
});

test("a long record is cut into several rows", () => {
  const effects = bytesOf("x".repeat(2_500_000));
  const rows = preparedRows({ attempt: attemptOf(1), participants: [1, 2], read: [], expiresMs: 0, effects });
  expect(rows.length).toBe(3);
  expect(decodeRecords(rows).prepared[0]!.effects.equals(effects)).toBe(true);
});

test("damaged effects and records are refused", () => {
  const { bytes } = vectors.effects[1]!;
  for (const damaged of [bytes.slice(0, -2), "02" + bytes.slice(2), "0109", "01030110"])
    expect(() => decodeEffects(Buffer.from(damaged, "hex"))).toThrow(/cannot be decoded/);
  const [key, value] = rowOf(vectors.prepared[1]!);
  for (const row of [
    [key, value.slice(0, 20)],
    [key, "\x03" + value],
    [key, "\x02\x02" + "\0".repeat(8) + value.slice(1)],
    ["\x30\x09", ""],
    ["\x30\x02ab", "\x01\0\0"],
  ] as const)
    expect(() => decodeRecords([row])).toThrow(/cannot be decoded/);
});

test("a group takes part in a transaction until every replica has forgotten it", () => {
  const attempt = attemptOf(1);
  const effects = Buffer.alloc(0);
  const prepared = preparedRows({ attempt, participants: [2, 3], read: [], expiresMs: 0, effects });
  const outcome = outcomeRow({ attempt, unfinished: [3] });
  const isBusy = (group: number, rows: Readonly<Record<number, readonly (readonly [string, string])[]>>) => {
    const scan = (replica: number) => {
      const found = [...(rows[replica] ?? []), floorRow({ ms: 9, counter: 0 })];
      return { keys: found.map(([key]) => key), values: found.map(([, value]) => value), done: true };
    };
    return takesPart({ scan }, [1, 2, 3, 4], group);
  };
  expect([2, 3, 4].map((group) => isBusy(group, {}))).toEqual([false, false, false]);
  // Group 2 is the home. Group 3 waits for the outcome, or has to answer.
  expect([2, 3, 4].map((group) => isBusy(group, { 3: prepared }))).toEqual([true, true, false]);
  expect([2, 3, 4].map((group) => isBusy(group, { 2: [outcome] }))).toEqual([true, true, false]);
});

test("a standby counts a transaction as open, with its latest time, until all groups have prepared", () => {
  const copies = new CopiedRecords();
  const prepare = (group: number, ms: number) => {
    copies.load({ scan: () => ({ keys: [], values: [], done: true }) }, group);
    const effects = encodeEffects([putting("key", "value")]);
    const record = { attempt: attemptOf(1), participants: [1, 2, 3], read: [], expiresMs: 0, effects };
    for (const row of preparedRows({ ...record, time: { ms, counter: 0 } })) copies.change(group, ...row);
    const { happened, open } = copies.unended();
    return [happened.map((each) => each.group), open.map((time) => time?.ms)];
  };
  expect(prepare(1, 20)).toEqual([[], [20]]);
  expect(prepare(2, 10)).toEqual([[], [20]]);
  expect(prepare(3, 30)).toEqual([[1, 2, 3], []]);
});
