// Node's timers have a resolution of a millisecond, and `Atomics.wait` does not end when a reply arrives. Either would add more to
// a latency than a GET takes. So the open loop sleeps in precise-nap.c, which is compiled at its first use.
import { execFileSync } from "node:child_process";
import { renameSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** This file is compiled to build/bench/load/precise-nap.js. */
const SOURCE = join(__dirname, "../../../bench/load/precise-nap.c");
const ADDON = join(__dirname, `precise-nap-${process.arch}.node`);

/** Sleeps for that time, or until the event loop has input. */
export type Nap = (microseconds: number) => void;

export function loadNap(): Nap {
  if ((statSync(ADDON, { throwIfNoEntry: false })?.mtimeMs ?? 0) < statSync(SOURCE).mtimeMs) {
    const headers = join(dirname(require.resolve("node-api-headers")), "include");
    // Several generators may start at once.
    const fresh = `${ADDON}.${process.pid}`;
    execFileSync("cc", ["-O2", "-shared", "-fPIC", "-I", headers, "-o", fresh, SOURCE]);
    renameSync(fresh, ADDON);
  }
  const addon: { exports: unknown } = { exports: {} };
  process.dlopen(addon, ADDON);
  return addon.exports as Nap;
}
