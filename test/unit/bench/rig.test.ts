// Tests that the rig leaves no process behind, however a benchmark ends.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { Children } from "../../../bench/harness/children";
import { ROOT, Rig } from "../../../bench/harness/index";

test.each([
  ["an uncaught error", 'setImmediate(() => { throw new Error("broken"); })'],
  ["an unhandled rejection", 'Promise.reject(new Error("broken"))'],
])("%s stops the children before the program ends", (_, failure) => {
  const script = `const children = new (require(process.argv[1]).Children)();
    children.stopOnExit();
    const stop = () => require("node:timers/promises").setTimeout(20).then(() => console.log("stopped"));
    children.started(Promise.resolve({ stop })).then(() => { ${failure}; });`;
  const words = ["-e", script, join(ROOT, "build/bench/harness/children.js")];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
  expect([status, stdout, stderr]).toEqual([1, "stopped\n", expect.stringContaining("broken")]);
});

test("a child that cannot be stopped is reported after the others have ended", async () => {
  const children = new Children();
  let hasEnded = false;
  const slowly = async (): Promise<void> => {
    await new Promise(setImmediate);
    hasEnded = true;
  };
  for (const stop of [() => Promise.reject(new Error("stuck")), slowly])
    await children.started(Promise.resolve({ stop }));
  await expect(children.stop()).rejects.toThrow("stuck");
  expect(hasEnded).toBe(true);
});

test("a running command ends with the rig", async () => {
  const rig = new Rig(undefined);
  const command = rig.command("--help");
  const ended = expect(command).rejects.toMatchObject({ signal: "SIGTERM" });
  await rig.stop();
  expect(command.child.signalCode).toBe("SIGTERM");
  await ended;
});
