// The sources of `basalt import` beside a plain dump: backups in all forms, servers without PSYNC and with many databases. And
// `--check`, which compares. test/long/moving has current servers, clusters under load, and Sentinel.
import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { ReplyParser, encodeCommand } from "../../../../src/formats/resp/index";
import { ReferenceServer } from "../../../compat/reference-server";
import { TypedClient, render } from "../../../compat/typed-client";
import { currentValues } from "../../../unit/formats/rdb/redis-values";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { ImportRun } from "../../../support/processes/transfer-run";

const directory = temporaryDirectory("import-sources");
const cleanUps: (() => unknown)[] = [];
let server: BasaltProcess;
let basalt: TypedClient;

beforeAll(async () => {
  server = await BasaltProcess.start({ directory: join(directory.path, "data") });
  basalt = await TypedClient.connect(server.redisPort);
});
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  await basalt.pipeline([["SELECT", "0"], ["FLUSHALL"], ["FUNCTION", "FLUSH"]]);
});
afterAll(async () => {
  await basalt.close();
  await server.stop();
  directory.remove();
});

const imported = (...words: string[]) => new ImportRun(server.redisPort, ...words).outcome();
const saying = (code: number, text: string): unknown => [code, expect.stringContaining(text)];
const valueOf = async (line: string): Promise<string> =>
  String((await basalt.call(...line.split(" "))).value);
const split = (lines: readonly string[]): string[][] => lines.map((line) => line.split(" "));
const commands = (...lines: string[]): Buffer => Buffer.concat(split(lines).map(encodeCommand));

/** A dump without a checksum, with one string. */
function dump(key: string, value: string, before = ""): Buffer {
  const text = (each: string): string => String.fromCharCode(each.length) + each;
  return Buffer.from(`REDIS0012${before}\0${text(key)}${text(value)}\xff${"\0".repeat(8)}`, "latin1");
}

function file(name: string, ...parts: readonly (Buffer | string)[]): string {
  const path = join(directory.path, name);
  writeFileSync(path, Buffer.concat(parts.map((part) => Buffer.from(part))));
  return path;
}

async function source(...options: string[]): Promise<{ redis: TypedClient; url: string }> {
  const reference = await ReferenceServer.start(["--repl-diskless-sync-delay", "0", ...options]);
  if (reference === undefined) throw new Error("this test needs redis-server");
  const redis = await TypedClient.connect(reference.port);
  cleanUps.push(
    () => reference.stop(),
    () => redis.close(),
  );
  return { redis, url: `redis://127.0.0.1:${reference.port}` };
}

describe("backups", () => {
  const programs = ["gzip", "zstd", "xz", "bzip2", "lz4"].filter(
    (name) => spawnSync(name, ["-V"]).error === undefined,
  );

  test.each(programs)("a dump that %s has packed is imported, unless it is cut short", async (program) => {
    const packed = execFileSync(program, ["-c"], { input: dump("color", "blue") });
    expect(await imported(file("cut", packed.subarray(0, -3)))).toEqual(
      saying(1, `${program} cannot unpack`),
    );
    expect(await valueOf("DBSIZE")).toBe("0");
    expect(await imported(file("packed", packed))).toEqual(saying(0, "1 key is stored"));
    expect(await valueOf("GET color")).toBe("blue");
  });

  test("the standard input may hold several dumps, with the marks of replicas", async () => {
    const input = gzipSync(
      Buffer.concat([dump("a", "1"), Buffer.from("ab".repeat(20)), dump("b", "2"), Buffer.from("\n")]),
    );
    const words = [ENTRY, "import", "-", "--server", `127.0.0.1:${server.redisPort}`];
    expect(String(execFileSync(process.execPath, words, { input }))).toContain("2 keys are stored");
    expect([await valueOf("GET a"), await valueOf("GET b")]).toEqual(["1", "2"]);
  });

  test("of a dump of Redis 8, only the values that Basalt lacks are refused", async () => {
    const path = file("current.rdb", Buffer.from(currentValues().files[0]!.bytes, "hex"));
    const [code, printed] = await imported(path);
    expect([code, printed.match(/(?<=Not stored: ")\w+/g)?.sort()]).toEqual([
      1,
      ["array", "ring", "vectors"],
    ]);
    expect((await imported(path, "--check"))[1].match(/Differs.*/g)?.sort()).toEqual(
      ["array", "ring", "vectors"].map(
        (key) => `Differs: "${key}" in database 0: Basalt does not have its type`,
      ),
    );
  });

  test("JSON documents are imported and compared, and the filters of Redis are refused", async () => {
    const entry = (key: string, type: string, text: string): string =>
      `\x07\x01${key}\x81${Buffer.from(type, "base64url").toString("latin1")}\x05${String.fromCharCode(text.length)}${text}\0`;
    // The last two letters of a type are the version of its encoding.
    const entries = entry("j", "ReJSON-RLAM", '{"b":[1E2],"a":"\\/"}') + entry("f", "MBbloom--AQ", "bits");
    const path = file("documents.rdb", dump("a", "1", entries));
    expect(await imported(path)).toEqual(saying(1, "type MBbloom-- Basalt cannot read"));
    expect(await valueOf("JSON.GET j")).toBe('{"b":[100.0],"a":"/"}');
    const differing = async (text: string): Promise<unknown> => {
      await basalt.call("JSON.SET", "j", "$", text);
      return (await imported(path, "--check"))[1].match(/(?<=Differs: ")\w+/g)?.sort();
    };
    expect(await differing('{"a":"/","b":[100.0]}')).toEqual(["f"]);
    expect(await differing('{"a":"/","b":[100]}')).toEqual(["f", "j"]);
  });

  test("an export brings back documents, filters and sketches", async () => {
    const writes = [
      "JSON.SET j $ [1]",
      "BF.ADD b x",
      "CF.ADD c x",
      "CMS.INITBYDIM m 9 2",
      "CMS.INCRBY m x 2",
      "TOPK.RESERVE t 1",
      "TOPK.ADD t x",
      "TDIGEST.CREATE d",
      "TDIGEST.ADD d 1",
    ];
    await basalt.pipeline(split(writes));
    const dumps = (): Promise<unknown> => basalt.pipeline([..."jbcmtd"].map((key) => ["DUMP", key]));
    const [before, path] = [await dumps(), join(directory.path, "exported.rdb")];
    execFileSync(process.execPath, [ENTRY, "export", path, "--server", `127.0.0.1:${server.redisPort}`]);
    await basalt.call("FLUSHALL");
    expect(await imported(path)).toEqual(saying(0, "6 keys are stored"));
    expect(await dumps()).toEqual(before);
    expect((await imported(path, "--check"))[0]).toBe(0);
  });

  test("the state of a module is left out with a warning", async () => {
    const state = `\xf7\x81${Buffer.from("ft_index0AA", "base64url").toString("latin1")}\x02\x02\x00`;
    expect(await imported(file("module.rdb", dump("a", "1", state)))).toEqual(
      saying(0, "module type ft_index0 keeps"),
    );
  });

  test("an append-only file is replayed with the times that its keys had then", async () => {
    const expiredLongAgo = `\xfc\x05${"\0".repeat(7)}`;
    const path = file(
      "appendonly.aof",
      dump("revived", "1", expiredLongAgo),
      "#TS:1700000000\r\n",
      commands(
        "SELECT 0",
        "INCR revived",
        "PERSIST revived",
        "SET gone 1 PXAT 9",
        "SET later 1 PXAT 4000000000000",
      ),
      commands("SELECT 2", "MULTI", "RPUSH list a", "RPUSH list b", "EXEC"),
    );
    expect(await imported(path)).toEqual(saying(0, "6 commands are applied"));
    const reads = ["GET revived", "EXISTS gone basalt:import", "PEXPIRETIME later", "SELECT 2", "LLEN list"];
    const replies = await basalt.pipeline(split(reads));
    expect(replies.map(({ value }) => value)).toEqual(["2", 0, 4_000_000_000_000, "OK", 2]);
    // Its commands would change the data that are there.
    expect(await imported(path)).toEqual(saying(1, "--replace-all yes"));
    expect((await imported(path, "--replace-all", "yes"))[0]).toBe(0);
    expect(await valueOf("LLEN list")).toBe("2");
  });

  test("the files of a manifest are read in their order, from a folder or from an archive", async () => {
    mkdirSync(join(directory.path, "appendonlydir"));
    const part = (name: string, content: Buffer | string): string =>
      file(`appendonlydir/my file.aof.${name}`, content);
    part("2.base.rdb", dump("text", "a"));
    const increment = part("9.incr.aof", commands("SELECT 0", "APPEND text b"));
    part("10.incr.aof", commands("SELECT 0", "APPEND text c"));
    part("11.incr.aof", "");
    const lines = ["2.base.rdb b", "8.incr.aof h", "9.incr.aof i", "10.incr.aof i", "11.incr.aof i"];
    const manifest = part(
      "manifest",
      split(lines)
        .map(([name, type]) => `file "my file.aof.${name}" seq 1 type ${type}\n`)
        .join(""),
    );
    execFileSync("tar", ["-czf", "backup.tgz", "appendonlydir"], { cwd: directory.path });
    for (const path of [manifest, join(manifest, ".."), join(directory.path, "backup.tgz")]) {
      expect(await imported(path, "--replace-all", "yes")).toEqual(saying(0, "2 commands are applied"));
      expect(await valueOf("GETDEL text")).toBe("abc");
    }
    expect(await imported(increment)).toEqual(
      saying(1, `only a part of an append-only file. Name ${manifest}`),
    );
    writeFileSync(increment, readFileSync(increment).subarray(0, -2));
    expect(await imported(manifest)).toEqual(saying(1, "9.incr.aof is damaged"));
  });

  test("the incomplete transaction at the end of an append-only file is left out, as in Redis", async () => {
    const path = file("killed.aof", commands("SET a 1", "MULTI", "SET a 2"), "*3\r\n$3\r\nSE");
    expect(await imported(path)).toEqual(saying(0, "Its last 52 bytes are left out"));
    expect(await valueOf("GET a")).toBe("1");
  });

  test.each([
    ["is neither a dump file nor an append-only file", ["key,value\n"]],
    ["is empty", []],
    ["is a ZIP archive", ["PK\x03\x04"]],
    ["goes on after its dump", [dump("a", "1"), "more"]],
    [
      "is damaged: something else follows after 1 commands",
      [commands("SET a 1"), "SET b 2\r\n", commands("SET c 1")],
    ],
  ])("a file that %s changes nothing", async (complaint, parts) => {
    await basalt.call("SET", "own", "1");
    expect(await imported(file("other", ...parts), "--replace-all", "yes")).toEqual(saying(1, complaint));
    expect([await valueOf("DBSIZE"), await valueOf("GET own")]).toEqual(["1", "1"]);
  });
});

const LIBRARY = "#!lua name=library\nredis.register_function('answer', function() return 42 end)";
const DATA = split([
  "SET text hello EX 5000",
  "RPUSH list a b",
  "SADD set 1 2 3",
  "HSET hash a 1 b 2",
  "ZADD zset 1.5 a 2 b",
  "XADD stream 1-1 a b",
  "XGROUP CREATE stream group 0",
  "XREADGROUP GROUP group ada STREAMS stream >",
  "SET same 1",
]);

describe("live servers", () => {
  const without = (...names: string[]): string[] => names.flatMap((name) => ["--rename-command", name, ""]);

  test.each([
    [["PSYNC"], "refuses PSYNC"],
    [["REPLCONF", "INFO", "PEXPIRETIME", "HELLO"], "refuses REPLCONF"],
  ])("a server without %s is copied key by key", async (missing, complaint) => {
    const { redis, url } = await source(...without(...missing));
    const many = Array.from({ length: 1500 }, (_, at) => [`key ${at}`, "x"]).flat();
    await redis.pipeline([...DATA, ["FUNCTION", "LOAD", LIBRARY], ["SELECT", "7"], ["MSET", ...many]]);
    expect(await imported(url, "--follow")).toEqual(saying(1, "import without --follow"));
    const [code, printed] = await imported(url);
    expect([code, printed]).toEqual([
      0,
      expect.stringMatching(`${complaint}[^]*not of one moment[^]*1,507 keys are stored`),
    ]);
    expect(await imported(url, "--check")).toEqual(saying(0, "There is no difference"));
    expect(await valueOf("FCALL answer 0")).toBe("42");
    expect(Number(await valueOf("TTL text"))).toBeGreaterThan(4900);
  });

  test("a compact hash of Redis 8.10 is copied field by field, with the times of its fields", async () => {
    const endMs = Date.now() + 3_600_000;
    const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
    const list = (...texts: string[]): string => `*${texts.length}\r\n${texts.map(bulk).join("")}`;
    const replies: Readonly<Record<string, string>> = {
      PING: "+PONG\r\n",
      SCAN: `*2\r\n${bulk("0")}${list("user")}`,
      PEXPIRETIME: ":-1\r\n",
      DUMP: bulk(`\x1d-unreadable-\x0f${"\0".repeat(9)}`),
      HGETALL: list("name", "Ada", "code", "7"),
      HPEXPIRETIME: `*2\r\n:-1\r\n:${endMs}\r\n`,
    };
    const fake = createServer((socket) => {
      const parser = new ReplyParser();
      socket
        .on("error", () => undefined)
        .on("data", (bytes: Buffer) => {
          parser.push(bytes);
          for (let words = parser.next(); Array.isArray(words); words = parser.next())
            socket.write(replies[words[0] as string] ?? "-ERR unknown command\r\n", "latin1");
        });
    });
    await once(fake.listen(0, "127.0.0.1"), "listening");
    cleanUps.push(() => fake.close());
    const url = `redis://127.0.0.1:${(fake.address() as AddressInfo).port}`;
    expect(await imported(url)).toEqual(saying(0, "1 key is stored"));
    expect(await valueOf("HGET user name")).toBe("Ada");
    expect(render(await basalt.call("HPEXPIRETIME", "user", "FIELDS", "1", "code"))).toContain(String(endMs));
    expect(await imported(url, "--check")).toEqual(saying(0, "There is no difference"));
  });

  test("large values after small ones are all fetched, although the reading pauses", async () => {
    const { redis, url } = await source("--rdbcompression", "no");
    const sized = (count: number, bytes: number): string[][] =>
      Array.from({ length: count }, (_, at) => ["SETRANGE", `${bytes} ${at}`, String(bytes), "x"]);
    await redis.pipeline([...sized(400, 1), ["SELECT", "1"], ...sized(8, 3_000_000)]);
    expect(await imported(url, "--copy-by", "scan")).toEqual(saying(0, "408 keys are stored"));
  });

  test("databases get the numbers of the map, and are never mixed", async () => {
    const { redis, url } = await source("--databases", "32");
    const map = ["--database-map", "20:1,21:2"];
    await redis.pipeline(split(["SELECT 20", "MSET a 20 moved 1 copied 2"]));
    expect(await imported(url)).toEqual(saying(1, "--database-map"));
    const run = new ImportRun(server.redisPort, url, "--follow", ...map);
    await run.says("is up to date");
    await redis.pipeline(
      split(["MOVE moved 21", "COPY copied copy DB 21", "SWAPDB 21 3", "SELECT 21", "SET b 21"]),
    );
    expect(await run.end()).toEqual([0, true]);
    expect(await imported(url, "--check", ...map)).toEqual(saying(0, "5 keys are compared"));
    await redis.pipeline(split(["SELECT 1", "SET a 1"]));
    expect(await imported(url, ...map)).toEqual(saying(1, 'Not stored: "a" in database 1'));
    expect([await valueOf("SELECT 1"), await valueOf("GET a")]).toEqual(["OK", "20"]);
    for (const wrong of ["20:1,21:1", "20:16", "20:1,20:2", "20"])
      expect(await imported(url, "--database-map", wrong)).toEqual(saying(1, "pairs such as"));
  });

  test("--check lists each kind of difference, and changes nothing", async () => {
    const { redis, url } = await source();
    await redis.pipeline([...DATA, ...split(["MSET missing 1 typed 1 long 1"])]);
    expect((await imported(url))[0]).toBe(0);
    await redis.call("FUNCTION", "LOAD", LIBRARY);
    const changes = [
      "PERSIST text",
      "LMOVE list list LEFT RIGHT",
      "SREM set 1",
      "HSET hash a 2 b 1",
      "ZINCRBY zset 1e-9 a",
    ];
    await basalt.pipeline(
      split([
        ...changes,
        "XACK stream group 1-1",
        "DEL missing typed",
        "SADD typed 1",
        "APPEND long 2",
        "SELECT 4",
        "SET extra 1",
      ]),
    );
    const [code, printed] = await imported(url, "--check");
    expect([code, printed]).toEqual(saying(1, "There are 11 differences."));
    expect(printed.match(/(?<=Differs: ).*/g)?.sort()).toEqual([
      '"extra" in database 4: only Basalt has it',
      '"hash" in database 0: its value differs',
      '"list" in database 0: its value differs',
      '"long" in database 0: its length is 1 in the source, and 2 in Basalt',
      '"missing" in database 0: it is missing in Basalt',
      '"set" in database 0: its number of elements is 3 in the source, and 2 in Basalt',
      '"stream" in database 0: its consumer groups differ',
      expect.stringMatching(/^"text" in database 0: it expires at 2.* in the source, and never in Basalt$/),
      '"the library of functions library" in database 0: Basalt lacks it, or has other code',
      '"typed" in database 0: it is a string in the source, and a set in Basalt',
      '"zset" in database 0: its value differs',
    ]);
    expect(await valueOf("GET extra")).toBe("1");
  });

  test("--check runs beside an import that follows, whose times are deferred", async () => {
    const { redis, url } = await source();
    await redis.pipeline(DATA);
    const run = new ImportRun(server.redisPort, url, "--follow");
    await run.says("is up to date");
    expect(await imported(url, "--check")).toEqual(saying(0, "7 keys are compared"));
    expect(await run.end()).toEqual([0, true]);
  });
});
