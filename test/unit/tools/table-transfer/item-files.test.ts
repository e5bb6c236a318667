// The forms of files that `basalt import --table` reads.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { exportAt, itemsOf } from "../../../../src/tools/table-transfer/export-files";
import { parseKey } from "../../../../src/tools/table-transfer/table-key";
import { checkExport } from "../../../../src/tools/table-transfer/export-check";
import { ProgressLine } from "../../../../src/tools/terminal/index";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

const directory = temporaryDirectory("item-files");
afterAll(() => directory.remove());

async function read(content: string | Buffer, name = "items") {
  const path = join(directory.path, name);
  writeFileSync(path, content);
  const found = { items: [] as object[], lines: [] as number[], warnings: [] as string[] };
  const listener = { read: () => undefined, warn: (sentence: string) => void found.warnings.push(sentence) };
  for await (const { item, place } of itemsOf(exportAt(path), parseKey("id:N"), listener)) {
    found.items.push(item);
    found.lines.push(Number(place.split(" ").at(-1)));
  }
  return found;
}

const ITEMS = [
  { id: { N: "1" }, name: { S: "thé, vert" } },
  { id: { N: "2" }, name: { S: '"😀"\n' } },
];
const WRAPPED = ITEMS.map((Item) => ({ Item }));
const linesOf = (values: readonly object[]): string =>
  values.map((each) => `${JSON.stringify(each)}\n`).join("");
const pretty = (value: object): string => JSON.stringify(value, null, 2);

const FORMS = {
  "lines of an export": linesOf(WRAPPED),
  "lines of items": linesOf(ITEMS),
  "items over several lines": WRAPPED.map(pretty).join("\r\n"),
  "an array": pretty(ITEMS),
  "an array of wrapped items": `[\n${WRAPPED.map((each) => JSON.stringify(each)).join(",\n")}\n]`,
  "an array in plain JSON": JSON.stringify(ITEMS.map(({ id, name }) => ({ id: Number(id.N), name: name.S }))),
  "a scan": pretty({ Items: ITEMS, Count: 2, ScannedCount: 2, ConsumedCapacity: null }),
  "the pages of a scan": linesOf([
    { Count: 1, Items: [ITEMS[0]], NextToken: "x" },
    { Items: [ITEMS[1]] },
    { Items: [] },
  ]),
  CSV: 'id,name,note\r\n1,"thé, vert",\r\n2,"""😀""\n",\r\n',
  "CSV with semicolons and empty rows": '\n name ;id;\nthé, vert; 1;\n;;\n"""😀""\n";2;',
  "CSV with a space after each comma": 'id, name\n1, "thé, vert"\n2, """😀""\n"\n',
  "CSV that names its delimiter": 'sep=\t\nid\tname\n1\tthé, vert\n2\t"""😀""\n"\n',
};

describe.each(Object.entries(FORMS))("%s", (_, text) => {
  const wide = Buffer.from(`\uFEFF${text}`, "utf16le");
  test.each([
    ["in UTF-8", text],
    ["with a byte order mark, gzipped", gzipSync(`\uFEFF${text}`)],
    ["in UTF-16", wide],
    ["in big-endian UTF-16", Buffer.from(wide).swap16()],
  ])("%s", async (_, content) => {
    expect(await read(content)).toMatchObject({ items: ITEMS, warnings: [] });
  });
});

test("plain JSON keeps all digits of its numbers, and every name", async () => {
  const digits = "12345678901234567890.123456789012345678";
  const { items } = await read(
    `{"Item":{"id":${digits},"Items":[null,true],"__proto__":{"S":"x"}}}\n{"id":1,"Items":[{"a":2}]}`,
  );
  expect(JSON.stringify(items)).toBe(
    `[{"id":{"N":"${digits}"},"Items":{"L":[{"NULL":true},{"BOOL":true}]},"__proto__":{"M":{"S":{"S":"x"}}}},` +
      '{"id":{"N":"1"},"Items":{"L":[{"M":{"a":{"N":"2"}}}]}}]',
  );
});

test("a cell is a string unless its column has a type", async () => {
  expect((await read("id,zip,cents:N,sold:BOOL\n1,007,250,TRUE\n")).items).toEqual([
    { id: { N: "1" }, zip: { S: "007" }, cents: { N: "250" }, sold: { BOOL: true } },
  ]);
});

test("items are named by their first line, also in a file of many pieces", async () => {
  const many = Array.from({ length: 3000 }, (_, at) => ({
    id: { N: String(at) },
    name: { S: "é😀".repeat(9) },
  }));
  expect(await read(pretty(many))).toMatchObject({ items: many, lines: many.map((_, at) => 2 + 8 * at) });
  expect((await read(linesOf(many.map((Item) => ({ Item }))))).items).toEqual(many);
  expect((await read('id,name\n1,"a\nb"\n\n2,c\n')).lines).toEqual([2, 5]);
});

test("a scan that has stopped before its end gets a warning", async () => {
  const { warnings } = await read(pretty({ Items: ITEMS, LastEvaluatedKey: { id: { N: "2" } } }));
  expect(warnings).toEqual([expect.stringContaining("has more pages")]);
});

test.each([
  ['[{"id":1},\n{"id":2,}]', /line 2, .*not valid JSON at "}"/],
  ['{"Items":[\n{"id":1}', /line 1, .*the file ends before/],
  ['{"id":1}\n[1]', /line 2, .*it is no item/],
  ['{"Items":[{"a":1}],"id":1}', /begins like the output of a scan/],
  ["[".repeat(200), /nested deeper/],
  [Buffer.from("id,name\n1,a\n2,thé\n", "latin1"), /line 3, .*not in UTF-8/],
  ["Sales of May\nid,name\n", /line 1, .*the key "id" is not among "Sales of May"/],
  ["id,a,a\n", /two columns are named "a"/],
  ["id,name\n1,a,b\n", /line 2, .*column 3 has a value, but no name/],
  ["id,name\n1\n", /line 2, .*only 1 of the 2 columns/],
  ["id,name\n1,a\nid,name\n", /line 3, .*repeats the names/],
  ['id,name\n1,"a\n', /a quote is not closed/],
  ["id,sold:BOOL\n1,yes\n", /"sold" must be true or false/],
  ["PK\x03\x04", /save the sheet as CSV/],
])("the message for %j names the cause", async (content, message) => {
  await expect(read(content)).rejects.toThrow(message);
});

test("the CSV files of a folder count only if it has no JSON", () => {
  const folder = join(directory.path, "folder");
  mkdirSync(folder);
  for (const name of ["b.csv.gz", "a.csv", "notes.txt"]) writeFileSync(join(folder, name), "");
  expect(exportAt(folder).files).toEqual([join(folder, "a.csv"), join(folder, "b.csv.gz")]);
  writeFileSync(join(folder, "c.json"), "");
  expect(exportAt(folder).files).toEqual([join(folder, "c.json")]);
});

test("the check before an import warns of a scan that has further pages", async () => {
  const path = join(directory.path, "page.json");
  writeFileSync(path, pretty({ Items: ITEMS, NextToken: "x" }));
  const print = jest.fn();
  expect(await checkExport(exportAt(path), parseKey("id:N"), new ProgressLine({ print }))).toBe(2);
  expect(print).toHaveBeenCalledWith(expect.stringMatching(/^Warning: .* has more pages/));
});

test("a number in the place of a typed text reaches the server as it was written", async () => {
  const item = { id: { N: "1" }, name: { S: 5 } };
  expect(JSON.stringify((await read(pretty({ Items: [item] }))).items)).toBe(JSON.stringify([item]));
});
