// `npm run release`: packs the built server for this platform, so that it runs without a compiler or a registry. Prints the
// path of the package. With --arm64, it cross-builds the addon for that processor.
//
// As with other native npm packages, the addon is in a platform package, which the main package has as an optional dependency.
// Nothing is published, so the main package bundles all of its dependencies:
//
//    package.json, scripts/basalt, build/src/…
//    node_modules/@basalt-db/server-linux-x64-gnu/   basalt.linux-x64-gnu.node, basalt_search.linux-x64-gnu.node, lib/, licenses/
//    node_modules/pino, …
import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { machine, tmpdir } from "node:os";
import { join } from "node:path";
import { errorText } from "../../src/base/primitives/index";
import { bundleLibrary, findLibrary, neededLibraries } from "./libraries";
import { loadedFiles } from "./loaded-files";

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly files: readonly string[];
  readonly [field: string]: unknown;
}

const ROOT = join(__dirname, "..", "..", "..");
const OUTPUT = join(ROOT, "build", "release");
const IS_CROSS_BUILD = process.argv.includes("--arm64") && process.arch !== "arm64";
const TARGET = IS_CROSS_BUILD
  ? {
      arch: "arm64",
      machine: "aarch64",
      tree: join(ROOT, "build/arm64"),
      roots: [join(ROOT, "build/arm64/system")],
    }
  : { arch: process.arch, machine: machine(), tree: ROOT, roots: [join(ROOT, "build/system"), "/"] };
const PLATFORM = `linux-${TARGET.arch}-gnu`;
const ADDON = `basalt.${PLATFORM}.node`;
const SEARCH_ADDON = `basalt_search.${PLATFORM}.node`;
/** Dependencies with which a clone or a source package compiles itself. */
const BUILD_TOOLS = ["node-addon-api", "node-api-headers", "node-gyp", "typescript", "esbuild", "usearch"];
/** These are part of the console's bundle. */
const BUNDLED = ["@fontsource-variable/geist", "preact", "uplot"];
/** For `start()`. Bytecode suits only the processor and the version of V8 that have made it. */
const EMBEDDED = ["js", ...(IS_CROSS_BUILD ? [] : [`${process.arch}-${process.versions.v8}.bytecode`])].map(
  (ending) => `build/src/cli/embedded-bundle.${ending}`,
);
const FILES = [
  "LICENSE",
  "README.md",
  "build/commit",
  "build/console",
  "docs",
  "scripts/basalt",
  "scripts/check-system.js",
  "scripts/deploy",
  "scripts/monitoring",
  "scripts/node",
  "src/tools/embedded/entry.d.ts",
  "src/tools/embedded/entry.js",
  "src/tools/embedded/serve-options.d.ts",
  "src/proto",
];

function run(cwd: string, program: string, ...words: string[]): string {
  return execFileSync(program, words, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
}

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Manifest;
}

function writeManifest(folder: string, manifest: object): void {
  writeFileSync(join(folder, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
}

/** Lets napi lay out the platform package in `work`, and adds the libraries. Returns its folder. */
function makePlatformPackage(work: string, source: Manifest): string {
  const built = join(TARGET.tree, "native", "build", "Release", "basalt.node");
  const artifact = join(work, "artifacts", ADDON);
  cpSync(built, artifact);
  // Unlike a RUNPATH, an RPATH also holds for the libraries that our libraries need. So those can stay unchanged.
  run(work, "patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/lib", artifact);

  const targets = [`${TARGET.machine}-unknown-linux-gnu`];
  writeManifest(work, { ...source, napi: { binaryName: "basalt", targets } });
  const napi = join(ROOT, "node_modules", ".bin", "napi");
  run(work, napi, "create-npm-dirs");
  run(work, napi, "artifacts");

  const folder = join(work, "npm", PLATFORM);
  const builtSearch = join(TARGET.tree, "native", "build", "Release", "basalt_search.node");
  cpSync(builtSearch, join(folder, SEARCH_ADDON));
  run(folder, "patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/lib", SEARCH_ADDON);
  const find = (name: string) => findLibrary(name, TARGET.roots, TARGET.machine);
  // The addon does not link jemalloc. scripts/node preloads it.
  for (const library of [...neededLibraries([built, builtSearch], find), find("libjemalloc.so.2")])
    bundleLibrary(library, folder);
  cpSync(join(ROOT, "node_modules", "usearch", "LICENSE"), join(folder, "licenses", "usearch"));
  cpSync(join(ROOT, "LICENSE"), join(folder, "LICENSE"));
  const manifest = readManifest(folder);
  writeManifest(folder, { ...manifest, files: [...manifest.files, SEARCH_ADDON, "lib", "licenses"] });
  return folder;
}

function makeMainPackage(folder: string, source: Manifest, platformFolder: string): void {
  const needed = Object.entries(source.dependencies).filter(
    ([name]) => ![...BUILD_TOOLS, ...BUNDLED].includes(name),
  );
  run(ROOT, process.execPath, "build/src/cli/embedded-loader.js", "--store");
  run(ROOT, process.execPath, "scripts/bundle-server.mjs", join(folder, "build/src"));
  for (const name of [...FILES, ...EMBEDDED])
    cpSync(join(ROOT, name), join(folder, name), {
      recursive: true,
      filter: (path) => !path.endsWith(".map"),
    });
  const isLoaded = loadedFiles(ROOT);
  const options = {
    recursive: true,
    filter: (path: string) => isLoaded(path) || statSync(path).isDirectory(),
  };
  // `npm pack` takes only those that the bundled dependencies need.
  for (const path of run(ROOT, "npm", "ls", "--omit=dev", "--all", "--parseable")
    .trim()
    .split("\n")
    .slice(1)) {
    cpSync(path, join(folder, path.slice(path.indexOf("node_modules", ROOT.length))), options);
  }
  const platform = readManifest(platformFolder);
  cpSync(platformFolder, join(folder, "node_modules", platform.name), { recursive: true });

  const { scripts: _scripts, devDependencies: _tools, ...fields } = source;
  writeManifest(folder, {
    ...fields,
    os: platform["os"],
    cpu: platform["cpu"],
    libc: platform["libc"],
    files: [...FILES, "build/src"],
    dependencies: Object.fromEntries(needed),
    optionalDependencies: { [platform.name]: platform.version },
    bundleDependencies: [...needed.map(([name]) => name), platform.name],
  });
}

function release(work: string): string {
  const unknown = process.argv.slice(2).find((word) => word !== "--arm64");
  if (unknown !== undefined) throw new Error(`The only option is --arm64, not ${unknown}.`);
  if (IS_CROSS_BUILD) run(ROOT, join(ROOT, "scripts", "build-arm64"));
  const source = readManifest(ROOT);
  const folder = join(work, "package");
  makeMainPackage(folder, source, makePlatformPackage(work, source));
  const packed = run(folder, "npm", "pack", "--loglevel=error").trim();
  const path = join(OUTPUT, packed.replace(/\.tgz$/, `-${PLATFORM}.tgz`));
  mkdirSync(OUTPUT, { recursive: true });
  for (const name of readdirSync(OUTPUT)) if (name.endsWith(`-${PLATFORM}.tgz`)) rmSync(join(OUTPUT, name));
  cpSync(join(folder, packed), path);
  return path;
}

const work = mkdtempSync(join(tmpdir(), "basalt-release-"));
try {
  console.log(release(work));
} catch (error) {
  console.error(`No release was made: ${errorText(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true });
}
