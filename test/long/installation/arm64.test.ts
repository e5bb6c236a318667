// Cross-builds the release for ARM64, and runs it and the tests of the addon, of scripts and of kill -9 under qemu-user.
//
// qemu-user emulates the instructions, but not the weaker memory order of a real ARM64 processor.
import { chmodSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { StartedCommand, checker, run } from "./programs";

const BUILD = join(REPOSITORY, "build", "arm64");
/** Arguments for Jest. */
const TESTS =
  process.env["BASALT_LONG_TESTS"] ??
  "native-storage native-reads native-faults strings/bitmaps strings/hyperloglog redis/scripting engine/kill";

const directory = temporaryDirectory("arm64");
const bin = join(directory.path, "bin");
const emulated = { PATH: `${bin}:${process.env["PATH"]}`, BASALT_ALLOCATOR: "system" };
afterAll(() => directory.remove());

beforeAll(() => {
  // The kernel cannot start the emulated program itself. So a script does, and Node.js takes that for its own path.
  mkdirSync(bin);
  const [node, preload] = [join(bin, "node"), join(bin, "own-path.js")];
  writeFileSync(preload, `process.execPath = ${JSON.stringify(node)};`);
  const qemu = `'${checker("qemu-aarch64")}' -L '${BUILD}/system' -E NODE_OPTIONS="$NODE_OPTIONS -r ${preload}"`;
  writeFileSync(node, `#!/bin/sh\nexec ${qemu} '${checker("node-arm64")}' "$@"\n`);
  chmodSync(node, 0o755);
});

/** Reaches the vector kernels, Lua, and all libraries of search. The replies must not depend on the processor. */
async function readAll(client: RedisClient): Promise<string[]> {
  const commands = [
    "BITCOUNT bits",
    "BITCOUNT bits 3 70001",
    "BITPOS bits 0",
    "BITOP XOR mixed bits other",
    "BITCOUNT mixed",
    "PFCOUNT first",
    "PFCOUNT first second",
    "LPOS list 4321",
    "KEYS *o?d",
    "ZRANGE scores 0 -1 WITHSCORES",
    "GEODIST places a b",
    "EVAL return(cjson.encode({bit.bxor(5,-1),1/3})) 0",
    "FT.SEARCH books king=>[KNN\t1\t@place\t$near] NOCONTENT TIMEOUT 0 PARAMS 2 near 12345678 DIALECT 2",
  ];
  const replies = [];
  for (const line of commands)
    replies.push(await client.send(...line.split(" ").map((word) => word.replaceAll("\t", " "))));
  expect(replies.filter((reply) => reply instanceof Object && "message" in reply)).toEqual([]);
  return replies.map(String);
}

async function write(client: RedisClient, round: number): Promise<void> {
  const numbers = Array.from({ length: 5000 }, (_, at) => at + 5000 * round);
  await client.send("APPEND", "bits", numbers.map((each) => each ** 3).join("ÿ"));
  await client.send("APPEND", "other", numbers.join());
  await client.sendWords(["PFADD", "first", ...numbers]);
  await client.sendWords(["PFADD", "second", ...numbers.map((each) => -each)]);
  await client.sendWords(["RPUSH", "list", ...numbers]);
  await client.send("ZINCRBY", "scores", 0.1, "member");
  await client.send("GEOADD", "places", 13.4, 38.1 + round, "a", 15.1, 37.5, "b");
  await client.send("HSET", "book", "title", "Kings", "place", "abcdefgh");
}

test("the release builds", () => {
  run(REPOSITORY, ["scripts/build-arm64", "basalt_search", "basalt", "basalt_test"]);
});

test("a directory passes from x86-64 to the release for ARM64 and back, each time after kill -9", async () => {
  const path = run(REPOSITORY, ["npm", "run", "--silent", "release", "--", "--arm64"]).trim();
  expect(path).toMatch(/-linux-arm64-gnu\.tgz$/);
  run(directory.path, ["tar", "-xf", path]);
  const data = join(directory.path, "data");
  const schema = "title TEXT place VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";

  const first = await BasaltProcess.start({ directory: data });
  let client = await RedisClient.connect(first.redisPort);
  await client.send(...`FT.CREATE books SCHEMA ${schema}`.split(" "));
  await write(client, 0);
  await client.send("SAVE");
  await write(client, 1);
  let expected = await readAll(client);
  await first.kill();

  const serve = [
    "package/scripts/basalt",
    "serve",
    "--data-dir",
    data,
    "--redis-port",
    "0",
    "--router-metrics-port",
    "off",
  ];
  const second = new StartedCommand(directory.path, serve, emulated);
  try {
    client = await RedisClient.connect(await second.ready);
    expect(String(await client.send("INFO", "server"))).toMatch(/^os:.*(aarch64|arm64)/m);
    expect(await readAll(client)).toEqual(expected);
    await write(client, 2);
    await client.send("SAVE");
    await write(client, 3);
    expected = await readAll(client);
  } finally {
    second.signal("SIGKILL");
    await second.exited;
  }

  const third = await BasaltProcess.start({ directory: data });
  try {
    expect(await readAll(await RedisClient.connect(third.redisPort))).toEqual(expected);
  } finally {
    await third.kill();
  }
});

test("the tests pass on ARM64", () => {
  // A second checkout, in which only the addon differs.
  const checkout = join(directory.path, "checkout");
  for (const name of [
    "build/src",
    "build/test",
    "build/bench",
    "build/scripts",
    "scripts",
    "jest.config.js",
    "package.json",
  ])
    cpSync(join(REPOSITORY, name), join(checkout, name), { recursive: true });
  for (const name of ["node_modules", "src", "test"])
    symlinkSync(join(REPOSITORY, name), join(checkout, name));
  symlinkSync(join(BUILD, "native"), join(checkout, "native"));
  const jest = ["node", "node_modules/jest/bin/jest.js", "--ci", ...TESTS.split(" ")];
  const said = run(checkout, jest, {
    ...emulated,
    BASALT_TEST_TIER: "",
    NAPI_RS_NATIVE_LIBRARY_PATH: checker("jest-resolver-arm64"),
  });
  reportLine(`${TESTS}: ${said.split("\n").at(-2)}`);
  expect(said).toMatch(/^[1-9]\d* passed, 0 failed/m);
});
