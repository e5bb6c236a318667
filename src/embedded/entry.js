// The main module of the package. A source package has no compiled code, so this file is JavaScript: it builds what is
// missing, and then loads index.ts.
"use strict";
const { execFile } = require("node:child_process");
const { existsSync } = require("node:fs");
const { delimiter, dirname, join } = require("node:path");
const { whyUnsupported } = require("../../scripts/check-system.js");

const ROOT = join(__dirname, "..", "..");

/** @type {Promise<typeof import("./index")> | undefined} */
let loaded;

/** Resolves with the folder that has `build/`. A release has no means to build. */
function build() {
  const script = join(ROOT, "scripts", "build-for-program");
  if (!existsSync(script)) return Promise.resolve(ROOT);
  const env = {
    ...process.env,
    PATH: dirname(process.execPath) + delimiter + process.env.PATH,
    NODE_OPTIONS: "",
  };
  return new Promise((resolve, reject) => {
    execFile(script, { env }, (cause, folder, said) => {
      if (cause === null) return resolve(folder.trimEnd());
      const error = new Error(`Basalt could not be built.\n${said || cause.message}`, { cause });
      reject(Object.assign(error, { code: "BUILD_FAILED" }));
    });
  });
}

function load() {
  const why = whyUnsupported();
  if (why !== undefined) return Promise.reject(Object.assign(new Error(why), { code: "UNSUPPORTED_SYSTEM" }));
  loaded ??= build().then(
    (folder) => require(join(folder, "build", "src", "embedded", "index.js")),
    (error) => {
      loaded = undefined;
      throw error;
    },
  );
  return loaded;
}

exports.start = async (options) => (await load()).start(options);
exports.startCluster = async (options) => (await load()).startCluster(options);
