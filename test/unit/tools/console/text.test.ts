// How the console writes numbers and values.
import { bytes, duration, named, percent } from "../../../../src/tools/console/model/format";
import { BasaltError } from "../../../../src/client/index";
import { actionOf } from "../../../../src/tools/console/model/audit-texts";
import { deletionOf, plainOf, textOfItem, updateOf } from "../../../../src/tools/console/model/items";
import { patternOf } from "../../../../src/tools/console/model/pieces";
import { addressOfKey, keyAt } from "../../../../src/tools/console/model/redis-types";
import { restoreCommand } from "../../../../src/tools/console/model/restoring";
import { explain } from "../../../../src/tools/console/model/states";
import { replyText, shown, unescaped, withoutCutCharacter } from "../../../../src/tools/console/model/values";

const binary = (...codes: number[]) => ({ base64: Buffer.from(codes).toString("base64") });

test("numbers change their unit before they get long", () => {
  expect([0, 999, 1000, 1536, 2 ** 40].map(bytes)).toEqual(["0 B", "999 B", "0.977 KiB", "1.5 KiB", "1 TiB"]);
  expect([0.123, 999.6, 61_000, 170_000, 3 * 86_400_000].map(duration)).toEqual([
    "0.12 ms",
    "1 s",
    "61 s",
    "3 min",
    "3 days",
  ]);
  expect([0, 0.001, 0.5, 1].map(percent)).toEqual(["0%", "<1%", "50%", "100%"]);
  expect(["1", "12", "12345"].map((ids) => named("node", [...ids]))).toEqual([
    "node 1",
    "nodes 1 and 2",
    "5 nodes",
  ]);
});

test("bytes, control characters and changes of direction become escapes", () => {
  expect(shown("é\n\x1b[31m\u202e")).toBe("é\n\\x1b[31m\\u202e");
  expect(shown(binary(65, 10, 255))).toBe("A\\x0a\\xff");
  expect(shown("abcdef", 3)).toBe("abc…");
});

test("a text that is cut inside a character stays text", () => {
  expect(withoutCutCharacter(binary(65, 0xc3))).toBe("A");
  expect(withoutCutCharacter(binary(0xff, 65))).toEqual(binary(0xff, 65));
});

test("a reply is numbered, and says when it is cut", () => {
  expect(replyText([], 9)).toBe("(nothing)");
  expect(replyText(["0", ["a", null], []], 9)).toBe("1) 0\n2) 1) a\n   2) (nil)\n3) (empty)");
  expect(replyText([1, 2, 3], 2)).toBe("1) 1\n2) 2\n… the rest is not shown");
});

test("only the whole is 100%", () => {
  expect([0.996, 1].map(percent)).toEqual(["99%", "100%"]);
});

test.each([
  [
    "`target_shards.0.name` in the body is wrong. Expected: up to 64 letters",
    "Check the name. It must be up to 64 letters.",
  ],
  ["`password` in the body is missing.", "The password is missing."],
  [
    "NOPERM User vera has no permissions to run the 'set' command",
    "Your user's rules for data do not allow this. An admin can change them.",
  ],
  ["`queries.0` has failed, so nothing was changed: ERR index out of range", "Index out of range."],
  [
    "ValidationException: One or more parameter values were invalid: Empty attribute name",
    "Empty attribute name.",
  ],
])("the API's error %s is put in the operator's words", (message, text) => {
  expect(explain(new BasaltError("BAD_REQUEST", message, { outcome: "notRun", status: 400 }))).toBe(text);
});

test("an entry of the audit log reads as an action, also if the console does not know it", () => {
  const entries = [
    ["database.flush_all", ""],
    ["job.split", "7"],
    ["job.split", ""],
    ["future.do_this", "x"],
  ] as const;
  expect(entries.map(([action, resource_id]) => actionOf({ action, resource_id }))).toEqual([
    "Delete all keys",
    "Split a shard, as job 7",
    "Split a shard",
    "Do this future x",
  ]);
});

test("any key survives its address", () => {
  for (const key of ["a/b c+d%&=#?ü", "", binary(251, 255, 190)])
    expect(keyAt(addressOfKey({ key, database: 3 }).split("/").slice(3))).toEqual({ key, database: 3 });
});

test("an edit of an item writes only what differs, if that is still as it was", () => {
  const item = {
    id: { S: "a" },
    same: { N: "1" },
    'old"': { SS: ["x"] },
    count: { N: "12345678901234567890" },
  };
  const edited = { id: item.id, same: item.same, count: { N: "2" }, added: { NULL: true } };
  expect(updateOf("t", ["id"], item, textOfItem(item))).toBeUndefined();
  expect(updateOf("t", ["id"], item, JSON.stringify(edited))).toEqual({
    query:
      'UPDATE "t" REMOVE "old""" SET "count" = ? SET "added" = ? WHERE "id" = ? AND "old""" = ? AND "count" = ? AND "added" IS MISSING',
    params: [edited.count, edited.added, item.id, item['old"'], item.count],
  });
  expect(() => updateOf("t", ["id"], item, "{}")).toThrow("id is a part of the item's key");
  expect(() => updateOf("t", ["id"], item, '{"id": "a"}')).toThrow("id needs a type");
  expect(deletionOf("t", ["id"], item)).toEqual({
    query: 'DELETE FROM "t" WHERE "id" = ?',
    params: [item.id],
  });
  expect(plainOf({ M: item })).toEqual({ id: "a", same: 1, 'old"': ["x"], count: "12345678901234567890" });
});

test("a shell and the command line take each field of the restore command as one value", () => {
  const archive = { target: "s3://backups/a b", s3_endpoint: "http://127.0.0.1:9000", key_file: "" };
  const moment = { ms: Date.parse("2026-12-28T14:03:07Z") };
  expect(restoreCommand(archive, moment, { kind: "keys", name: "-$(it's)*", into: "host:1" })).toBe(
    "basalt restore 's3://backups/a b' --at 2026-12-28T14:03:07Z --keys='-$(it'\\''s)*' --into host:1 --s3-endpoint http://127.0.0.1:9000",
  );
});

test("a search takes bytes in the form in which they are shown", () => {
  const name = binary(0x61, 0, 0xff, 0x7f);
  expect(unescaped(shown(name))).toEqual(name);
  expect(patternOf("é\\x00")).toEqual(binary(0x2a, 0xc3, 0xa9, 0, 0x2a));
  expect(patternOf("\\x00?")).toEqual(binary(0, 0x3f));
  // Unlike "**", this matches the empty name, too.
  expect(patternOf("")).toBe("*");
  expect(["a", "a*", "\\x41"].map(patternOf)).toEqual(["*a*", "a*", "\\x41"]);
});
