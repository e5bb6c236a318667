// Tests scripts/node, which starts Node.js for the server with a memory allocator, and how INFO reports the allocator.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";

/** The libraries that are preloaded in this environment, or an empty text. */
function preloaded(environment: NodeJS.ProcessEnv): string {
  const run = spawnSync(join(REPOSITORY, "scripts", "node"), ["-p", "process.env.LD_PRELOAD ?? ''"], {
    env: { PATH: process.env["PATH"], ...environment },
    encoding: "utf8",
  });
  expect(run).toMatchObject({ status: 0, stderr: "" });
  return run.stdout.trim();
}

/** The replies to INFO memory, with the default allocator and with the system's. */
let usual: string;
let system: string;

beforeAll(async () => {
  [usual, system] = await Promise.all([memoryOf({}), memoryOf({ BASALT_ALLOCATOR: "system" })]);
});

function allocatorOf(info: string): string | undefined {
  return /^mem_allocator:(.*)\r$/m.exec(info)?.[1];
}

async function memoryOf(environment: Record<string, string>): Promise<string> {
  const directory = temporaryDirectory("allocator");
  const basalt = await BasaltProcess.start({ directory: directory.path, environment });
  try {
    const client = await RedisClient.connect(basalt.redisPort);
    const info = String(await client.send("INFO", "memory"));
    await client.close();
    return info;
  } finally {
    await basalt.kill();
    directory.remove();
  }
}

test("Node.js starts although scripts/ is first on the PATH", () => {
  const scripts = join(REPOSITORY, "scripts");
  const run = spawnSync(join(scripts, "node"), ["-p", "1 + 1"], {
    env: { PATH: `${scripts}:${process.env["PATH"]}` },
    encoding: "utf8",
    timeout: 20_000,
  });
  expect(run).toMatchObject({ status: 0, stdout: "2\n" });
});

test("the server runs with jemalloc if it is installed", () => {
  expect(allocatorOf(usual)).toMatch(preloaded({}) === "" ? /^libc$/ : /^jemalloc-\d+\.\d+\.\d+$/);
});

test("INFO shows what jemalloc has allocated, and nothing of that kind for another allocator", () => {
  const figuresOf = (info: string): number[] =>
    [...info.matchAll(/^allocator_\w+:(\d+)/gm)].map(([, bytes]) => Number(bytes));
  const figures = figuresOf(usual);
  expect(figures).toHaveLength(preloaded({}) === "" ? 0 : 3);
  expect(figures.every((bytes, at) => bytes > (figures[at - 1] ?? 2 ** 20))).toBe(true);
  expect(figuresOf(system)).toEqual([]);
});

test("the server runs with the system's allocator if BASALT_ALLOCATOR asks for it", () => {
  expect(preloaded({ BASALT_ALLOCATOR: "system" })).toBe("");
  expect(allocatorOf(system)).toBe("libc");
});

test("a library that the user preloads stays preloaded", () => {
  expect(preloaded({ LD_PRELOAD: "libm.so.6" })).toBe("libm.so.6");
});

test("an unknown allocator is refused, and nothing starts", () => {
  const run = spawnSync(join(REPOSITORY, "scripts", "node"), ["-p", "1"], {
    env: { PATH: process.env["PATH"], BASALT_ALLOCATOR: "tcmalloc" },
    encoding: "utf8",
  });
  expect(run).toMatchObject({ status: 2, stdout: "" });
  expect(run.stderr).toMatch(/^BASALT_ALLOCATOR is "tcmalloc", and nothing was started: .*\.\n$/);
});
