// `basalt import --table`, against a real server.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import type { DynamoDB } from "@aws-sdk/client-dynamodb";
import { importCommand } from "../../../../src/cli/transfer-commands";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../support/processes/dynamodb-client";
import { runnerOf } from "../../../unit/cli/runner";

const runImport = runnerOf("import", importCommand());

const directory = temporaryDirectory("import-table");
let server: BasaltProcess;
let client: DynamoDB;

const itemOf = (day: number) => ({
  id: { S: `é${day % 7}` },
  day: { N: String(day) },
  text: { S: "ü".repeat(300) },
});
const linesOf = (items: readonly object[]): string =>
  items.map((Item) => `${JSON.stringify({ Item })}\n`).join("");
const days = (from: number, end: number): string =>
  linesOf(Array.from({ length: end - from }, (_, at) => itemOf(from + at)));

function file(name: string, content: string | Buffer): string {
  const path = join(directory.path, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

async function load(
  path: string,
  table: string,
  ...flags: string[]
): Promise<{ code: number; text: string }> {
  let text = "";
  const print = (more: string): void => {
    text += more;
  };
  const words = [
    path,
    "--table",
    table,
    "--endpoint",
    `http://127.0.0.1:${server.ports["dynamodb"]}`,
    ...flags,
  ];
  const code = await runImport(words, {
    environment: {},
    isTerminal: true,
    print,
    complain: print,
  });
  return { code, text };
}

beforeAll(async () => {
  server = await BasaltProcess.start({
    directory: join(directory.path, "node"),
    flags: ["--dynamodb-port", "0"],
  });
  client = dynamoDbAt(server.ports["dynamodb"]!);
});

afterAll(async () => {
  client.destroy();
  await server.kill();
  directory.remove();
});

test("the folder of an export is loaded into a new table, and can be loaded again", async () => {
  const folder = dirname(
    file("export/manifest-summary.json", '{"itemCount": 530, "outputFormat": "DYNAMODB_JSON"}'),
  );
  file("export/manifest-files.json", "{}\n{}\n");
  file("export/data/a.json.gz", gzipSync(days(0, 300)));
  file("export/data/b.json", days(300, 530).trimEnd());
  file("export/data/empty.json.gz", gzipSync(""));
  expect((await load(folder, "days")).text).toContain("give --key");
  for (const flags of [["--key", "id:S,day:N"], []]) {
    const { code, text } = await load(folder, "days", ...flags);
    expect([code, text]).toEqual([
      0,
      expect.stringMatching(/\] \d+ %.*Imported 530 of 530 items into days/s),
    ]);
  }
  const { Items = [] } = await client.scan({ TableName: "days" });
  expect(linesOf(Items.sort((a, b) => Number(a["day"]!.N) - Number(b["day"]!.N)))).toBe(days(0, 530));
});

test("items that the table refuses are named, and the others are stored", async () => {
  const path = file(
    "mixed.json",
    linesOf([itemOf(1), { day: { N: "2" } }, itemOf(3), { id: { S: "x" }, n: { N: "many" } }]),
  );
  const { code, text } = await load(path, "mixed", "--key", "id:S");
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/line 2: .*Missing the key.*line 4: .*numeric.*2 of 4 .*2 were refused/s),
  ]);
  expect((await client.scan({ TableName: "mixed" })).Count).toBe(2);
});

test("a damaged export changes nothing", async () => {
  file("short/data/a.json", days(0, 2));
  const damaged = {
    "line 41": file("broken.json", `${days(0, 40)}{"Item": `),
    "unexpected end": file("cut.json.gz", gzipSync(days(0, 400)).subarray(0, -20)),
    "it is no item": file("other.json", '{"Keys": {}}'),
    "counts 3 items": dirname(file("short/manifest-summary.json", '{"itemCount": 3}')),
    DYNAMODB_JSON: dirname(file("ion/manifest-summary.json", '{"outputFormat": "ION"}')),
    "no such file": join(directory.path, "absent"),
  };
  for (const [why, path] of Object.entries(damaged))
    expect(await load(path, "never", "--key", "id:S")).toEqual({
      code: 1,
      text: expect.stringContaining(why) as string,
    });
  expect((await load(damaged["line 41"], "never", "--key", "id")).text).toContain("Invalid --key");
  expect((await load(damaged["line 41"], "never", "--follow")).text).toContain("--follow");
  expect((await client.listTables({})).TableNames).not.toContain("never");
});

test("items that would replace each other are refused before the table is created", async () => {
  const sales = await load(file("sales.json", days(0, 3000)), "sales", "--key", "id:S");
  expect([sales.code, sales.text]).toEqual([
    1,
    expect.stringMatching(/2,993 of 3,000 items would replace .* line 8, with "é0".*sort key/),
  ]);
  const spellings = file(
    "spellings.json",
    linesOf([{ day: { N: "1.0" } }, { day: { N: "10e-1" }, a: { S: "b" } }]),
  );
  expect((await load(spellings, "sales", "--key", "day:N")).text).toContain("1 of 2 items would replace");
  const late = file("late.json", days(0, 3000) + linesOf([{ ...itemOf(5), text: { S: "other" } }]));
  expect((await load(late, "sales", "--key", "id:S,day:N")).text).toMatch(/1 of 3,001 items .* line 3001/);
  expect((await load(late, "sales", "--key", "id:N")).text).toMatch(
    /No item has the key id:N.* has id:S, day:N/,
  );
  expect((await client.listTables({})).TableNames).not.toContain("sales");
});

test("the key of a table that exists counts, and --key must agree with it", async () => {
  const twice = await load(file("twice.json", days(0, 2) + days(0, 2)), "shops", "--key", "id:S");
  expect([twice.code, twice.text]).toEqual([0, expect.stringContaining("2 items are exact copies")]);
  const path = file("more.json", days(0, 20));
  expect(await load(path, "shops", "--key", "id:S,day:N")).toEqual({
    code: 1,
    text: expect.stringContaining("The table shops has the key id:S, and not id:S,day:N.") as string,
  });
  expect((await load(path, "shops")).text).toContain("13 of 20 items would replace");
  expect((await client.scan({ TableName: "shops" })).Count).toBe(2);
});
