// The main module of the package. A source package has no compiled code, so this file is JavaScript: it builds what is
// missing, and then loads index.ts.
//
// It loads nothing before a start. In a bundle, even `require` may be missing, and the error must say what to do.
"use strict";

const BUNDLED =
  "@basalt-db/server cannot be part of a bundle, because it starts a server from its own files. Keep it external: " +
  "--external:@basalt-db/server for esbuild, `externals` for webpack, `ssr.external` for Vite, `serverExternalPackages` for Next.js.";
const BUILDING =
  "Basalt compiles before it starts, which takes minutes the first time. To do that ahead of your tests, run: npx basalt build";

/** @type {Promise<typeof import("./index")> | undefined} */
let loaded;

function failure(code, message, cause) {
  return Object.assign(new Error(message, cause && { cause }), { code });
}

/** The progress of a build is shown by default, although the server's log is not. Otherwise a test would only show its timeout. */
function reporterOf(options) {
  const { log, logLevel } = options ?? {};
  if (logLevel === "silent") return () => undefined;
  if (typeof log !== "function") return (msg) => process.stderr.write(`${msg}\n`);
  return (msg) => log(JSON.stringify({ level: "info", time: new Date().toISOString(), msg }));
}

/** Resolves with the folder that has `build/`. */
function build(script, report) {
  const { spawn } = require("node:child_process");
  const { delimiter, dirname } = require("node:path");
  const { createInterface } = require("node:readline");
  // The program's preloads and coverage are not meant for the compiler. Node.js passes the latter on unless it is set.
  const env = {
    ...process.env,
    PATH: dirname(process.execPath) + delimiter + process.env.PATH,
    NODE_OPTIONS: "",
    NODE_DEBUG: "",
    NODE_V8_COVERAGE: "",
  };
  return new Promise((resolve, reject) => {
    const child = spawn(script, { env, stdio: ["ignore", "pipe", "pipe"] });
    const fail = (text, cause) =>
      reject(failure("BUILD_FAILED", `Basalt could not be built.\n${text}`, cause));
    child.on("error", (error) => fail(error.message, error));
    // A child that has not started may have no pipes.
    if (child.pid === undefined) return;
    const said = [];
    let folder = "";
    child.stdout.setEncoding("utf8").on("data", (text) => (folder += text));
    createInterface({ input: child.stderr }).on("line", (line) => {
      const isStep = (each) => each.startsWith("setup: ");
      if (isStep(line) && !said.some(isStep)) report(BUILDING);
      if (isStep(line)) report(line);
      said.push(line);
    });
    child.on("close", (code, signal) => {
      if (code === 0) resolve(folder.trimEnd());
      else fail(said.join("\n") || `${script} has ended with ${signal ?? code}.`);
    });
  });
}

async function load(options) {
  if (typeof __dirname === "undefined") throw failure("BUNDLED", BUNDLED);
  const { existsSync } = require("node:fs");
  const { join } = require("node:path");
  const root = join(__dirname, "../../..");
  if (!existsSync(join(root, "scripts", "check-system.js"))) throw failure("BUNDLED", BUNDLED);
  const why = require("../../../scripts/check-system.js").whyUnsupported();
  if (why !== undefined) throw failure("UNSUPPORTED_SYSTEM", why);
  const script = join(root, "scripts", "build-for-program");
  // A release has no means to build.
  if (!existsSync(script)) return require(join(root, "build/src/tools/embedded/index.js"));
  return require(join(await build(script, reporterOf(options)), "build/src/tools/node_modules/embedded.js"));
}

function loadOnce(options) {
  loaded ??= load(options).catch((error) => {
    loaded = undefined;
    throw error;
  });
  return loaded;
}

exports.start = async (options) => (await loadOnce(options)).start(options);
exports.startCluster = async (options) => (await loadOnce(options)).startCluster(options);
