// Fields and members at the limit of 16 MiB, on a real server with three shards, and across a crash.
import { TypedClient, render } from "../../compat/typed-client";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";

const MIB = 1024 * 1024;
const NAME = "x".repeat(16 * MIB);
/** With one score, these need separators of 6 MiB. So an inner node of their tree is longer than a row. */
const similar = (at: number): string => "x".repeat(6 * MIB) + at;
const ORDER = [3, 1, 4, 0, 5, 2, 6, 7];

test("the longest names are stored, copied, restored, and survive a crash", async () => {
  const directory = temporaryDirectory("longest-names");
  const options = { directory: directory.path, flags: ["--shards", "3"] };
  let server = await BasaltProcess.start(options);
  let client = await TypedClient.connect(server.redisPort);
  const call = async (...words: string[]): Promise<string> => {
    const reply = await client.call(...words);
    return typeof reply.value === "object" ? render(reply) : String(reply.value);
  };
  const adding = async (name: string): Promise<string[]> => [
    await call("HSET", "hash", "a", "1", name, "2"),
    await call("SADD", "set", "a", name),
    await call("ZADD", "zset", "1", "a", "2", name),
  ];
  try {
    expect(await adding(`${NAME}x`)).toEqual(Array(3).fill("-ERR a field is longer than 16777216 bytes"));
    expect(await call("HSET", "hash", NAME, "v".repeat(1000))).toMatch(/^-ERR .*16 MiB for one value/);
    expect(await call("DBSIZE")).toBe("0");
    expect(await adding(NAME)).toEqual(["2", "2", "2"]);
    for (const at of ORDER) expect(await call("ZADD", "similar", "1", similar(at))).toBe("1");

    await client.close();
    await server.kill();
    server = await BasaltProcess.start(options);
    client = await TypedClient.connect(server.redisPort);
    expect(await call("HGET", "hash", NAME)).toBe("2");
    expect([await call("SISMEMBER", "set", NAME), await call("SISMEMBER", "set", `${NAME}x`)]).toEqual([
      "1",
      "0",
    ]);
    expect(await call("ZRANK", "zset", NAME)).toBe("1");
    for (const at of ORDER) expect(await call("ZRANK", "similar", similar(at))).toBe(String(at));
    for (const key of ["hash", "set", "zset"]) {
      const digest = await call("DEBUG", "DIGEST-VALUE", key);
      // These keys lie in different shards.
      for (const copy of ["a", "b", "c"]) {
        expect(await call("COPY", key, copy, "REPLACE")).toBe("1");
        expect(await call("DEBUG", "DIGEST-VALUE", copy)).toBe(digest);
      }
      expect(await call("RESTORE", "d", "0", await call("DUMP", key), "REPLACE")).toBe("OK");
      expect(await call("DEBUG", "DIGEST-VALUE", "d")).toBe(digest);
    }
    for (const at of ORDER) expect(await call("ZREM", "similar", similar(at))).toBe("1");
    expect(await call("EXISTS", "similar")).toBe("0");
  } finally {
    await client.close();
    await server.stop();
    directory.remove();
  }
}, 300_000);
