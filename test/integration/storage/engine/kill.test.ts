// Kills the server with SIGKILL under load, at random moments. After the restart, every acknowledged write must be
// there, and every acknowledged INCR must have counted exactly once. This file runs a few rounds,
// test/long/kill.test.ts runs fifty.
import { killRounds } from "../../../support/processes/kill-rounds";

test("kill -9 under load loses no acknowledged write", async () => {
  await killRounds(Number(process.env["BASALT_KILL_ROUNDS"] ?? 4));
});
