// Tests the users of a real server: from the configuration, and after a crash.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TypedClient, render } from "../../../compat/typed-client";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";

async function ask(server: BasaltProcess, ...commands: readonly string[]): Promise<string[]> {
  const client = await TypedClient.connect(server.redisPort);
  const replies = await client.pipeline(commands.map((line) => line.split(" ")));
  await client.close();
  return replies.map(render);
}

test("users of a file count until one is changed, and changed users survive a crash", async () => {
  const directory = temporaryDirectory("users");
  const file = join(directory.path, "users.acl");
  // As Notepad saves it.
  writeFileSync(file, "\uFEFF# Readers\r\n\tuser ada on >pw ~* +get \r\n", "utf16le");
  const options = { directory: join(directory.path, "data"), flags: ["--aclfile", file] };
  const first = await BasaltProcess.start(options);
  expect(await ask(first, "AUTH ada pw", "GET key", "SET key 1")).toEqual([
    '+"OK"',
    "$null",
    "-NOPERM User ada has no permissions to run the 'set' command",
  ]);
  expect(await ask(first, "ACL SETUSER bob on nopass +@all ~*", "ACL SAVE")).toEqual(['+"OK"', '+"OK"']);
  expect(readFileSync(file, "latin1")).toMatch(/^user ada .*\nuser bob .*\nuser default .*\n$/);
  await first.kill();
  writeFileSync(file, "user eve on nopass +@all\n");

  const second = await BasaltProcess.start(options);
  expect(await ask(second, "AUTH bob x", "SET key 1")).toEqual(['+"OK"', '+"OK"']);
  writeFileSync(file, "user eve on nopass +@all # for tests\n");
  expect(await ask(second, "ACL LOAD")).toEqual([
    expect.stringContaining("A comment needs a line of its own."),
  ]);
  writeFileSync(file, "\uFEFFuser eve on nopass +@all\n");
  expect(await ask(second, "ACL USERS", "ACL LOAD", "ACL USERS")).toEqual([
    '*[$"ada" $"bob" $"default"]',
    '+"OK"',
    '*[$"default" $"eve"]',
  ]);
  await second.kill();
  directory.remove();
});

test("the table [users] of the configuration file defines users, and errors in it keep the server from starting", async () => {
  const directory = temporaryDirectory("users-table");
  const config = join(directory.path, "basalt.toml");
  const options = { directory: join(directory.path, "data"), flags: ["--config", config] };
  writeFileSync(config, '[users]\nada = "on nopass +get ~*"\n');
  const server = await BasaltProcess.start(options);
  expect(await ask(server, "ACL USERS")).toEqual(['*[$"ada" $"default"]']);
  await server.kill();
  writeFileSync(config, '[users]\nada = "on nosuch"\n');
  const { code, output } = await BasaltProcess.startRefused(options);
  expect(code).not.toBe(0);
  expect(output).toMatch(/The configured users of Redis clients have errors\. .*Syntax error/);
  directory.remove();
});
