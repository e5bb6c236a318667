import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { storedDocument } from "../../../../../sim/checks/stored-documents";
import { limitDocuments } from "../../../../../sim/collection-limits";
import { REFUSED, runOnDocument } from "../../../../../sim/reference/json-model";
import { jsonCommand } from "../../../../../sim/workload/document-workload";
import { textOf, vectorsFolder } from "../../../../vectors";
import { RedisNode } from "../../redis-node";
import { ask, changedRows, damagedPayloads, storedRows, pausesOf } from "./stored-rows";

afterEach(() => limitDocuments(false));

test.each([false, true])(
  "random commands agree with the model, and leave no row behind; split documents: %s",
  (areSplit) => {
    limitDocuments(areSplit);
    const random = new SeededRandom(7);
    const node = new RedisNode();
    node.isInMemory = () => random.chance(0.8);
    const client = node.connect();
    let text: string | undefined;
    for (let round = 0; round < 1500; round++) {
      const words = jsonCommand(random, "k", () => `v${round}`);
      const expected = runOnDocument(text, words);
      expect([text, words, client.call(...words)]).toEqual([
        text,
        words,
        expected.reply === REFUSED ? expect.stringMatching(/^ERR/) : expected.reply,
      ]);
      text = expected.text;
      if (text === undefined) continue;
      const { rows, header } = storedRows(node, "k");
      expect([words, storedDocument(rows, header)]).toEqual([words, text]);
    }
  },
);

test("a legacy path replies with one value, and fails where JSONPath has null", () => {
  const client = new RedisNode().connect();
  client.call("JSON.SET", "k", ".", '{"a":[1,2],"b":{"a":"text"}}');
  expect(
    ask(
      client,
      "JSON.GET k .a; JSON.GET k a b.a; JSON.GET k $.a .b.a; JSON.ARRLEN k ..a; JSON.ARRLEN k $..a; JSON.TYPE k; JSON.NUMINCRBY k a[0] 0.5",
    ),
  ).toEqual([
    "[1,2]",
    '{"a":[1,2],"b.a":"text"}',
    '{"$.a":[[1,2]],".b.a":["text"]}',
    2,
    [2, null],
    "object",
    "1.5",
  ]);
  for (const reply of ask(client, "JSON.GET k .none; JSON.ARRLEN k .b; JSON.TOGGLE k .a"))
    expect(reply).toMatch(/^(ERR|WRONGTYPE) /);
});

test("in RESP3, numbers are typed, and arithmetic replies with an array for every path", () => {
  const client = new RedisNode().connect();
  ask(client, 'HELLO 3; JSON.SET k $ {"a":2,"b":"x","c":-1}');
  expect(
    ask(
      client,
      "JSON.NUMPOWBY k .a 10; JSON.NUMINCRBY k .b 1; JSON.NUMPOWBY k c 999999999999; JSON.NUMPOWBY k a 999999999999; JSON.TYPE k $.a",
    ),
  ).toEqual([[1024], [null], [-1], expect.stringMatching(/64 bits/), [["integer"]]]);
});

test("null deletes only from inside a patch, and a patch that meets no value is stored as it is", () => {
  const client = new RedisNode().connect();
  const merges =
    'JSON.MERGE k $ {"a":1,"b":2,"c":null}; JSON.MERGE k $.a null; JSON.MERGE k $ {"b":null}; JSON.MERGE k $.d {"e":null}';
  expect(ask(client, `${merges}; JSON.GET k`).at(-1)).toBe('{"a":null,"c":null,"d":{"e":null}}');
});

test("JSON.GET indents, and JSON.RESP has a form for each kind", () => {
  const client = new RedisNode().connect();
  const value = { a: [1, "[,]", {}], b: { c: null, d: [] }, e: true };
  client.call("JSON.SET", "k", "$", JSON.stringify(value));
  expect(client.call("JSON.GET", "k", "INDENT", "  ", "NEWLINE", "\n", "SPACE", " ")).toBe(
    JSON.stringify(value, null, 2),
  );
  expect(client.call("JSON.RESP", "k")).toEqual([
    "{",
    "a",
    ["[", 1, "[,]", ["{"]],
    "b",
    ["{", "c", null, "d", ["["]],
    "e",
    "true",
  ]);
});

test("integers of 64 bits are exact, and a command that fails changes nothing", () => {
  const client = new RedisNode().connect();
  const text = "[1,18446744073709551615,9007199254740993]";
  client.call("JSON.SET", "k", "$", text);
  const deep = `${"[".repeat(128)}${"]".repeat(128)}`;
  const refused = `JSON.NUMINCRBY k $[*] 1; JSON.NUMMULTBY k $[*] 1e300; JSON.ARRAPPEND k $ 1 {; JSON.ARRAPPEND k $ ${deep}; JSON.MSET k $ 1 new $.a 1; JSON.SET k $ 1 FPHA FP16`;
  for (const reply of ask(client, refused)) expect(reply).toMatch(/^ERR /);
  expect(ask(client, "JSON.GET k; JSON.NUMINCRBY k $[2] 2")).toEqual([text, "[9007199254740995]"]);
});

test("a change in a document of 1 MB reads and writes a few short rows", () => {
  const node = new RedisNode();
  const client = node.connect();
  const users = Object.fromEntries(
    Array.from({ length: 10_000 }, (_, at) => [`user${at}`, { visits: at, note: "n".repeat(50) }]),
  );
  const value = { users, log: Array.from({ length: 20_000 }, (_, at) => at) };
  client.call("JSON.SET", "k", "$", JSON.stringify(value));
  for (const command of [
    "JSON.NUMINCRBY k $.users.user5000.visits 1",
    "JSON.SET k $.users.new 1",
    "JSON.DEL k $.users.user7",
    "JSON.ARRINSERT k $.log 10000 -1",
  ]) {
    const sizes = changedRows(node, "k", () => {
      let reads = 0;
      node.isInMemory = () => ++reads > 0;
      ask(client, command);
      expect(reads).toBeLessThan(40);
    });
    expect(sizes.length).toBeLessThan(12);
    expect(Math.max(...sizes)).toBeLessThan(4096);
  }
  users["user5000"]!.visits++;
  delete Object.assign(users, { new: 1 })["user7"];
  value.log.splice(10_000, 0, -1);
  expect(client.call("JSON.GET", "k") === JSON.stringify(value)).toBe(true);
});

test("a string may be longer than a row, and a document has a limit", () => {
  const node = new RedisNode();
  const client = node.connect();
  const long = `"${"x".repeat(17 << 20)}"`;
  expect(client.call("JSON.SET", "k", "$", `[${long},1,2,3]`)).toBe("OK");
  expect(ask(client, 'JSON.STRAPPEND k $[0] "y"; JSON.GET k $[1]')).toEqual([[(17 << 20) + 1], "[1]"]);
  expect(client.call("JSON.SET", "k", "$[*]", long)).toMatch(/^ERR .* 64 MiB/);
  expect(ask(client, "JSON.DEL k $[0]; JSON.GET k")).toEqual([1, "[1,2,3]"]);
  expect([...storedRows(node, "k").rows.values()].join("").length).toBeLessThan(100);
});

test("JSON.MSET cannot fill the memory with copies of its values", () => {
  const client = new RedisNode().connect();
  const keys = [..."abcdefghi"];
  const text = JSON.stringify(Array<string>(1000).fill("x".repeat(20)));
  client.call("JSON.MSET", ...keys.flatMap((key) => [key, "$", text]));
  const long = `"${"y".repeat(62_000)}"`;
  expect(client.call("JSON.MSET", ...keys.flatMap((key) => [key, "$[*]", long]))).toMatch(
    /changes .* 512 MiB/,
  );
  expect(client.call("JSON.GET", "a")).toBe(text);
});

test("JSON.MGET pauses for the work of its path on short documents", () => {
  const node = new RedisNode();
  node.connect().call("JSON.SET", "k", "$", "[1]");
  const path = `$[${Array<number>(2000).fill(9).join()}]`;
  expect(pausesOf(node, ["JSON.MGET", ...Array<string>(100).fill("k"), path])).toBeGreaterThan(40);
});

describe.each(
  JSON.parse(readFileSync(join(vectorsFolder(), "json-payloads.json"), "utf8")) as readonly Record<
    "name" | "payload" | "text",
    string
  >[],
)("$name", ({ payload, text }) => {
  test("is restored", () => {
    const client = new RedisNode().connect();
    expect(client.call("RESTORE", "k", 0, textOf(payload))).toBe("OK");
    expect(client.call("JSON.GET", "k")).toBe(Buffer.from(text).toString("latin1"));
  });

  test("is refused if it is damaged, or gives a valid document", () => {
    const client = new RedisNode().connect();
    for (const damaged of damagedPayloads(textOf(payload))) {
      const reply = client.call("RESTORE", "k", 0, damaged, "REPLACE");
      if (reply === "OK") JSON.parse(client.call("JSON.GET", "k") as string);
      else expect(reply).toMatch(/^ERR (Bad data|invalid JSON|The effects)/);
    }
  });
});
