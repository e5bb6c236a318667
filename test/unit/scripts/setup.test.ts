// Runs scripts/setup in a small fake checkout with a PATH of its own. Tests the sentences about missing tools, and that
// only stale parts are built again. BASALT_INSTALL=no prevents any installation.
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";

const REPOSITORY = join(__dirname, "..", "..", "..", "..");
/** Tools that the script itself uses. All other programs are stubs or missing. */
const TOOLS =
  "bash cat cmp comm cp cut dirname env find flock grep mkdir mv readlink rm sed sh sleep sort tail".split(
    " ",
  );
const HEADERS =
  "rocksdb/version.h lua5.1/lua.hpp lua5.1/lua-cjson.h lua5.1/lua-bitop.h sqlite3.h libstemmer.h".split(" ");
const REAL_NODE = `exec '${process.execPath}' "$@"`;

let checkout: string;
let bin: string;

beforeEach(() => {
  const home = mkdtempSync(join(tmpdir(), "basalt setup (1) "));
  checkout = join(home, "check out");
  bin = join(home, "bin");
  mkdirSync(bin);
  environment = {};
  for (const name of TOOLS) {
    const path = (process.env["PATH"] ?? "").split(delimiter).map((directory) => join(directory, name));
    symlinkSync(path.find((candidate) => existsSync(candidate)) ?? name, join(bin, name));
  }
  for (const name of ["npm", "g++", "make", "python3", "redis-server", "openssl", "apt-get"])
    program(name, "exit 0");
  nodeWithVersion(`echo ${process.versions.node}`);

  for (const name of [
    "src/cli",
    "src/client",
    "src/tools/console",
    "test",
    "bench",
    "scripts",
    "node_modules/typescript/lib",
  ]) {
    mkdirSync(join(checkout, name), { recursive: true });
  }
  for (const name of ["setup", "tune-output.mjs", "unpacked.sh", "check-system.js"])
    copyFileSync(join(REPOSITORY, "scripts", name), join(checkout, "scripts", name));
  // This machine may have the headers only in its own checkout.
  for (const header of HEADERS.map((name) => join("build/system/usr/include", name))) {
    mkdirSync(dirname(join(checkout, header)), { recursive: true });
    file(header, "");
  }
  file("scripts/build-native", "#!/bin/sh\nexit 0\n");
  chmodSync(join(checkout, "scripts", "build-native"), 0o755);
  file("scripts/build-console", "#!/bin/sh\nmkdir -p build/console\n: > build/console/index.html\n");
  chmodSync(join(checkout, "scripts", "build-console"), 0o755);
  file("scripts/bundle-server.mjs", "");
  file("src/client/index.ts", "");
  file("package.json", "{}");
  file("package-lock.json", "one");
  file("tsconfig.json", "{}");
  file("tsconfig.server.json", "{}");
  file("src/cli/main.ts", "");
  file("src/other.ts", "");
  // A compiler, as a shell script, that writes an empty output file for every source file.
  file(
    "node_modules/typescript/lib/tsc.js",
    `echo "$2" >> tsc.log
     for source in $(find src -name '*.ts'); do
       mkdir -p "build/\${source%/*}"
       : > "build/\${source%.ts}.js"
     done
     [ ! -e src/broken.ts ] || exit 2`,
  );
  file("node_modules/.basalt-package-lock.json", "one");
});

afterEach(() => rmSync(dirname(checkout), { recursive: true }));

function file(name: string, content: string): void {
  writeFileSync(join(checkout, name), content);
}

function program(name: string, script: string): void {
  rmSync(join(bin, name), { force: true });
  writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
  chmodSync(join(bin, name), 0o755);
}

/** Node.js starts slowly, so the shell runs the compiler. `versionCommand` answers the question for the version. */
function nodeWithVersion(versionCommand: string): void {
  program("node", `case $1 in -p) ${versionCommand} ;; */tsc.js) exec sh "$@" ;; *) ${REAL_NODE} ;; esac`);
}

function without(...names: string[]): void {
  for (const name of names) rmSync(join(bin, name));
}

let environment: Record<string, string>;

function setup(...words: string[]): { status: number | null; said: string; stdout: string } {
  const run = spawnSync(join(checkout, "scripts", "setup"), words, {
    env: { PATH: bin, BASALT_INSTALL: "no", ...environment },
    encoding: "utf8",
  });
  return { status: run.status, said: run.stderr, stdout: run.stdout };
}

const quiet = { status: 0, said: "", stdout: "" };

test("the first setup compiles, and the next ones do nothing and print nothing", () => {
  nodeWithVersion(REAL_NODE);
  expect(setup()).toEqual({ ...quiet, said: "setup: compiling TypeScript\nsetup: bundling the console\n" });
  expect(setup()).toEqual(quiet);
  expect(setup("--tests")).toEqual(quiet);
});

test("a changed source is compiled again, and the output of a deleted source is removed", () => {
  setup();
  file("src/other.ts", "// changed");
  expect(setup().said).toBe("setup: compiling TypeScript\n");
  expect(existsSync(join(checkout, "build/src/other.js"))).toBe(true);
  rmSync(join(checkout, "src/other.ts"));
  expect(setup().said).toBe("setup: compiling TypeScript\n");
  expect(existsSync(join(checkout, "build/src/other.js"))).toBe(false);
  expect(setup()).toEqual(quiet);
});

test("re-exports become plain properties, even in output that an older setup has compiled", () => {
  const getter = (name: string) =>
    `Object.defineProperty(exports, "${name}", { enumerable: true, get: function () { return batch_1.$put; } });`;
  file("door.txt", `"use strict";\n${getter("put")}\n${getter("$of2")} // kept\n`);
  setup();
  copyFileSync(join(checkout, "door.txt"), join(checkout, "build/src/index.js"));
  file("src/other.ts", "// changed");
  setup();
  const compiled = readFileSync(join(checkout, "build/src/index.js"), "utf8");
  expect(compiled).toBe('"use strict";\nexports.put = batch_1.$put;\nexports.$of2 = batch_1.$put; // kept\n');
});

test("exports and fields are assigned only once, unless the constructor may leave a field out", () => {
  const lines = (exported: string, always: string) => [
    exported,
    "class Row {",
    always,
    "    sometimes;",
    "    later;",
    "    constructor(always) {",
    "        this.always = always;",
    "        if (always) {",
    "            this.sometimes = 1;",
    "        }",
    "    }",
    "    change() {",
    "        this.later = 1;",
    "    }",
    "}",
    "class Other {",
    "    always;",
    "}",
  ];
  setup();
  file("build/src/row.js", lines("exports.Row = exports.Other = void 0;", "    always;").join("\n"));
  file("src/other.ts", "// changed");
  setup();
  expect(readFileSync(join(checkout, "build/src/row.js"), "utf8").split("\n")).toEqual(lines("", ""));
});

test("a changed console is bundled again", () => {
  setup();
  file("src/tools/console/page.css", "");
  expect(setup().said).toContain("setup: bundling the console\n");
  expect(setup()).toEqual(quiet);
});

test("a failed compilation is repeated by the next setup", () => {
  file("src/broken.ts", "");
  for (let attempt = 0; attempt < 2; attempt++) {
    expect(setup()).toMatchObject({ status: 1, said: expect.stringContaining("TypeScript did not compile") });
  }
  rmSync(join(checkout, "src/broken.ts"));
  expect(setup()).toMatchObject({ status: 0 });
});

test("npm packages are installed again only when package-lock.json has changed", () => {
  program("npm", 'echo "$@" >> npm.log');
  setup();
  expect(existsSync(join(checkout, "npm.log"))).toBe(false);
  file("package-lock.json", "two");
  expect(setup().said).toContain("setup: installing npm packages\n");
  expect(readFileSync(join(checkout, "npm.log"), "utf8")).toMatch(/^ci .*--ignore-scripts/);
  expect(setup()).toEqual(quiet);
});

describe("--server", () => {
  const npmCalls = (): string[] => readFileSync(join(checkout, "npm.log"), "utf8").trimEnd().split("\n");
  const projects = (): string => readFileSync(join(checkout, "tsc.log"), "utf8");

  beforeEach(() => {
    rmSync(join(checkout, "node_modules/.basalt-package-lock.json"));
    program("npm", 'echo "$@" >> npm.log; : > node_modules/.package-lock.json');
  });

  test("installs and compiles only the server, and the tests then add the rest", () => {
    setup("--server");
    expect(setup("--server")).toEqual(quiet);
    file("test/changed.ts", "");
    expect(setup("--server")).toEqual(quiet);
    setup("--tests");
    expect(npmCalls()).toEqual([
      expect.stringMatching(/^ci --omit=dev /),
      expect.stringMatching(/^install --no-save --include=dev /),
    ]);
    expect(projects()).toBe("tsconfig.server.json\ntsconfig.json\n");
  });

  test("has nothing to do after the tests, and does not remove their packages later", () => {
    setup("--tests");
    expect(setup("--server")).toEqual(quiet);
    file("package-lock.json", "other");
    setup("--server");
    expect(npmCalls().at(-1)).toContain("--include=dev");
  });

  test("with --no-addon needs no C++ compiler", () => {
    without("g++");
    file("scripts/build-native", "#!/bin/sh\nexit 1\n");
    expect(setup("--server", "--no-addon").status).toBe(0);
  });
});

test("a failed build of the addon fails the setup", () => {
  file("scripts/build-native", "#!/bin/sh\nexit 1\n");
  expect(setup().status).toBe(1);
});

test("an unknown option is refused", () => {
  expect(setup("--test")).toMatchObject({ status: 1, said: expect.stringContaining("not --test.") });
});

test("a failed npm install shows npm's own error", () => {
  program("npm", "echo 'npm error network' >&2; exit 1");
  file("package-lock.json", "two");
  expect(setup()).toEqual({
    status: 1,
    stdout: "",
    said:
      "setup: installing npm packages\nnpm error network\n" +
      "npm could not install the packages of package-lock.json. See the lines above, or build/setup-npm.log.\n",
  });
});

describe("a missing requirement is named in one sentence", () => {
  test("missing system packages are named in one apt-get command", () => {
    without("g++", "python3", "redis-server");
    const command = (packages: string) =>
      `Basalt needs some system packages. Run \`sudo apt-get update && sudo apt-get install -y ${packages}\`, then run this again.\n`;
    expect(setup()).toEqual({ status: 1, stdout: "", said: command("g++ python3") });
    expect(setup("--tests").said).toBe(command("g++ python3 redis-server"));
  });

  test("without apt-get, the sentence names the missing Debian packages", () => {
    without("make", "apt-get");
    expect(setup()).toEqual({
      status: 1,
      stdout: "",
      said: "Basalt needs these packages (Debian's names): make. Install them with your system's package manager, then run this again.\n",
    });
  });

  test("a missing or outdated Node.js is refused with one sentence", () => {
    program("node", "echo 24.11.0");
    const needs = "Basalt needs Node.js 26 or later, but";
    expect(setup()).toMatchObject({
      status: 1,
      said: `${needs} \`node\` is 24.11.0. Install a later version first.\n`,
    });
    without("node");
    expect(setup()).toMatchObject({
      status: 1,
      said: `${needs} there is no \`node\` on the PATH. Install it first.\n`,
    });
  });
});

describe("without the right to install", () => {
  beforeEach(() => {
    environment = { BASALT_INSTALL: "local" };
    program("chmod", 'exec /bin/chmod "$@"');
    file(
      "scripts/unpack-packages",
      `#!/bin/sh
       folder=$1; shift; mkdir -p "$folder/programs"
       for name; do [ $name != redis-tools ] || exit 1; : >"$folder/programs/$name"; chmod +x "$folder/programs/$name"; done`,
    );
    chmodSync(join(checkout, "scripts", "unpack-packages"), 0o755);
  });

  test("missing packages are unpacked once, the build finds them, and an optional one may fail", () => {
    without("make");
    file("scripts/build-native", "#!/bin/sh\ncommand -v make > make.log\n");
    const { status, said } = setup();
    expect(status).toBe(0);
    expect(said).toMatch(
      /^setup: unpacking system packages into build\/system: make\b[^]*going on without .*redis-tools/,
    );
    expect(readFileSync(join(checkout, "make.log"), "utf8")).toContain("build/system/programs/make");
    expect(setup().said).not.toMatch(/make|redis-tools/);
  });

  test("a missing compiler is named with the command that installs it", () => {
    without("g++");
    expect(setup()).toMatchObject({ status: 1, said: expect.stringContaining("apt-get install -y g++") });
  });
});

test.each([
  ["darwin", "macOS. Run it in a Linux virtual machine"],
  ["win32", "Windows. Run it in WSL 2"],
])("on %s, the first line says what is supported and what to do", (platform, advice) => {
  file("platform.js", `Object.defineProperty(process, "platform", { value: "${platform}" })`);
  environment = { MACHTYPE: "other", NODE_OPTIONS: "--require ./platform.js" };
  without("flock");
  const { status, said } = setup();
  expect(status).toBe(1);
  expect(said).toMatch(/^Basalt runs on Linux with glibc, on x86-64 or ARM64, but this is .*\n$/);
  expect(said).toContain(advice);
});

test("a package refuses an outdated Node.js before it loads any code", () => {
  copyFileSync(join(REPOSITORY, "scripts/basalt"), join(checkout, "scripts/basalt"));
  rmSync(join(checkout, "package-lock.json"));
  file("old.js", `Object.defineProperty(process.versions, "node", { value: "24.11.0" })`);
  const env = { PATH: process.env["PATH"], NODE_OPTIONS: "--require ./old.js" };
  expect(spawnSync("scripts/basalt", ["serve"], { cwd: checkout, env, encoding: "utf8" })).toMatchObject({
    status: 1,
    stderr: "Basalt needs Node.js 26 or later, but this is 24.11.0. Install a later version first.\n",
  });
});

test("a second setup waits for the first", () => {
  const script = `
    exec 7>build/.setup-lock && flock 7
    scripts/setup & second=$!
    sleep 0.5
    [ ! -e build/src/cli/main.js ] || echo "did not wait"
    flock --unlock 7 && wait $second`;
  const run = spawnSync("bash", ["--norc", "-c", script], {
    cwd: checkout,
    env: { PATH: bin, BASALT_INSTALL: "no" },
    encoding: "utf8",
  });
  expect(run).toMatchObject({ status: 0, stdout: "" });
  expect(run.stderr).toBe(
    "setup: waiting for another setup of this checkout\nsetup: compiling TypeScript\nsetup: bundling the console\n",
  );
});
