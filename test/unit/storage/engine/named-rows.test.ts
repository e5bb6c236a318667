// Tests the rows of long names against golden vectors.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { contentInRow, nameInRow, nameSubKey, namedValue } from "../../../../src/storage/engine/index";
import { hashedSubKey } from "../../../../src/storage/engine/keys";

interface LongName {
  readonly unit: string;
  readonly times: number;
  readonly subKey: string;
  readonly lengthOfTail: string;
}

const VECTORS = join(__dirname, "../../../../../test/vectors/formats.json");
const { longNames } = JSON.parse(readFileSync(VECTORS, "utf8")) as { longNames: LongName[] };
const text = (hex: string): string => Buffer.from(hex, "hex").toString("latin1");

test.each(longNames)("a name of $times times $unit has the row of its vector", (vector) => {
  const name = text(vector.unit).repeat(vector.times);
  const [key, value] = [text(vector.subKey), `${text(vector.lengthOfTail)}${name.slice(64)}content`];
  expect(nameSubKey(name)).toBe(key);
  // A difference of 16 MiB is not worth printing.
  expect([namedValue(name, "content") === value, nameInRow(key, 0, value) === name]).toEqual([true, true]);
  expect(contentInRow(key, 0, value)).toBe("content");
});

test("a name of 64 KiB lies in its key", () => {
  const name = "x".repeat(65_536);
  expect([nameSubKey(name), namedValue(name, "content")]).toEqual([hashedSubKey(name), "content"]);
});
