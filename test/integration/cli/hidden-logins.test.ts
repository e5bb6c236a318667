// No message of the command line shows the password in an address.
import { spawnSync } from "node:child_process";
import { redisAddress } from "../../../src/tools/key-transfer/redis-address";
import { ENTRY } from "../../support/processes/basalt-process";

function refusalOf(words: string, env: NodeJS.ProcessEnv = {}): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY, ...words.split(" ")], {
    env,
    encoding: "utf8",
  });
  expect(status).toBe(1);
  return stdout + stderr;
}

test.each([
  ["import redis://:50%sesame@127.0.0.1:1", "write % as %25"],
  ["import redis://localhost:1#sesame@127.0.0.1:1", "# as %23"],
  ["import redis://127.0.0.1:1?password=sesame", "Invalid address `redis://127.0.0.1:1?…`"],
  ["export dump.rdb --server me:open/sesame@127.0.0.1:1", "Invalid address `…@127.0.0.1:1`"],
  ["import valkey://me:sesame@127.0.0.1:1 --follow", "valkey://…@127.0.0.1:1"],
  ["import dump.rdb redis://me:sesame@127.0.0.1:1", "one argument too many"],
  ["raft status --address=redis://me:sesame@127.0.0.1:1", "Invalid value `redis://…@127.0.0.1:1`"],
  ["serve --otlp-endpoint http://me:sesame@127.0.0.1:1", "a URL without a password"],
  ["redis://me:sesame@127.0.0.1:1", "Unknown command"],
])("%s", (words, message) => {
  const text = refusalOf(words);
  expect(text).toContain(message);
  expect(text).not.toContain("sesame");
});

test("nor that in a variable", () => {
  expect(refusalOf("serve", { BASALT_OTLP_ENDPOINT: "http://me:sesame@127.0.0.1:1" })).not.toContain(
    "sesame",
  );
});

test("an encoded password is decoded", () => {
  expect(redisAddress("redis://me:50%25%2F@host").password).toBe("50%/");
});
