// Opens a data directory that was written before small hashes moved into their header rows. Its hashes have a row for each
// field, however few there are. test/vectors/hash-rows.tar.gz holds the directory as a `kill -9` left it.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";

test("hashes that earlier versions wrote can be read and changed", async () => {
  const directory = temporaryDirectory("earlier");
  const archive = join(REPOSITORY, "test", "vectors", "hash-rows.tar.gz");
  execFileSync("tar", ["-xzf", archive, "-C", directory.path]);
  const server = await BasaltProcess.start({ directory: directory.path });
  const client = await RedisClient.connect(server.redisPort);
  const sorted = async (...words: string[]): Promise<string[]> =>
    ((await client.send(...words)) as string[]).sort();

  expect(await sorted("HGETALL", "small")).toEqual(["36", "ada", "age", "name"]);
  expect(await sorted("HGETALL", "bytes")).toEqual(["", "", "f\0\r\n", "\xff"]);
  expect(await client.send("PEXPIRETIME", "session")).toBe(4_102_444_800_000);
  expect(await client.send("HGET", "session", "token")).toBe("abc");
  expect(await client.send("HLEN", "large")).toBe(150);
  expect(await client.send("HMGET", "large", "f0", "f149", "f150")).toEqual(["0", "149", null]);

  // The same hash in its present form has the same digest.
  await client.send("HSET", "fresh", "age", "36", "name", "ada");
  const [earlier, fresh] = (await client.send("DEBUG", "DIGEST-VALUE", "small", "fresh")) as string[];
  expect(earlier).toBe(fresh);
  expect(await client.send("OBJECT", "ENCODING", "small")).toBe("listpack");

  expect(await client.send("HSET", "small", "age", "37", "born", "1815")).toBe(1);
  expect(await client.send("HDEL", "small", "name", "nosuch")).toBe(1);
  expect(await sorted("HGETALL", "small")).toEqual(["1815", "37", "age", "born"]);
  expect(await client.send("HDEL", "shrunk", "a", "c")).toBe(2);
  expect(await client.send("EXISTS", "shrunk")).toBe(0);
  await client.close();
  await server.stop();
  directory.remove();
});
