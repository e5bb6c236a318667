// Runs the bundle of embedded-main.ts from its bytecode, which saves a third of the time of a start, and half of that of the first reset.
//
// Each version of V8 has its own bytecode. scripts/bundle-server.mjs stores the first, and a start with another version has a further
// one stored. V8 compares only the length of the source, so both files begin with the same line, a hash of the source.
import { spawn } from "node:child_process";
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import type { serveProgram } from "./embedded-main";

const BUNDLE = join(__dirname, "embedded-bundle.js");
const BYTECODE = join(__dirname, `embedded-bundle.${process.arch}-${process.versions.v8}.bytecode`);

const source = readFileSync(BUNDLE, "latin1");
const hash = Buffer.from(source.slice(0, source.indexOf("\n")));

/** Compiles all functions, not only those that the loading calls. V8 accepts bytecode only with the flags that it had when it was stored. */
function store(): void {
  setFlagsFromString("--no-lazy");
  const script = new Script(source, { filename: BUNDLE });
  setFlagsFromString("--lazy");
  const draft = `${BYTECODE}.${process.pid}`;
  writeFileSync(draft, Buffer.concat([hash, script.createCachedData()]), { flush: true });
  chmodSync(draft, statSync(BUNDLE).mode);
  renameSync(draft, BYTECODE);
}

/** That takes longer than a start, so another process does it, one at a time. If it cannot, as in a read-only package, starts stay slower. */
function storeInBackground(): void {
  try {
    accessSync(__dirname, constants.W_OK);
  } catch {
    return;
  }
  const words = ["--nonblock", BUNDLE, "nice", process.execPath, __filename, "--store"];
  spawn("flock", words, { detached: true, stdio: "ignore" })
    .on("error", () => undefined)
    .unref();
}

function serve(): void {
  const stored = existsSync(BYTECODE) ? readFileSync(BYTECODE) : Buffer.alloc(0);
  const fits = hash.equals(stored.subarray(0, hash.length));
  const script = new Script(source, {
    filename: BUNDLE,
    cachedData: fits ? stored.subarray(hash.length) : undefined,
  });
  const load = script.runInThisContext() as (...values: unknown[]) => { serveProgram: typeof serveProgram };
  const bundle = load(require, __dirname, BUNDLE);
  bundle.serveProgram(script.cachedDataRejected === false ? undefined : storeInBackground);
}

if (process.argv[2] === "--store") store();
else serve();
