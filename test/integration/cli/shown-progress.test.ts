// Import, export, backup and restore with every line of progress, which otherwise only a long run prints.
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { EntranceClient } from "../../../src/tools/admin-client/index";
import { PIECE_BYTES } from "../../../src/tools/folder-backup/restore-client";
import { BACKUP, RESTORE } from "../../../src/cli/backup/backup-commands";
import type { Subcommand } from "../../../src/cli/subcommand";
import { encodeCommand } from "../../../src/formats/resp/index";
import { ProgressLine } from "../../../src/tools/terminal/index";
import { ARCHIVE } from "../../../src/cli/archive/archive-command";
import { runnerOf } from "../../unit/cli/runner";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { ExportRun, ImportRun } from "../../support/processes/transfer-run";
import { windowReaches } from "../../support/processes/archive-commands";

const directory = temporaryDirectory("progress");
const pathOf = (name: string): string => join(directory.path, name);
const nodes: BasaltProcess[] = [];
const ended = (code: number, text: RegExp): unknown[] => [code, expect.stringMatching(text)];

beforeAll(() => {
  jest.spyOn(ProgressLine.prototype, "show").mockImplementation(function (this: ProgressLine, _, text) {
    this.say(text());
  });
});

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.kill()));
  directory.remove();
});

async function start(): Promise<[BasaltProcess, RedisClient]> {
  const node = await BasaltProcess.start({
    directory: pathOf(`node${nodes.length}`),
    flags: ["--admin-port", "0"],
  });
  nodes.push(node);
  return [node, await RedisClient.connect(node.redisPort)];
}

test("an append-only file gives keys and fields their real times, and its refused command is named", async () => {
  const [{ redisPort }, redis] = await start();
  const timeMs = Date.now() + 3_600_000;
  const fields = Array.from({ length: 1200 }, (_, at) => `field${at}`);
  const commands = [
    ["SELECT", 2],
    ["SET", "text", "a", "PXAT", timeMs],
    ["HSET", "hash", ...[...fields, "lasting", "expired"].flatMap((field) => [field, 1])],
    ["HPEXPIREAT", "hash", timeMs, "FIELDS", fields.length, ...fields],
    ["HPEXPIREAT", "hash", 1000, "FIELDS", 1, "expired"],
    ["HINCRBY", "hash", "expired", 1],
    ["UNHEARD", "text"],
  ];
  writeFileSync(pathOf("log.aof"), Buffer.concat(commands.map((words) => encodeCommand(words))));
  expect(await new ImportRun(redisPort, pathOf("log.aof")).outcome()).toEqual(
    ended(1, /Not applied in database 2: "UNHEARD"[^]*\n5 commands\n[^]*Setting the times to live: 3 keys/),
  );
  await redis.send("SELECT", 2);
  expect(await redis.send("PEXPIRETIME", "text")).toBe(timeMs);
  expect(await redis.send("HPEXPIRETIME", "hash", "FIELDS", 1202, "lasting", "expired", ...fields)).toEqual([
    -1,
    -2,
    ...fields.map(() => timeMs),
  ]);

  expect(await new ExportRun(redisPort, pathOf("dump.rdb")).outcome()).toEqual(ended(0, /B received\n/));
  expect(await new ImportRun(redisPort, pathOf("dump.rdb"), "--check").outcome()).toEqual(
    ended(0, /Checking the data: 2 keys[^]*2 keys compared, 0 differ/),
  );
});

test("a row that is too large for one message survives a backup and its restore", async () => {
  const run = async (command: Subcommand, { ports }: BasaltProcess) => {
    const texts: string[] = [];
    const print = (text: string): void => void texts.push(text);
    const words = [pathOf("backup"), "--address", `127.0.0.1:${ports["admin"]}`];
    return [
      await runnerOf("command", command)(words, { environment: {}, print, complain: print }),
      texts.join(""),
    ];
  };
  const [[source, before], [target, after]] = [await start(), await start()];
  const value = randomBytes(PIECE_BYTES).toString("base64");
  await before.send("HSET", "hash", "field", value);
  expect(await run(BACKUP, source)).toEqual(ended(0, /B written\n/));
  const call = jest.spyOn(EntranceClient.prototype, "call");
  expect(await run(RESTORE, target)).toEqual(ended(0, /B checked\n[^]*B restored\n/));
  expect(call.mock.calls.map(([, name]) => name)).toContain("uploadPiece");
  expect((await after.send("HGET", "hash", "field")) === value).toBe(true);
});

test("the check of an archive and its restore show their progress, but not within JSON", async () => {
  const [{ ports }, redis] = await start();
  const run = async (command: Subcommand, ...words: string[]) => {
    const print = jest.fn<void, [string]>();
    return [
      await runnerOf("command", command)(words, { environment: {}, print, complain: print }),
      print.mock.calls.join(""),
    ];
  };
  const [address, archive] = [`127.0.0.1:${ports["admin"]}`, pathOf("archive")];
  await redis.send("SET", "key", "value");
  await run(ARCHIVE, "start", archive, "--address", address);
  await windowReaches(address, Date.now());
  expect(await run(ARCHIVE, "verify", archive)).toEqual(ended(0, /B checked\n/));
  expect(await run(ARCHIVE, "verify", archive, "--json")).toEqual(ended(0, /^\{[^]*\}\n$/));
  expect(await run(RESTORE, archive, "--at", "latest", "--dir", pathOf("restored"))).toEqual(
    ended(0, /B read\n/),
  );
});
