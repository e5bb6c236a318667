// How the console groups keys, and decodes values.
import { deflateSync, gzipSync } from "node:zlib";
import { treeRows } from "../../../../src/tools/console/model/key-tree";
import { indented, placeOfScore, readable } from "../../../../src/tools/console/model/readable";
import { RedisNode } from "../../protocols/redis/redis-node";

const binary = (bytes: Buffer) => ({ base64: bytes.toString("base64") });

test("folders come first, have at least two keys, and list a limited number of rows", () => {
  const keys = ["motd", "only:one", "user:1:cart", "user:1:name", "user:2", "user:3"];
  const textOf = (listed: Record<string, number>): string[] =>
    treeRows(keys, new Map(Object.entries(listed))).map(
      (row) => `${row.depth} ${row.kind === "key" ? (row.key as string) : `${row.kind} ${row.count}`}`,
    );
  expect(textOf({})).toEqual(["0 folder 4", "0 motd", "0 only:one"]);
  expect(textOf({ "": 1, "user:": 2, "user:1:": 9 })).toEqual([
    "0 folder 4",
    "1 folder 2",
    "2 user:1:cart",
    "2 user:1:name",
    "1 user:2",
    "1 more 1",
    "0 more 2",
  ]);
});

test("JSON is indented without a change of its tokens", () => {
  expect(indented('{"a":[1e999,{}],"b\\"":"[,]"}')).toBe(
    '{\n  "a": [\n    1e999,\n    {}\n  ],\n  "b\\"": "[,]"\n}',
  );
  expect(["12", '"text"', "{broken"].map(indented)).toEqual([undefined, undefined, undefined]);
});

test("compressed strings are unpacked up to a limit, and others stay as they are", async () => {
  expect(await readable(binary(deflateSync("grüße")), 100)).toEqual({
    value: "grüße",
    forms: ["zlib"],
    isCut: false,
  });
  expect(await readable(binary(gzipSync("x".repeat(1e7))), 5)).toEqual({
    value: "xxxxx",
    forms: ["gzip"],
    isCut: true,
  });
  const damaged = binary(Buffer.of(0x1f, 0x8b, 0xff, 0xff));
  expect(await readable(damaged, 5)).toEqual({ value: damaged, forms: [], isCut: false });
});

test("the score of a place gives its coordinates, and a time gives none", () => {
  const client = new RedisNode().connect();
  client.call("GEOADD", "cities", "151.21", "-33.87", "Sydney");
  const scores = [client.call("ZSCORE", "cities", "Sydney"), "1760000000000", "2.5"];
  expect(scores.map(placeOfScore)).toEqual(["33.87000° S, 151.21000° E", undefined, undefined]);
});

test("the slow log leaves out the console's scans, and no others", () => {
  const client = new RedisNode().connect();
  client.call("HSET", "h", "f", "v");
  client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
  const lines = [
    "SCAN 0 MATCH basalt-console MATCH *",
    "HSCAN h 0 MATCH basalt-console MATCH *",
    "SCAN 0 MATCH *",
  ];
  expect(lines.map((line) => (client.call(...line.split(" ")) as string[][])[1]![0])).toEqual([
    "h",
    "f",
    "h",
  ]);
  const logged = (client.call("SLOWLOG", "GET") as string[][][]).map((entry) => entry[3]!.join(" "));
  expect(logged.filter((line) => line.includes("SCAN"))).toEqual([lines[2]]);
});
