// Runs the bundle of embedded-main.ts from its bytecode, which saves a fifth of the time of a start, and half of that of the first reset.
//
// Each version of V8 has its own bytecode. scripts/bundle-server.mjs stores the first, and a start with another version has a further
// one stored. V8 compares only the length of the source, and runs damaged bytecode. So the file is:
//
//   the bundle's first line, which is a hash of its source ‖ CRC-32 of the rest, u32 big-endian ‖ V8's data
import { spawn } from "node:child_process";
import {
  accessSync,
  chmodSync,
  constants,
  mkdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import { crc32 } from "node:zlib";
import type { serveProgram } from "./embedded-main";

type Load = (...values: unknown[]) => { serveProgram: typeof serveProgram };

const BUNDLE = join(__dirname, "embedded-bundle.js");
const NAME = `embedded-bundle.${process.arch}-${process.versions.v8}.bytecode`;
const IN_PACKAGE = join(__dirname, NAME);
const CHECKSUM_BYTES = 4;

const source = readFileSync(BUNDLE, "latin1");
const hash = Buffer.from(source.slice(0, source.indexOf("\n")));

/** The place of the bytecode for a read-only package; undefined if the user has no cache. */
function inCache(): string | undefined {
  const { XDG_CACHE_HOME = "", HOME = "" } = process.env;
  const cache = XDG_CACHE_HOME || join(HOME, ".cache");
  return isAbsolute(cache) ? join(cache, "basalt", "bytecode", __dirname, NAME) : undefined;
}

function headOf(cachedData: Buffer): Buffer {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32BE(crc32(cachedData));
  return Buffer.concat([hash, checksum]);
}

/** Compiles all functions, not only those that the loading calls. V8 accepts bytecode only with the flags that it had when it was stored. */
function store(path: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  setFlagsFromString("--no-lazy");
  const script = new Script(source, { filename: BUNDLE });
  setFlagsFromString("--lazy");
  const draft = `${path}.${process.pid}`;
  const cachedData = script.createCachedData();
  writeFileSync(draft, Buffer.concat([headOf(cachedData), cachedData]), { flush: true });
  chmodSync(draft, statSync(BUNDLE).mode);
  renameSync(draft, path);
}

/** That takes longer than a start, so another process does it, one at a time. If it cannot, starts stay slower. */
function storeInBackground(): void {
  const path = isPackageWritable() ? IN_PACKAGE : inCache();
  if (path === undefined) return;
  const words = ["--nonblock", BUNDLE, "nice", process.execPath, __filename, "--store", path];
  spawn("flock", words, { detached: true, stdio: "ignore" })
    .on("error", () => undefined)
    .unref();
}

function isPackageWritable(): boolean {
  try {
    accessSync(__dirname, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** undefined if the file cannot be read, is damaged, or is for another source or V8. */
function fromBytecode(path: string | undefined): Script | undefined {
  if (path === undefined) return undefined;
  let stored: Buffer;
  try {
    stored = readFileSync(path);
  } catch {
    return undefined;
  }
  const headBytes = hash.length + CHECKSUM_BYTES;
  const cachedData = stored.subarray(headBytes);
  if (!headOf(cachedData).equals(stored.subarray(0, headBytes))) return undefined;
  const script = new Script(source, { filename: BUNDLE, cachedData });
  return script.cachedDataRejected === false ? script : undefined;
}

function serve(): void {
  const stored = fromBytecode(IN_PACKAGE) ?? fromBytecode(inCache());
  const load = (stored ?? new Script(source, { filename: BUNDLE })).runInThisContext() as Load;
  load(require, __dirname, BUNDLE).serveProgram(stored === undefined ? storeInBackground : undefined);
}

if (process.argv[2] === "--store") store(process.argv[3] ?? IN_PACKAGE);
else serve();
