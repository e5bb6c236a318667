// The rows and the payloads of ordered keys against test/vectors/ordered.json, which was computed without Basalt's own code.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { orderedOperations } from "../../../../../src/protocols/grpc/ordered/operations/all-operations";
import * as rows from "../../../../../src/protocols/grpc/ordered/row-formats";
import { ZERO_TIME, numberOf, timestampOf } from "../../../../../src/protocols/grpc/ordered/timestamps";
import { bytesOf } from "../../../../../src/base/primitives/index";
import { textOf, vectorsFolder } from "../../../vectors";

const HEX = JSON.parse(readFileSync(join(vectorsFolder(), "ordered.json"), "utf8")) as Record<string, string>;
const vector = (name: string): string => textOf(HEX[name]!);
const KEY = "k\0\xff";
const EARLY = timestampOf(0x019b76daa8000005n);
const LATE = timestampOf(0x019b76daf001fffen);

test("keys", () => {
  const keys = {
    headKey: rows.headKey(KEY),
    versionKey: rows.versionKey(KEY, EARLY),
    markerKey: rows.versionKey(KEY, ZERO_TIME),
    intentKey: rows.intentKey(KEY),
    transactionKey: rows.transactionKey(EARLY),
    horizonKey: rows.horizonKey(7),
    lastTimestampKey: rows.lastTimestampKey(1),
    longValueKey: rows.longValueKey(KEY, EARLY),
  };
  for (const [name, key] of Object.entries(keys)) expect([name, key]).toEqual([name, vector(name)]);
  expect([rows.keyOfVersion(keys.versionKey), rows.startOfTransaction(keys.transactionKey)]).toEqual([
    KEY,
    EARLY,
  ]);
});

function expectFormat<T>(
  name: string,
  value: T,
  encode: (value: T) => string,
  decode: (row: string) => T,
): void {
  expect([name, encode(value), decode(vector(name))]).toEqual([name, vector(name), value]);
  expect(() => decode(`\x02${vector(name).slice(1)}`)).toThrow("cannot be decoded");
  expect(() => decode(vector(name).slice(0, 1))).toThrow("cannot be decoded");
}

test("values; an unknown format and a cut row are refused", () => {
  const contents = {
    deleted: rows.DELETED,
    short: rows.shortContent("v"),
    long: rows.longContent(EARLY, 2 ** 24),
  };
  for (const [name, content] of Object.entries(contents)) {
    expectFormat(
      name,
      { time: LATE, content },
      ({ time }) => rows.encodeTimed(time, content),
      rows.decodeTimed,
    );
  }
  expectFormat(
    "intent",
    { start: EARLY, deadline: LATE, content: contents.short },
    rows.encodeIntent,
    rows.decodeIntent,
  );
  for (const state of [
    { phase: "open", user: "app", keys: [KEY, "b"] },
    { phase: "committed", user: "app", keys: [] },
    { phase: "rolledBack", user: "", keys: [] },
  ] as const) {
    expectFormat<rows.TransactionState>(state.phase, state, rows.encodeState, rows.decodeState);
  }
  expectFormat(
    "horizon",
    { time: LATE, collectedBytes: 5 * 2 ** 32 + 9 },
    rows.HORIZON.encode.bind(rows.HORIZON),
    rows.HORIZON.decode.bind(rows.HORIZON),
  );
  expect(rows.encodeLastTimestamp(LATE)).toBe(vector("lastTimestamp"));
});

test("payloads", () => {
  const { put, get, scanPage, preWrite, commit, rollback } = orderedOperations(
    () => ({ groups: [], ranges: [] }),
    {
      retentionMs: 1,
      transactionLifeMs: 1,
    },
  );
  const mutation = { key: KEY, value: "v" };
  const transaction = { start: EARLY, user: "app" };
  const page = {
    start: "a",
    end: "",
    at: EARLY,
    isClients: false,
    reverse: true,
    keysOnly: false,
    limit: 10,
    heads: 14,
  };
  const payloads = {
    putInput: put.codec.encodeInput(mutation),
    getInput: get.codec.encodeInput({ key: KEY, group: 12, at: EARLY, isClients: true }),
    pageInput: scanPage.codec.encodeInput(page),
    pageOutput: scanPage.codec.encodeOutput({
      status: "read",
      entries: [mutation],
      rest: { start: "a", end: KEY },
    }),
    preWriteInput: preWrite.codec.encodeInput({
      ...transaction,
      lockTtlMs: 30_000,
      mutations: [mutation, { key: "b", value: null }],
    }),
    commitInput: commit.codec.encodeInput({ ...transaction, keys: [KEY] }),
    rollbackInput: rollback.codec.encodeInput(transaction),
    verdict: commit.codec.encodeOutput({ status: "obstructed", obstacles: [{ key: KEY, reason: "newer" }] }),
  };
  for (const [name, bytes] of Object.entries(payloads))
    expect([name, bytes.toString("hex")]).toEqual([name, HEX[name]]);
  const whole = vector("preWriteInput");
  for (let length = 0; length < whole.length; length++) {
    expect(() => preWrite.codec.decodeInput(bytesOf(whole.slice(0, length)))).toThrow("cannot be decoded");
  }
});

test.each([1n, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n])(
  "the timestamp %s keeps all its bits",
  (number) => {
    expect(numberOf(timestampOf(number))).toBe(number);
  },
);
