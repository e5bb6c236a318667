// Puts the compiled server into one file, for `start()` (src/embedded/README.md). Finding and reading its 1,300 modules one by
// one would take half of the time of a start. scripts/setup runs this after the compiler.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { build } from "esbuild";

const FOLDER = resolve("build/src/cli");
const BUNDLE = join(FOLDER, "embedded-bundle.js");

/** Modules find the addon, their threads and their data by `__dirname`, so each keeps its own. */
const ownFolders = {
  name: "own-folders",
  setup(bundler) {
    bundler.onLoad({ filter: /\.js$/ }, ({ path }) => {
      const way = JSON.stringify(relative(FOLDER, dirname(path)));
      const code = readFileSync(path, "utf8");
      return { contents: code.replaceAll("__dirname", `require("node:path").join(__dirname, ${way})`) };
    });
  },
};

const { outputFiles } = await build({
  entryPoints: [join(FOLDER, "embedded-main.js")],
  bundle: true,
  platform: "node",
  packages: "external",
  // src/cli/embedded-loader.ts calls this function.
  banner: {
    js: "(function (require, __dirname, __filename) { const module = { exports: {} }, { exports } = module;",
  },
  footer: { js: "return module.exports; })" },
  minifyWhitespace: true,
  lineLimit: 200,
  plugins: [ownFolders],
  write: false,
  logLevel: "warning",
});
// The loader reads Latin-1, which is quickest. esbuild escapes other characters, except in regular expressions.
const code = outputFiles[0].text.replace(
  /[^\0-\x7f]/g,
  (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
);
// A program may start a node at this moment.
writeFileSync(`${BUNDLE}.fresh`, `// ${createHash("sha256").update(code).digest("hex")}\n${code}`);
renameSync(`${BUNDLE}.fresh`, BUNDLE);
execFileSync(process.execPath, [join(FOLDER, "embedded-loader.js"), "--store"], {
  env: {},
  stdio: "inherit",
});
