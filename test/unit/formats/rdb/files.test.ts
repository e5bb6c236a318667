// Tests that the dump files of current servers are read, and those of unknown versions are tried.
import { RdbFileReader, RdbType, kindOf, payloadType } from "../../../../src/formats/rdb/index";
import type { KeyRecord } from "../../../../src/formats/rdb/index";
import { currentValues } from "./redis-values";

const END = `\xff${"\0".repeat(8)}`;

/** Pushes the bytes one by one. */
function keysIn(file: Buffer): KeyRecord[] {
  const reader = new RdbFileReader();
  const keys: KeyRecord[] = [];
  for (const byte of file) {
    reader.push(Buffer.of(byte));
    for (let record = reader.next(); record !== undefined; record = reader.next()) {
      if (record.kind === "end") return keys;
      if (record.kind === "key") keys.push(record.key);
    }
  }
  throw new Error("The file has no end.");
}

function keysOf(text: string): KeyRecord[] {
  return keysIn(Buffer.from(text, "latin1"));
}

test.each(currentValues().files)("a dump file of $name is read to its end", ({ bytes, keys }) => {
  const found = keysIn(Buffer.from(bytes, "hex"));
  expect(found.map(({ name }) => name).sort()).toEqual(keys);
  for (const { name, type, payload, expiryMs } of found) {
    expect(payloadType(payload, 0, payload.length)).toBe(type);
    expect(kindOf(type) === undefined).toBe(["array", "ring", "vectors"].includes(name));
    expect(expiryMs).toBe(name === "string" ? 4_000_000_000_000 : 0);
  }
});

test.each(["REDIS0012", "REDIS0079", "VALKEY080", "VALKEY099"])(
  "a file that begins with %s is tried",
  (head) => {
    expect(keysOf(`${head}\x00\x01k\x01v${END}`)).toMatchObject([{ name: "k", type: RdbType.string }]);
  },
);

test.each([
  ["REDIS0015", 40],
  ["REDIS0012", 22],
  ["VALKEY081", 24],
])("in %s, a value of type %d is refused with its key's name", (head, typeByte) => {
  expect(() => keysOf(`${head}\xfe\x03${String.fromCharCode(typeByte)}\x03odd\x01v${END}`)).toThrow(
    expect.objectContaining({ code: "RDB_UNSUPPORTED", database: 3, key: "odd", typeByte }),
  );
});

test("a key keeps its expiry if a module has attached data to it", () => {
  const keys = keysOf(`REDIS0013\xfc\x05${"\0".repeat(7)}\xf3\x01name\x05\x02xy\x00\x00\x01k\x01v${END}`);
  expect(keys).toMatchObject([{ name: "k", expiryMs: 5 }]);
});
