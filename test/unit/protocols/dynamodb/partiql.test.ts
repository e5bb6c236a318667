// The three calls of PartiQL, on three nodes in memory.
import type { Item } from "../../../../src/protocols/dynamodb/store/index";
import { N, S, TableCluster, tableRequest } from "./table-cluster";
import type { Reply } from "./table-cluster";

let cluster: TableCluster;

const run = (Statement: string, more: object = {}): Reply =>
  cluster.call("ExecuteStatement", { Statement, ...more }, 2);
const given = (statements: readonly string[]) => statements.map((Statement) => ({ Statement }));
const batch = (...statements: string[]): Reply =>
  cluster.call("BatchExecuteStatement", { Statements: given(statements) });
const transaction = (statements: string[], more: object = {}): Reply =>
  cluster.call("ExecuteTransaction", { TransactStatements: given(statements), ...more });
const at = (pk: string, sk: number): string => `WHERE pk = '${pk}' AND sk = ${sk}`;
const itemAt = (pk: string, sk: number): Item | undefined =>
  cluster.ok("GetItem", { TableName: "things", Key: { pk: S(pk), sk: N(sk) } }).Item;

/** The keys on all pages, such as "a1 a2". */
function keysOf(statement: string, Limit?: number): string {
  const keys: string[] = [];
  let NextToken: unknown;
  do {
    const page = run(statement, { Limit, NextToken });
    expect(page.error).toBeUndefined();
    keys.push(...page.Items!.map(({ pk, sk }) => `${pk!.S}${sk!.N}`));
    NextToken = page["NextToken"];
  } while (NextToken !== undefined);
  return keys.join(" ");
}

beforeEach(() => {
  cluster = new TableCluster();
  cluster.ok(
    "CreateTable",
    tableRequest("things", "pk:S sk:N", {
      byColor: ["color:S sk:N", "KEYS_ONLY"],
      localByColor: ["pk:S color:S", "KEYS_ONLY"],
    }),
  );
  const itemOf = (pk: string, sk: number) => ({
    pk: S(pk),
    sk: N(sk),
    color: S(sk === 2 ? "blue" : "red"),
    n: N(10 * sk),
  });
  cluster.putAll(
    "things",
    ["a", "b", "c"].flatMap((pk) => [1, 2, 3].map((sk) => itemOf(pk, sk))),
  );
});

test("SELECT finds the same items with any size of pages", () => {
  const expected = {
    "things WHERE pk = 'a'": "a1 a2 a3",
    "things WHERE 'b' = pk AND sk >= 2 AND sk < 3": "b2",
    "things WHERE pk = 'a' ORDER BY sk DESC": "a3 a2 a1",
    "things WHERE pk IN ['c', 'a', 'c', 5] AND sk BETWEEN 2 AND 3": "a2 a3 c2 c3",
    "things WHERE (pk = 'a' OR pk = 'b') AND color <> 'blue' ORDER BY pk DESC, sk ASC": "b1 b3 a1 a3",
    "things WHERE pk = 'a' AND sk = 'text'": "",
    "things.localByColor WHERE pk = 'a' AND begins_with(color, 'r') AND n > 10": "a3",
  };
  for (const [from, keys] of Object.entries(expected))
    for (const limit of [undefined, 1, 2])
      expect([from, keysOf(`SELECT * FROM ${from}`, limit)]).toEqual([from, keys]);
  const sorted = (statement: string): string => keysOf(statement, 2).split(" ").sort().join(" ");
  expect(sorted("SELECT * FROM things WHERE pk = 'a' OR n = 30")).toBe("a1 a2 a3 b3 c3");
  expect(sorted(`SELECT * FROM "things"."byColor" WHERE color = 'blue' AND nothing IS MISSING`)).toBe(
    "a2 b2 c2",
  );
});

test("INSERT takes literals and parameters of all types, and SELECT projects paths", () => {
  const literal = `{'pk': ?, 'sk': -1.50, 'm': {'l': [true, null, 'it''s']}, 'ns': <<1, 2>>, 'b': ?}`;
  const insert = () => run(`INSERT INTO things VALUE ${literal}`, { Parameters: [S("d"), { B: "AA==" }] });
  expect(insert()).toEqual({ Items: [] });
  const m = { M: { l: { L: [{ BOOL: true }, { NULL: true }, S("it's")] } } };
  expect(itemAt("d", -1.5)).toEqual({ pk: S("d"), sk: N(-1.5), m, ns: { NS: ["1", "2"] }, b: { B: "AA==" } });
  expect(run("SELECT sk, m.l[2], absent FROM things WHERE pk = 'd'").Items).toEqual([
    { sk: N(-1.5), "l[2]": S("it's") },
  ]);
  expect(insert().error).toMatch(/^DuplicateItemException/);
});

test("UPDATE and DELETE change one item, under their conditions", () => {
  const update = (changes: string, rest = "") => run(`UPDATE things ${changes} ${at("a", 1)} ${rest}`);
  expect(
    update("SET n = n + 1, l = [1] SET s = set_add(s, <<'x', 'y'>>) REMOVE color", "RETURNING MODIFIED OLD *")
      .Items,
  ).toEqual([{ n: N(10), color: S("red") }]);
  expect(
    update("SET l = list_append(l, [2]) SET s = set_delete(s, <<'x'>>)", "AND n = 11 RETURNING ALL NEW *")
      .Items,
  ).toEqual([{ pk: S("a"), sk: N(1), n: N(11), l: { L: [N(1), N(2)] }, s: { SS: ["y"] } }]);
  for (const statement of [
    `UPDATE things SET n = 0 ${at("a", 9)}`,
    `UPDATE things SET n = 0 ${at("a", 2)} AND n = 0`,
    `DELETE FROM things ${at("a", 2)} AND n = 0`,
  ])
    expect(run(statement).error).toMatch(/^ConditionalCheckFailedException/);
  expect(run(`DELETE FROM things ${at("a", 9)} AND n = 0`)).toEqual({ Items: [] });
  expect(run(`DELETE FROM things ${at("a", 2)} RETURNING ALL OLD *`).Items).toMatchObject([{ n: N(20) }]);
  expect(keysOf("SELECT * FROM things WHERE pk = 'a'")).toBe("a1 a3");
});

test("a bad statement is refused, and changes nothing", () => {
  const before = cluster.all("Scan", { TableName: "things" });
  const refusals = {
    "DELETE FROM things": "mandatory equality",
    "DELETE FROM things WHERE pk = 'a' OR sk = 1": "mandatory equality",
    [`UPDATE things SET sk = 2 ${at("a", 1)}`]: "part of the key",
    [`UPDATE things SET m.a = 1, n = 1 REMOVE m ${at("a", 1)}`]: "overlap",
    [`UPDATE things SET color = 1 ${at("a", 1)}`]: "Type mismatch",
    "INSERT INTO things VALUE {'pk': 'x'}": "Missing the key",
    "INSERT INTO things VALUE {'pk': 'x', 'sk': 1, 's': <<1, 'a'>>}": "A set needs",
    [`INSERT INTO things VALUE {'pk': 'x', 'sk': 1, 'l': ${"[".repeat(33)}${"]".repeat(33)}}`]: "Nesting",
    "SELECT * FROM things WHERE pk = ?": "Number of parameters",
    "SELECT * FROM things ORDER BY sk": "hash key condition",
    "SELECT * FROM things WHERE pk IN ['a', 'b'] ORDER BY sk": "ORDER BY must",
    "SELECT * FROM things LIMIT 1": "well formed",
    "SELECT n FROM things.byColor": "does not project",
    "SELECT m, m.a FROM things": "overlap",
    "SELECT * FROM nothing": "ResourceNotFound",
    [`EXISTS(SELECT * FROM things ${at("a", 1)})`]: "only be used in ExecuteTransaction",
  };
  for (const [statement, error] of Object.entries(refusals)) expect(run(statement).error).toContain(error);
  const { NextToken } = run("SELECT * FROM things", { Limit: 1 });
  expect(run("SELECT n FROM things", { NextToken }).error).toContain("Invalid NextToken");
  expect(cluster.all("Scan", { TableName: "things" })).toEqual(before);
});

test("each statement of a batch has its own outcome", () => {
  const replies = batch(
    "INSERT INTO things VALUE {'pk': 'z', 'sk': 1}",
    "INSERT INTO things VALUE {'pk': 'a', 'sk': 1}",
    `UPDATE things SET n = 0 ${at("a", 9)}`,
    `DELETE FROM nothing ${at("a", 1)}`,
    "nonsense",
  )["Responses"] as { Error?: { Code: string } }[];
  expect(replies.map(({ Error }) => Error?.Code)).toEqual([
    undefined,
    "DuplicateItem",
    "ConditionalCheckFailed",
    "ResourceNotFound",
    "ValidationError",
  ]);
  expect(
    batch(`SELECT pk FROM things ${at("z", 1)}`, `SELECT * FROM things ${at("a", 1)} AND n = 0`)["Responses"],
  ).toEqual([{ TableName: "things", Item: { pk: S("z") } }, { TableName: "things" }]);
  expect(batch(`SELECT * FROM things ${at("a", 1)}`, `DELETE FROM things ${at("a", 2)}`).error).toMatch(
    /^Validation/,
  );
});

test("a transaction is atomic, and runs once for its token", () => {
  const transfer = [`UPDATE things SET n = n - 1 ${at("a", 1)}`, `UPDATE things SET n = n + 1 ${at("b", 1)}`];
  const exists = (n: number): string => `EXISTS(SELECT * FROM things ${at("c", 1)} AND n = ${n})`;
  expect(
    transaction([...transfer, exists(0), "INSERT INTO things VALUE {'pk': 'c', 'sk': 2}"]).error,
  ).toContain("[None, None, ConditionalCheckFailed, DuplicateItem]");
  for (let tries = 0; tries < 2; tries++)
    expect(transaction([...transfer, exists(10)], { ClientRequestToken: "once" }).error).toBeUndefined();
  expect(transaction(["a", "b", "x"].map((pk) => `SELECT n FROM things ${at(pk, 1)}`))["Responses"]).toEqual([
    { Item: { n: N(9) } },
    { Item: { n: N(11) } },
    {},
  ]);
  expect(transaction([transfer[0]!, transfer[0]!]).error).toContain("multiple operations");
  expect(transaction([transfer[0]!, `SELECT * FROM things ${at("b", 1)}`]).error).toContain(
    "both read and write",
  );
});
