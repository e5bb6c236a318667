import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { killIfHung } from "../../support/processes/hang-watch";

const LIMIT_MS = 60;

test.each([
  ["loops", "while :; do :; done"],
  ["sleeps", "read line"],
])("a worker of the hunt that %s for ever is killed, but not while it is paused", async (_, script) => {
  const child = spawn("sh", ["-c", script]);
  const exited = once(child, "exit");
  child.kill("SIGSTOP");
  killIfHung(child, LIMIT_MS);
  await sleep(4 * LIMIT_MS);
  expect(child.signalCode).toBeNull();
  child.kill("SIGCONT");
  expect(await exited).toEqual([null, "SIGKILL"]);
});
