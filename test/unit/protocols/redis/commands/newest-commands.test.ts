// The commands that only Redis 8 has. test/long/current-servers.test.ts compares them with that server.
import { RdbType, payloadOf, withoutProducers } from "../../../../../src/formats/rdb/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { elementPrefix, headerKey } from "../../../../../src/storage/engine/index";
import { RedisNode } from "../redis-node";
import type { CommandClient } from "../redis-node";

const ELEMENTS = elementPrefix(0, "", "").slice(0, 1);

function ask(client: CommandClient, lines: string): Reply[] {
  return lines.split("; ").map((line) => client.call(...line.split(" ")));
}

function fieldsOf(reply: Reply): Record<string, Reply> {
  const items = reply as Reply[];
  return Object.fromEntries(
    items.flatMap((item, at) => (at % 2 === 0 ? [[item as string, items[at + 1]!] as const] : [])),
  );
}

function tracked(client: CommandClient, key = "x"): Reply[] {
  const fields = fieldsOf(client.call("XINFO", "STREAM", key));
  return [fields["pids-tracked"]!, fields["iids-tracked"]!];
}

test("DIGEST has the results of Redis for each class of lengths", () => {
  const client = new RedisNode().connect();
  const expected: Record<number, string> = {
    0: "2d06800538d394c2",
    3: "78af5f94892f3950",
    8: "2011b65e96a8e7ec",
    16: "2a1a049718c247e3",
    100: "eb8757c2bb6a16e2",
    240: "0804582ea7894a00",
    241: "0b1c1a9950b96d1a",
    1_024: "262fd285173bfeaa",
    1_025: "5e46889e1607805e",
    70_000: "8ccb645139da2d20",
    2_100_000: "a3112c8121b95f71",
  };
  for (const [length, digest] of Object.entries(expected)) {
    client.call("SET", "k", "abcdefg".repeat(Number(length)).slice(0, Number(length)));
    expect([length, client.call("DIGEST", "k")]).toEqual([length, digest]);
    expect([client.call("DELEX", "k", "IFDNE", digest), client.call("DELEX", "k", "IFDEQ", digest)]).toEqual([
      0, 1,
    ]);
  }
});

test("INCREX limits a rate within a window that later increments do not extend", () => {
  const node = new RedisNode();
  const client = node.connect();
  const hit = (): Reply => ask(client, "INCREX k BYINT 2 UBOUND 5 PX 100 ENX")[0]!;
  expect(hit()).toEqual([2, 2]);
  node.advance(60);
  expect([hit(), hit(), ...ask(client, "INCREX k BYINT 9 UBOUND 5 SATURATE; PTTL k")]).toEqual([
    [4, 2],
    [4, 0],
    [5, 1],
    40,
  ]);
  node.advance(41);
  expect(hit()).toEqual([2, 2]);
});

test("a stream recognises duplicates after RENAME, COPY and RESTORE", () => {
  const client = new RedisNode().connect();
  const add = (key: string): Reply[] =>
    Array.from({ length: 400 }, (_, at) =>
      client.call("XADD", key, "MAXLEN", 5, "IDMP", `p${at % 30}`, at, "*", "f", "v"),
    );
  const ids = add("x");
  const auto = client.call("XADD", "x", "IDMPAUTO", "auto", "*", "a", 1, "b", 2);
  ask(client, "RENAME x renamed; COPY renamed copied");
  expect(client.call("RESTORE", "restored", 0, client.call("DUMP", "copied") as string)).toBe("OK");
  for (const key of ["renamed", "copied", "restored"]) {
    expect(add(key)).toEqual(ids);
    expect(client.call("XADD", key, "IDMPAUTO", "auto", "*", "b", 2, "a", 1)).toBe(auto);
    expect(client.call("XADD", key, "IDMPAUTO", "auto", "*", "b", 1, "a", 2)).not.toBe(auto);
    expect(tracked(client, key)).toEqual([31, 402]);
    expect([client.call("XCFGSET", key, "IDMP-MAXSIZE", 1), ...tracked(client, key)]).toEqual(["OK", 0, 0]);
    expect(new Set([...add(key), ...ids]).size).toBe(800);
    expect(tracked(client, key)).toEqual([30, 30]);
  }
});

test("ids expire, and producers that come and go leave no rows behind", () => {
  const node = new RedisNode();
  const client = node.connect();
  const [first] = ask(client, "XADD x IDMP p i * f v");
  node.advance(99_999);
  expect(ask(client, "XADD x IDMP p i * f v")).toEqual([first]);
  node.advance(1);
  expect(tracked(client)).toEqual([0, 0]);
  expect(ask(client, "XADD x IDMP p i * f v")).not.toEqual([first]);
  ask(client, "XCFGSET x IDMP-DURATION 1");
  for (let at = 0; at < 600; at++) {
    client.call("XADD", "x", "MAXLEN", 0, "IDMP", `producer ${at}`, "i", "*", "f", "v");
    node.advance(100);
  }
  expect(
    node
      .page(ELEMENTS)
      .values.join()
      .match(/producer \d+/g)!.length,
  ).toBeLessThan(60);
});

test("the rows of producers and released entries have the documented format", () => {
  const node = new RedisNode();
  const client = node.connect();
  ask(
    client,
    "XADD x 9000000000000-0 f v; XADD x IDMP p id * f v; XGROUP CREATE x g 0; XNACK x g FAIL IDS 1 9000000000000-1 FORCE",
  );
  const rows = [ELEMENTS, headerKey(0, "").slice(0, 1)]
    .flatMap((space) => node.page(space).values)
    .map((row) => Buffer.from(row, "latin1").toString("hex"))
    .join(" ");
  const id = "0000082f79cd90000000000000000001";
  for (const vector of [
    `02${id}${"00".repeat(16)}000000000000000200000001`,
    "000000640000006400000000000000010000000000000000",
    `16 01 0170 026964 ${id} 16 02 0170 ${id} 026964 16 03 ${id} 0170 026964`,
    `1c 01 ${id} fffffffe 000000000000 00 1b 02 fffffffe 000000000000 ${id}`,
  ])
    expect(rows).toContain(vector.replaceAll(" ", ""));
});

test("XREADGROUP with CLAIM takes released entries, then idle ones, and waits for both", () => {
  const node = new RedisNode();
  const [client, waiter] = [node.connect(), node.connect()];
  ask(
    client,
    "XADD x 1 f v; XADD x 2 f v; XADD x 3 f v; XGROUP CREATE x g 0; XREADGROUP GROUP g a STREAMS x >",
  );
  const idsIn = (replies: Reply[]): unknown => JSON.stringify(replies).match(/\d-0/g);
  const wait = (): void => {
    waiter.send("XREADGROUP GROUP g b BLOCK 0 CLAIM 5000 STREAMS x >".split(" "));
    node.turn();
  };
  node.advance(1000);
  wait();
  ask(client, "XNACK x g FAIL IDS 2 3 2");
  node.turn();
  expect(idsIn(waiter.taken())).toEqual(["3-0", "2-0"]);
  wait();
  node.advance(3900);
  node.kv.scheduler.pass(500);
  expect(waiter.taken()).toEqual([]);
  node.advance(200);
  node.kv.scheduler.pass(500);
  node.turn();
  expect(idsIn(waiter.taken())).toEqual(["1-0"]);
  ask(client, "XADD x 4 f v; XDEL x 3");
  expect(idsIn(ask(client, "XREADGROUP GROUP g a CLAIM 0 STREAMS x >"))).toEqual(["2-0", "1-0", "4-0"]);
});

test("older servers get streams without producers", () => {
  const client = new RedisNode().connect();
  ask(client, "XADD x 1 f v; XADD x IDMP p i * f v; XGROUP CREATE x g 0; XNACK x g FAIL IDS 1 1 FORCE");
  const payload = client.call("DUMP", "x") as string;
  const older = withoutProducers(payloadOf([Buffer.from(payload.slice(0, -10), "latin1")], 14));
  expect(older.type).toBe(RdbType.stream2);
  expect(client.call("RESTORE", "x", 0, older.payload.toString("latin1"), "REPLACE")).toBe("OK");
  expect(ask(client, "XLEN x; XPENDING x g")).toEqual([2, [1, "1-0", "1-0", [["", "1"]]]]);
});

test("HOTKEYS finds a busy key among many others, also a late one, and stops by itself", () => {
  const node = new RedisNode();
  const client = node.connect();
  const results = (): Record<string, Reply> => fieldsOf((client.call("HOTKEYS", "GET") as Reply[])[0]!);
  expect(ask(client, "HOTKEYS GET; HOTKEYS START METRICS 2 CPU NET COUNT 2 DURATION 5; SET k v")).toEqual([
    null,
    "OK",
    "OK",
  ]);
  expect(results()["by-net-bytes"]).toEqual(["k", 27 + 5]);
  for (let at = 0; at < 6000; at++) client.call("GET", at > 4000 && at % 10 === 0 ? "late" : `key ${at}`);
  client.call("MULTI");
  client.call("SET", "large", "x".repeat(9000));
  client.call("EXEC");
  node.advance(5000);
  client.call("SET", "after", "x".repeat(99_000));
  expect(results()).toMatchObject({
    "tracking-active": 0,
    "collection-duration-ms": 5000,
    "by-net-bytes": ["large", expect.any(Number), "late", 199 * 28],
  });
  expect(ask(client, "HOTKEYS STOP; HOTKEYS RESET; HOTKEYS GET")).toEqual([null, "OK", null]);
});

test("the parameters stream-idmp-* show the limits of a new stream, and accept no others", () => {
  const client = new RedisNode().connect();
  client.call("XADD", "x", "IDMP", "p", "i", "*", "f", "v");
  const [facts, parameters] = ask(client, "XINFO STREAM x; CONFIG GET stream-idmp-*").map(fieldsOf);
  expect(parameters).toEqual({
    "stream-idmp-duration": String(facts!["idmp-duration"]),
    "stream-idmp-maxsize": String(facts!["idmp-maxsize"]),
  });
  expect(client.call("CONFIG", "SET", "stream-idmp-maxsize", 5)).toContain("XCFGSET");
});
