// Tests the gate of counted work: it holds for this build, and every load fails it if the server wastes 30 % of its CPU time.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { COUNTED_LOADS } from "../../bench/gate/counts/loads";

function gate(...words: string[]) {
  const entry = join(__dirname, "../../bench/main.js");
  return spawnSync(process.execPath, [entry, "counts", ...words], { encoding: "utf8", timeout: 880_000 });
}

test("the recorded counts hold", () => {
  const { status, stdout } = gate();
  expect(stdout).toContain("No request needs more work.");
  expect(status).toBe(0);
}, 900_000);

test("a slow-down of 30 % is found in every load", () => {
  const { status, stdout } = gate("--require", join(__dirname, "slow-down.js"));
  process.stdout.write(stdout);
  for (const name of Object.keys(COUNTED_LOADS)) expect(stdout).toContain(` ${name}: sourceCharacters`);
  expect(status).toBe(1);
}, 900_000);
