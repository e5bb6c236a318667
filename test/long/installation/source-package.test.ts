// Installs Basalt from its sources as users do, with npm's install scripts blocked, and runs it from a read-only folder.
// The test of git installs the last commit, not the working tree.
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../support/processes/free-ports";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { StartedCommand, run } from "./programs";

/** Permissions do not stop root, but a read-only mount does. The command replaces the shell, so it gets the signals. */
const READ_ONLY = [
  "unshare",
  "--map-root-user",
  "--mount",
  "sh",
  "-c",
  'mount --bind -o ro node_modules node_modules && exec node_modules/.bin/basalt "$@"',
  "basalt",
];
const SERVE = ["serve", "--redis-port", "0", "--router-metrics-port", "off", "--manager-port", "0"];
const CREATE_INDEX = [
  ..."FT.CREATE books ON JSON SCHEMA $.title TEXT".split(" "),
  ..."$.place AS place VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2".split(" "),
];
/** It needs all libraries of the search addon: the word is stemmed, and the vector has a graph. */
const SEARCH = [
  "FT.SEARCH",
  "books",
  "king=>[KNN 1 @place $near]",
  ..."NOCONTENT PARAMS 2 near 12345678 DIALECT 2".split(" "),
];

const directory = temporaryDirectory("package");
const started: StartedCommand[] = [];

afterAll(async () => {
  for (const server of started) server.signal("SIGKILL");
  await Promise.all(started.map(({ exited }) => exited));
  directory.remove();
});

function packed(): string {
  const name = run(REPOSITORY, ["npm", "pack", "--silent", "--pack-destination", directory.path]).trim();
  return join(directory.path, name);
}

test.each([
  ["the file of npm pack", packed],
  ["git", () => `git+file://${REPOSITORY}`],
])("a package from %s builds once, in the user's cache, and serves", async (name, source) => {
  const folder = join(directory.path, name);
  mkdirSync(folder);
  run(folder, ["npm", "install", "--ignore-scripts", "--allow-git=all", "--prefix", ".", source()]);
  const environment = { XDG_CACHE_HOME: join(folder, "my cache"), BASALT_INSTALL: "no" };
  const basalt = (...words: string[]): string => run(folder, [...READ_ONLY, ...words], environment);
  const grpcPort = String(await freePort());
  const serve = async (): Promise<[StartedCommand, RedisClient]> => {
    const server = new StartedCommand(folder, [...READ_ONLY, ...SERVE, "--grpc-port", grpcPort], environment);
    started.push(server);
    return [server, await RedisClient.connect(await server.ready)];
  };

  expect(basalt("--version")).toMatch(/^basalt \d+\.\d+\.\d+\n$/);
  expect(basalt("serve", "--help")).toMatch(/^Usage: basalt serve [^]*--data-dir/);
  expect(() =>
    run(folder, [...READ_ONLY, ...SERVE], { XDG_CACHE_HOME: join(folder, "node_modules") }),
  ).toThrow(/cannot write to .*Set XDG_CACHE_HOME/);

  const [first, writer] = await serve();
  expect(first.output).toContain("setup: compiling C++, part 1 of");
  expect(readFileSync(`/proc/${first.pid}/cmdline`, "utf8")).toContain("--min-semi-space-size");
  await writer.send("SET", "greeting", "hello");
  await writer.send(...CREATE_INDEX);
  await writer.send("JSON.SET", "book", "$", '{"title":"Kings","place":[1,2]}');
  await writer.close();
  expect(basalt("archive", "start", join(folder, "archive"), "--address", `127.0.0.1:${grpcPort}`)).toContain(
    "The cluster archives to",
  );
  const page = await fetch(`http://127.0.0.1:${/"manager":(\d+)/.exec(first.output)![1]}/console.js`);
  expect(await page.text()).toContain("has stopped answering");
  first.signal("SIGTERM");
  expect(await first.exited).toBe(0);

  const [second, reader] = await serve();
  expect(second.output).not.toContain("setup:");
  expect(String(await reader.send("GET", "greeting"))).toBe("hello");
  expect(String(await reader.send(...SEARCH))).toBe("1,book");
  expect(() => basalt(...SERVE)).toThrow(/failed \(1\)/);
  await reader.close();
  second.signal("SIGINT");
  expect(await second.exited).toBe(0);
});
