// Puts the 1,600 modules of the compiled server into few files.
//
//    node scripts/bundle-server.mjs           one file for `start()`. Finding and reading the modules would take half of the time of a start
//    node scripts/bundle-server.mjs FOLDER    one file for each process and thread of a release. npm's time to install grows with its files
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { build } from "esbuild";

const COMPILED = resolve("build/src");
const BUNDLE = join(COMPILED, "cli/embedded-bundle.js");
/** The part of `start()` that runs in the user's process. Its folder has a name that coverage reports skip, and the depth of embedded/. */
const IN_PROGRAM = join(COMPILED, "tools/node_modules/embedded.js");
/** How a module names the program of a process or thread, such as `join(__dirname, "..", "main.js")`. */
const PROGRAM = /\(__dirname, ((?:"[^"]+", )*"[^"]+\.js")\)/g;
/** A release would lack a program that is named in any other way. */
const OTHER_PROGRAM = /__dirname.*\.[cm]?js["'`]/;

/** Returns the bundle in ASCII, and the programs that its modules name. */
async function bundle(entry, options) {
  const programs = [];
  // Modules find the addon, their threads and their data by `__dirname`, so each keeps its own.
  const load = ({ path }) => {
    const way = JSON.stringify(relative(dirname(entry), dirname(path)));
    const code = readFileSync(path, "utf8");
    if (OTHER_PROGRAM.test(code.replace(PROGRAM, "")))
      throw new Error(
        `${path} names a program in a way that the bundler cannot follow. Write join(__dirname, "NAME.js").`,
      );
    for (const [, parts] of code.matchAll(PROGRAM))
      programs.push(join(dirname(path), ...JSON.parse(`[${parts}]`)));
    return { contents: code.replaceAll("__dirname", `require("node:path").join(__dirname, ${way})`) };
  };
  const { outputFiles } = await build({
    entryPoints: [entry],
    bundle: true,
    platform: "node",
    packages: "external",
    plugins: [{ name: "own-folders", setup: (bundler) => bundler.onLoad({ filter: /\.js$/ }, load) }],
    write: false,
    logLevel: "warning",
    ...options,
  });
  // V8 then keeps one byte for each character. esbuild escapes other characters, except in comments and regular expressions.
  const code = outputFiles[0].text.replace(
    /[^\0-\x7f]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return { code, programs };
}

/** Each program keeps its path. The release takes the bundle for `start()` as it is. */
async function bundleForRelease(folder) {
  const entries = new Set(["cli/main.js", "tools/embedded/index.js"].map((name) => join(COMPILED, name)));
  for (const entry of entries) {
    const { code, programs } = await bundle(entry);
    const path = join(folder, relative(COMPILED, entry));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, code);
    for (const program of programs) if (program !== BUNDLE) entries.add(program);
  }
}

/** A program may start a node at this moment. */
function publish(path, code) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.fresh`, code);
  renameSync(`${path}.fresh`, path);
}

async function bundleForStart() {
  const { code } = await bundle(join(COMPILED, "cli/embedded-main.js"), {
    // src/cli/embedded-loader.ts calls this function.
    banner: {
      js: "(function (require, __dirname, __filename) { const module = { exports: {} }, { exports } = module;",
    },
    footer: { js: "return module.exports; })" },
    minifyWhitespace: true,
    lineLimit: 200,
  });
  publish(BUNDLE, `// ${createHash("sha256").update(code).digest("hex")}\n${code}`);
  publish(IN_PROGRAM, (await bundle(join(COMPILED, "tools/embedded/index.js"))).code);
  execFileSync(process.execPath, [join(COMPILED, "cli/embedded-loader.js"), "--store"], {
    env: {},
    stdio: "inherit",
  });
}

await (process.argv[2] === undefined ? bundleForStart() : bundleForRelease(process.argv[2]));
