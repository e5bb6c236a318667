// Moves data from a real redis-server to Basalt and back, with `basalt import` and `basalt export`. Redis's own DEBUG DIGEST
// shows that nothing was lost on the way.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { importFile } from "../../../../src/tools/key-transfer/files/import-file";
import { ProgressLine } from "../../../../src/tools/terminal/progress-line";
import { DatabaseMap } from "../../../../src/tools/key-transfer/database-map";
import { redisAddress } from "../../../../src/tools/key-transfer/redis-address";
import { EXPORT, IMPORT } from "../../../unit/cli/transfer-commands";
import { ReferenceServer } from "../../../compat/reference-server";
import { TypedClient, isError, render } from "../../../compat/typed-client";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { DATA } from "../../../support/processes/transfer-data";
import { runnerOf } from "../../../unit/cli/runner";

const runExport = runnerOf("export", EXPORT);
const runImport = runnerOf("import", IMPORT);

interface Outcome {
  readonly code: number;
  readonly printed: string;
  readonly complaints: string[];
}

async function basalt(command: "import" | "export", ...words: string[]): Promise<Outcome> {
  const complaints: string[] = [];
  let printed = "";
  const run = command === "import" ? runImport : runExport;
  const code = await run(words, {
    environment: {},
    print: (text) => {
      printed += text;
    },
    complain: (sentence) => complaints.push(sentence),
  });
  return { code, printed, complaints };
}

async function call(client: TypedClient, ...words: string[]): Promise<string> {
  const reply = await client.call(...words);
  if (isError(reply)) throw new Error(`${words[0]}: ${render(reply)}`);
  return String(reply.value);
}

const DEBUG = ["--enable-debug-command", "yes"];

test("a dump file of Redis is imported into a running server, and an exported one is loaded by Redis", async () => {
  const redis = await ReferenceServer.start(DEBUG);
  if (redis === undefined)
    return void process.stdout.write("transfer: SKIPPED, redis-server is not installed\n");
  const directory = temporaryDirectory("transfer");
  const server = await BasaltProcess.start({ directory: join(directory.path, "data") });
  const at = ["--server", `127.0.0.1:${server.redisPort}`];
  const client = await TypedClient.connect(redis.port);
  try {
    for (const words of DATA) await call(client, ...words);
    await call(client, "SAVE");
    const [, folder] = (await client.call("CONFIG", "GET", "dir")).value as { value: string }[];
    const dump = join(folder!.value, "dump.rdb");

    // The second time replaces all keys by themselves.
    for (let time = 0; time < 2; time++) {
      const { code, printed, complaints } = await basalt("import", dump, ...at);
      expect({ code, complaints }).toEqual({ code: 0, complaints: [] });
      expect(printed).toContain("1,511 keys are stored");
    }
    const file = join(directory.path, "exported.rdb");
    expect(await basalt("export", file, ...at)).toMatchObject({ code: 0, complaints: [] });
    const loaded = await ReferenceServer.start([
      ...DEBUG,
      "--dir",
      directory.path,
      "--dbfilename",
      "exported.rdb",
    ]);
    const second = await TypedClient.connect(loaded!.port);
    const digest = await call(client, "DEBUG", "DIGEST");
    expect(digest).not.toMatch(/^0*$/);
    expect(await call(second, "DEBUG", "DIGEST")).toBe(digest);
    expect(await call(second, "FCALL", "answer", "0")).toBe("42");
    const pending = ["XPENDING", "stream", "group"];
    for (const each of [client, second]) await call(each, "SELECT", "0");
    expect(render(await second.call(...pending))).toBe(render(await client.call(...pending)));
    await call(client, "SELECT", "3");
    await second.close();
    await loaded!.stop();

    // Large values are stored page by page.
    const target = {
      address: redisAddress(`127.0.0.1:${server.redisPort}`),
      connections: 2,
      databases: new DatabaseMap(),
      mayDelete: false,
      maxPayloadBytes: 500,
    };
    const progress = new ProgressLine({ print: () => undefined });
    expect(await importFile(dump, target, progress)).toBe(true);
    const own = await TypedClient.connect(server.redisPort);
    const reads = [
      ["LRANGE", "list", "0", "-1"],
      ["ZRANGE", "large zset", "0", "-1", "WITHSCORES"],
      ["SCARD", "set"],
      ["XRANGE", "stream", "-", "+"],
      pending,
    ];
    await call(client, "SELECT", "0");
    for (const words of reads)
      expect(render(await own.call(...words))).toBe(render(await client.call(...words)));
    await own.close();
    await call(client, "SELECT", "3");

    // A key that exceeds a limit is named, and all others are stored.
    await call(client, "FLUSHALL");
    await call(client, "SADD", "long", "x".repeat(17 * 2 ** 20));
    await call(client, "SET", "short", "x");
    await call(client, "SAVE");
    const { code, printed } = await basalt("import", dump, ...at);
    expect(code).toBe(1);
    expect(printed).toContain(
      'Not stored: "long" in database 3: ERR The effects of this command exceed a limit',
    );
    expect(printed).toContain("1 key is stored");

    const bytes = readFileSync(dump);
    const damaged = join(directory.path, "damaged.rdb");
    const complaintOf = async (content: Buffer): Promise<string | undefined> => {
      writeFileSync(damaged, content);
      return (await basalt("import", damaged, ...at)).complaints[0];
    };
    expect(await complaintOf(bytes.subarray(0, -20))).toBe("The dump file ends too early.");
    const changed = Buffer.from(bytes);
    changed[changed.length - 1]! ^= 1;
    expect(await complaintOf(changed)).toContain("the checksum of the whole file is wrong");
  } finally {
    await client.close();
    await redis.stop();
    await server.stop();
    directory.remove();
  }
});

test("an export warns of a value that makes Redis refuse the file", async () => {
  const directory = temporaryDirectory("transfer");
  const server = await BasaltProcess.start({ directory: join(directory.path, "data") });
  const client = await TypedClient.connect(server.redisPort);
  const exported = async (): Promise<string> => {
    const file = join(directory.path, "exported.rdb");
    const { code, printed } = await basalt("export", file, "--server", `127.0.0.1:${server.redisPort}`);
    expect(code).toBe(0);
    return printed;
  };
  try {
    await call(client, "JSON.SET", "key", "$", '"Basalt-TS"');
    expect(await exported()).not.toContain("Warning");
    for (const command of ["TS.ADD key 1 2", "BF.ADD key item"]) {
      await call(client, "DEL", "key");
      await call(client, ...command.split(" "));
      expect(await exported()).toContain("Redis then refuses the whole file");
    }
  } finally {
    await client.close();
    await server.kill();
    directory.remove();
  }
});
