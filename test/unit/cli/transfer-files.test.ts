// How `basalt export` and `basalt import` treat the file that they are given. A scripted server stands in for Basalt.
import { once } from "node:events";
import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { execFileSync } from "node:child_process";
import { createServer } from "node:net";
import type { AddressInfo, Server } from "node:net";
import { join } from "node:path";
import { EXPORT, IMPORT } from "./transfer-commands";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { runnerOf } from "./runner";

const runExport = runnerOf("export", EXPORT);
const runImport = runnerOf("import", IMPORT);

const MARK = "a".repeat(40);

let directory: ReturnType<typeof temporaryDirectory>;
let server: Server;
let replyToSync: string;

beforeEach(async () => {
  directory = temporaryDirectory("transfer-files");
  replyToSync = `$EOF:${MARK}\r\nnew dump${MARK}`;
  server = createServer((socket) => {
    socket.on("data", (request) => {
      if (request.includes("SYNC")) socket.end(replyToSync);
      else socket.write("+OK\r\n");
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
});

afterEach(() => {
  server.close();
  directory.remove();
});

async function run(command: typeof runExport, file: string) {
  const lines: string[] = [];
  const code = await command([file, "--server", `127.0.0.1:${(server.address() as AddressInfo).port}`], {
    environment: {},
    print: (text) => lines.push(text.trimEnd()),
    complain: (sentence) => lines.push(sentence),
  });
  return { code, lines };
}

test("a short export prints only its result", async () => {
  const file = join(directory.path, "dump.rdb");
  expect(await run(runExport, file)).toEqual({
    code: 0,
    lines: [expect.stringContaining(`${file} has 8 B`)],
  });
});

test("an export says that it has replaced a file, and leaves other files alone", async () => {
  const file = join(directory.path, "dump.rdb");
  writeFileSync(file, "old dump");
  writeFileSync(`${file}.partial`, "another export");
  const { code, lines } = await run(runExport, file);
  expect([code, readFileSync(file, "utf8")]).toEqual([0, "new dump"]);
  expect(lines.at(-1)).toMatch(/ It has replaced the earlier file of that name\.$/);
  expect(readFileSync(`${file}.partial`, "utf8")).toBe("another export");
});

test("an export that breaks off keeps the earlier file", async () => {
  const file = join(directory.path, "dump.rdb");
  writeFileSync(file, "old dump");
  replyToSync = `$EOF:${MARK}\r\n${"half a dump".repeat(10)}`;
  expect((await run(runExport, file)).code).toBe(1);
  expect([readdirSync(directory.path), readFileSync(file, "utf8")]).toEqual([["dump.rdb"], "old dump"]);
});

test("an export to a folder, to a pipe or into a missing folder is refused in one sentence", async () => {
  const [folder, pipe, lost] = ["folder", "pipe", "missing/dump.rdb"].map((name) =>
    join(directory.path, name),
  );
  mkdirSync(folder!);
  execFileSync("mkfifo", [pipe!]);
  expect(await run(runExport, folder!)).toEqual({
    code: 1,
    lines: [`${folder} is a folder. Name a file, such as ${folder}/dump.rdb.`],
  });
  expect(await run(runExport, pipe!)).toEqual({
    code: 1,
    lines: [`${pipe} is not a regular file, and an export would replace it. Name a file.`],
  });
  expect(statSync(pipe!).isFIFO()).toBe(true);
  expect(await run(runExport, lost!)).toEqual({
    code: 1,
    lines: [expect.stringMatching(/^The file .*dump\.rdb cannot be written: .*ENOENT/)],
  });
});

test("the import of a folder says what to name instead", async () => {
  const folder = directory.path;
  expect(await run(runImport, folder)).toEqual({
    code: 1,
    lines: [
      `${folder} is a folder. Name a dump file, such as ${folder}/dump.rdb. ` +
        "A checkpoint is not imported: start a node on a copy of it (docs/backup.md).",
    ],
  });
});

test("a password that stands in quotes causes a warning, which does not show it", async () => {
  const secret = join(directory.path, "secret");
  writeFileSync(secret, '"sesame"\n');
  const withSecret: typeof runExport = (words, terminal) =>
    runExport([...words, "--password-file", secret], terminal);
  const { code, lines } = await run(withSecret, join(directory.path, "dump.rdb"));
  expect([code, lines[0]]).toEqual([
    0,
    `Warning: the line in ${secret} of --password-file stands in quotes, and all of it counts as the secret.`,
  ]);
});
