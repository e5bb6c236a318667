// The C++ tests, compiled with sanitizers. The first finding of a sanitizer ends the run and fails this test.
import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../support/processes/basalt-process";
import { runNativeTests } from "../unit/storage/addon/native-tests";

const TIME_LIMIT_MS = 1_800_000;

test("the C++ tests pass under address and undefined-behaviour sanitizers", () => {
  runNativeTests(["--sanitize"], TIME_LIMIT_MS);
});

test("the I/O threads pass under ThreadSanitizer", () => {
  runNativeTests(["--races"], TIME_LIMIT_MS);
});

// Search's C++ is called only from JavaScript. So its own tests run, and every process and thread of theirs loads the sanitized addon.
test("the tests of search pass with its addon under address and undefined-behaviour sanitizers", () => {
  const folder = join(REPOSITORY, "build", "native-test", "search");
  const [addon, hook, loads] = ["basalt_search.node", "hook.cjs", "loads"].map((name) => join(folder, name));
  const run = (program: string, words: readonly string[], env = {}) => {
    const options = {
      cwd: REPOSITORY,
      encoding: "utf8",
      timeout: TIME_LIMIT_MS,
      maxBuffer: 1 << 28,
    } as const;
    const { status, stdout, stderr } = spawnSync(program, words, {
      ...options,
      env: { ...process.env, ...env },
    });
    if (status !== 0)
      throw new Error(`${program} ended with ${status}\n${stdout.slice(-2000)}\n${stderr.slice(-8000)}`);
    return stdout.trim();
  };
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const sources = run("find", ["native/src/search", "-name", "*.cc"]).split("\n");
  writeFileSync(
    join(folder, "all.cc"),
    sources.map((path) => `#include "${join(REPOSITORY, path)}"\n`).join(""),
  );
  const flags = `-std=c++23 -O1 -g1 -shared -fPIC -fno-rtti -fno-omit-frame-pointer -fno-sanitize-recover=all
    -fsanitize=address,undefined,float-cast-overflow -DNAPI_VERSION=8 -DNAPI_DISABLE_CPP_EXCEPTIONS -Inative/src -Inode_modules/node-addon-api -Inode_modules/node-api-headers/include
    -isystem node_modules/usearch/include native/src/base/crc32c.cc`;
  run("g++", [...flags.split(/\s+/), join(folder, "all.cc"), "-lsqlite3", "-lstemmer", "-o", addon!]);
  writeFileSync(
    hook!,
    `const { dlopen } = process;
     process.dlopen = (module, path, ...rest) => {
       if (!path.endsWith("basalt_search.node")) return dlopen(module, path, ...rest);
       require("node:fs").appendFileSync(${JSON.stringify(loads)}, "x");
       return dlopen(module, ${JSON.stringify(addon)}, ...rest);
     };`,
  );
  // The sanitizer must find the C++ library's functions when it starts.
  const libraries = ["libasan.so", "libstdc++.so"].map((name) => run("g++", [`-print-file-name=${name}`]));
  const environment = {
    LD_PRELOAD: libraries.join(" "),
    ASAN_OPTIONS: "detect_leaks=0:alloc_dealloc_mismatch=0",
    NODE_OPTIONS: `--require ${JSON.stringify(hook)}`,
    BASALT_TEST_TIER: "",
  };
  const jest = [
    "node_modules/jest/bin/jest.js",
    "--ci",
    "--reporters=default",
    "--testTimeout=900000",
    "unit/database/search/",
  ];
  run(process.execPath, jest, environment);
  const loadsOfTests = statSync(loads!).size;
  expect(loadsOfTests).toBeGreaterThan(0);
  run(process.execPath, ["build/test/sim/hunt/main.js", "sim", "searches", "--seeds", "10"], environment);
  expect(statSync(loads!).size).toBeGreaterThan(loadsOfTests);
});
