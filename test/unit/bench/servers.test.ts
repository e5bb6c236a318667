// Tests the servers that the bench starts: their options, their life cycle, and what a failed start reports.
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ServerProcess, serverKinds, withSmallCaches } from "../../../bench/servers/index";
import type { ServerKind } from "../../../bench/servers/index";

const kinds = serverKinds("/project");

function scriptedKind(script: string): ServerKind {
  return {
    ...kinds.redis,
    title: "A script",
    program: process.execPath,
    args: (port) => ["-e", script, String(port)],
  };
}

const answering = `require("node:net").createServer((socket) => socket.on("data", () => socket.write("+PONG\\r\\n")))
  .listen(Number(process.argv[1]), "127.0.0.1");`;

describe("a server process", () => {
  let parent: string;

  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), "basalt-bench-test-"));
  });
  afterEach(() => rmSync(parent, { recursive: true, force: true }));

  test("a server is ready when it answers PING, and leaves no process and no data behind", async () => {
    const server = await ServerProcess.start(scriptedKind(answering), parent, process.env);
    expect(readdirSync(parent)).toHaveLength(1);
    expect(() => process.kill(server.pid, 0)).not.toThrow();
    server.assertRunning();
    await server.stop();
    expect(() => process.kill(server.pid, 0)).toThrow("ESRCH");
    expect(readdirSync(parent)).toEqual([]);
    await server.stop();
  });

  test("a server that ends immediately is reported with its output", async () => {
    const failing = scriptedKind(`console.error("no room on this disk"); process.exit(3);`);
    await expect(ServerProcess.start(failing, parent, process.env)).rejects.toThrow(
      /A script did not start .*Its output: no room on this disk/,
    );
    expect(readdirSync(parent)).toEqual([]);
  });

  test("a missing program is reported", async () => {
    const missing = { ...scriptedKind(""), program: "no-such-program-of-basalt" };
    await expect(ServerProcess.start(missing, parent, process.env)).rejects.toThrow("did not start");
  });
});

test("redis-server syncs before every reply and writes no snapshots", () => {
  const words = kinds.redis.args(7000, "/data").join(" ");
  expect(words).toContain("--port 7000");
  expect(words).toContain("--bind 127.0.0.1");
  expect(words).toContain("--appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0");
  expect(kinds.redis.args(7000, "/data")).toContain("--save");
  expect(kinds["basalt-net"].args(7000, "/data").join(" ")).toMatch(/^.+ serve .*--socket-layer net$/);
  expect(kinds["basalt-epoll"].args(7000, "/data").join(" ")).toMatch(/^.+ serve .*--socket-layer epoll$/);
  expect(kinds["redis-memory"].args(7000, "/data").join(" ")).toContain("--appendonly no");
});

test("Basalt runs with its own defaults and only its Redis port open", () => {
  expect(kinds.basalt.args(7000, "/data").join(" ")).toBe(
    "/project/build/src/cli/main.js serve --data-dir /data --redis-port 7000 --grpc-port off --router-port off " +
      "--manager-port off --router-metrics-port off --manager-metrics-port off --dynamodb-port off",
  );
});

test("Kvrocks is measured with and without syncs", () => {
  const kinds = serverKinds("/nowhere");
  expect(kinds.kvrocks.args(7000, "/data").join(" ")).toContain("--rocksdb.write_options.sync yes");
  expect(kinds["kvrocks-no-sync"].args(7000, "/data").join(" ")).toContain("--rocksdb.write_options.sync no");
});

test("a small cache size is split among Basalt's caches, and redis-server has none", () => {
  expect(
    withSmallCaches(kinds.basalt, 48 * 2 ** 20)
      ?.args(7000, "/data")
      .slice(-6),
  ).toEqual([
    "--cache-bytes",
    String(32 * 2 ** 20),
    "--hot-rows-bytes",
    String(16 * 2 ** 20),
    "--write-buffer-bytes",
    String(8 * 2 ** 20),
  ]);
  expect(withSmallCaches(kinds["basalt-net"], 48 * 2 ** 20)?.args(7000, "/data")).toContain("--socket-layer");
  expect(withSmallCaches(kinds.redis, 48 * 2 ** 20)).toBeUndefined();
});
