// Tests that every encoding of Redis's values is read, and that damaged ones are refused without harm.
import fc from "fast-check";
import {
  Crc64,
  LzfDecoder,
  PAYLOAD_END_BYTES,
  RdbInput,
  RdbOutput,
  RdbType,
  StreamReader,
  elementPages,
  hasChecksum,
  kindOf,
  payloadEnd,
  payloadType,
} from "../../../../src/formats/rdb/index";
import { skipValue } from "../../../../src/formats/rdb/value-end";
import { RdbCutShort } from "../../../../src/formats/rdb/errors";
import { currentValues, redisValues } from "./redis-values";
import type { RedisValue } from "./redis-values";

const VALUES = [...redisValues(), ...currentValues().values];

function typeOf(payload: Buffer): number {
  return payloadType(payload, 0, payload.length);
}

/** The value in the form of the vectors. */
function stringsOf(input: RdbInput, type: number): readonly string[] {
  const kind = kindOf(type);
  if (kind === "string") return [input.string()];
  if (kind === "stream") return streamLines(input, type);
  const strings: string[] = [];
  for (const page of elementPages(input, type)) {
    page.strings.forEach((text, at) => {
      strings.push(text);
      if (kind === "zset") strings.push(page.scores[at]!.toString());
      if (page.expiries.length > 0 && at % 2 === 1) strings.push(page.expiries[at >> 1]!.toString());
    });
  }
  return kind === "set" ? strings.sort() : strings;
}

function idText(id: string): string {
  const bytes = Buffer.from(id, "latin1");
  return `${bytes.readBigUInt64BE(0)}-${bytes.readBigUInt64BE(8)}`;
}

/** The same lines as in redis-values.py. */
function streamLines(input: RdbInput, type: number): readonly string[] {
  const reader = new StreamReader(input, type);
  const lines: string[] = [];
  for (const entries of reader.entries()) {
    for (const { id, fields } of entries) lines.push([idText(id), ...fields].join(" "));
  }
  const { length, lastId, highestDeletedId, entriesAdded } = reader.state();
  const deleted = highestDeletedId === undefined ? "0-0" : idText(highestDeletedId);
  lines.push(`${idText(lastId)} ${deleted} ${entriesAdded ?? length}`);
  for (const group of reader.groups(1_000_000)) {
    if (group === undefined) continue;
    const { name, lastId: last, entriesRead, consumers, pending } = group;
    // Redis estimates the number for streams that lack it.
    lines.push(`group ${name} ${idText(last)} ${entriesRead ?? (type === RdbType.stream ? 1 : "unknown")}`);
    for (const { id, consumer, atMs, count } of pending) {
      lines.push(`pending ${idText(id)} ${consumers[consumer]!.name} ${atMs} ${count}`);
    }
    for (const { name: consumer, seenMs } of consumers) lines.push(`consumer ${consumer} ${seenMs}`);
  }
  Array.from(reader.producers(Infinity));
  return lines;
}

/** Pairs of a sorted set as numbers and in one order. */
function comparable(kind: string, strings: readonly string[]): readonly string[] {
  if (kind !== "zset") return strings;
  const pairs: string[] = [];
  for (let at = 0; at < strings.length; at += 2) {
    const score = strings[at + 1]!.replace(/^(-?)inf$/, "$1Infinity");
    pairs.push(`${strings[at]} ${Number(score)}`);
  }
  return pairs.sort();
}

function errorOf(run: () => void): unknown {
  try {
    run();
    return undefined;
  } catch (error) {
    return error;
  }
}

describe("values of Redis", () => {
  test.each(VALUES.map((value): [string, RedisValue] => [value.name, value]))("%s is read", (_, value) => {
    const payload = Buffer.from(value.payload, "hex");
    const sum = new Crc64().add(payload, 0, payload.length - 8);
    expect(hasChecksum(sum, payload, payload.length)).toBe(true);
    const end = payload.length - PAYLOAD_END_BYTES;
    const input = new RdbInput(payload, 1, end);
    expect(kindOf(typeOf(payload))).toBe(value.kind);
    expect(comparable(value.kind, stringsOf(input, typeOf(payload)))).toEqual(
      comparable(value.kind, value.strings),
    );
    expect(input.at).toBe(end);
    const skipped = new RdbInput(payload, 1, end);
    skipValue(skipped, typeOf(payload));
    expect(skipped.at).toBe(end);
  });

  test("a damaged value gives an error or other elements, and never much more than its bytes", async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...VALUES),
        fc.array(fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 })), { minLength: 1, maxLength: 4 }),
        (value, changes) => {
          const payload = Buffer.from(value.payload, "hex");
          const end = payload.length - PAYLOAD_END_BYTES;
          if (end === 1) return;
          for (const [at, byte] of changes) payload[1 + (at % (end - 1))] = byte;
          const attempts = [
            () => {
              const strings = stringsOf(new RdbInput(payload, 1, end), typeOf(payload));
              expect(strings.join("").length).toBeLessThan(100 * payload.length + 100);
            },
            () => skipValue(new RdbInput(payload, 1, end), typeOf(payload)),
          ];
          for (const attempt of attempts) {
            const error = errorOf(attempt);
            if (error !== undefined) expect(error).toMatchObject({ code: expect.stringMatching(/^RDB_/) });
          }
        },
      ),
      { numRuns: 1000 },
    );
  });

  test("a value that ends early is recognized as cut short", () => {
    for (const value of VALUES) {
      const payload = Buffer.from(value.payload, "hex");
      for (let end = 1; end < payload.length - PAYLOAD_END_BYTES; end++) {
        const error = errorOf(() => skipValue(new RdbInput(payload, 1, end), typeOf(payload)));
        if (!(error instanceof RdbCutShort)) throw new Error(`${value.name} was accepted with ${end} bytes`);
      }
    }
  });
});

describe("written parts", () => {
  test("strings are read as they were written, compressed or not", async () => {
    const repetitive = fc.string({ unit: fc.constantFrom("a", "b", "\xff"), maxLength: 3000 });
    const texts = fc.oneof(
      fc.string({ unit: "binary-ascii", maxLength: 200 }),
      fc.integer().map(String),
      repetitive,
    );
    await fc.assert(
      fc.property(fc.array(texts), fc.boolean(), (strings, compresses) => {
        const output = new RdbOutput(compresses);
        for (const text of strings) output.string(text);
        const bytes = output.take();
        const input = new RdbInput(bytes);
        expect(strings.map(() => input.string())).toEqual(strings);
        expect(input.at).toBe(bytes.length);
      }),
    );
  });

  test.each([0, 63, 64, 16383, 16384, 2 ** 32 - 1, 2 ** 32, 2 ** 52])(
    "the length %d is read as written",
    (value) => {
      const output = new RdbOutput(false);
      output.length(value);
      const bytes = output.take();
      expect(new RdbInput(bytes).length()).toBe(value);
      expect(new RdbInput(bytes).length64()).toBe(BigInt(value));
    },
  );

  test("a string has the same bytes as in Redis", () => {
    for (const { kind, payload, strings } of redisValues()) {
      // Redis finds other matches when it compresses.
      if (kind !== "string" || payload.startsWith("00c3")) continue;
      const output = new RdbOutput(false);
      output.byte(0);
      output.string(strings[0]!);
      const value = output.take();
      expect(Buffer.concat([value, payloadEnd(new Crc64().add(value))]).toString("hex")).toBe(payload);
    }
  });

  test("a long compressed string can be read in steps", () => {
    const text = Array.from({ length: 10_000 }, (_, at) => `item ${at % 77}`)
      .join(" ")
      .slice(0, 60_000);
    const output = new RdbOutput(true);
    output.string(text);
    expect(output.size).toBeLessThan(text.length / 4);
    const decoder = new RdbInput(output.take()).blob() as LzfDecoder;
    expect(decoder).toBeInstanceOf(LzfDecoder);
    let steps = 0;
    for (; !decoder.isComplete; steps++) expect(decoder.decode(1000)).toBe(true);
    expect(steps).toBeGreaterThan(20);
    expect(decoder.target.toString("latin1")).toBe(text);
  });
});
