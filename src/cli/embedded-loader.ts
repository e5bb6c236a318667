// Runs the bundle of embedded-main.ts from its bytecode, which saves a third of the time of a start.
//
// Each version of V8 has its own bytecode. scripts/bundle-server.mjs stores the first, and a start with another version
// stores a further one. V8 compares only the length of the source, so both files begin with the same line, a hash of the source.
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
import { Script } from "node:vm";
import type { serveProgram } from "./embedded-main";

const BUNDLE = join(__dirname, "embedded-bundle.js");
const BYTECODE = join(__dirname, `embedded-bundle.${process.arch}-${process.versions.v8}.bytecode`);

/** The byte after the hash. Bytecode from a process that has served a reset also has the functions that were called until then. */
const Stage = { loaded: 0, used: 1 } as const;

const source = readFileSync(BUNDLE, "latin1");
const hash = Buffer.from(source.slice(0, source.indexOf("\n")));
const stored = existsSync(BYTECODE) ? readFileSync(BYTECODE) : Buffer.alloc(0);
const fits = hash.equals(stored.subarray(0, hash.length));
const script = new Script(source, {
  filename: BUNDLE,
  cachedData: fits ? stored.subarray(hash.length + 1) : undefined,
});
const load = script.runInThisContext() as (...values: unknown[]) => { serveProgram: typeof serveProgram };
const bundle = load(require, __dirname, BUNDLE);

function store(stage: number): void {
  const draft = `${BYTECODE}.${process.pid}`;
  try {
    accessSync(__dirname, constants.W_OK);
    writeFileSync(draft, Buffer.concat([hash, Buffer.of(stage), script.createCachedData()]), { flush: true });
    chmodSync(draft, statSync(BUNDLE).mode);
    renameSync(draft, BYTECODE);
  } catch {
    // A package may be read-only. Its starts are then slower.
  }
}

const isAccepted = script.cachedDataRejected === false;
if (!isAccepted) store(Stage.loaded);
if (process.argv[2] !== "--only-load") {
  const server = bundle.serveProgram();
  if (!isAccepted || stored[hash.length] !== Stage.used)
    process.on("exit", (code) => code === 0 && server.hasReset && store(Stage.used));
}
