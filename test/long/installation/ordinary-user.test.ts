// Runs `npm start` and `npm test` as an ordinary user, on a Debian 12 that has only Node.js and g++. Needs root.
//
// It takes the files that git tracks. BASALT_LONG_TESTS has arguments for `npm test`. With BASALT_LONG_ROOT, the system stays in that
// folder, and a later run goes on there.
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { makeDebianWithNode, runInDebian } from "./fresh-debian";
import { run } from "./programs";

const directory = temporaryDirectory("user");
const root = process.env["BASALT_LONG_ROOT"] ?? join(directory.path, "root");
const CLONE = "/home/ada/my clone";
afterAll(() => directory.remove());

function asUser(script: string, hasNetwork: boolean): string {
  const user = "HOME=/home/ada PATH=/usr/bin setpriv --reuid ada --regid ada --clear-groups";
  return runInDebian(root, `cd '${CLONE}' && ${user} bash -eu 2>&1 <<'END'\n${script}\nEND`, { hasNetwork });
}

beforeAll(() => {
  if (!existsSync(root)) {
    makeDebianWithNode(root);
    const prepare =
      "apt-get update && apt-get install -y --no-install-recommends g++ && useradd --create-home ada";
    runInDebian(root, prepare, { hasNetwork: true });
  }
  mkdirSync(join(root, CLONE), { recursive: true });
  run(REPOSITORY, ["sh", "-c", 'git ls-files -z | tar -c --null -T - | tar -x -C "$0"', join(root, CLONE)]);
  runInDebian(root, "chown -R ada:ada /home/ada", { hasNetwork: false });
});

test("the system has none of Basalt's packages, and no sudo", () => {
  const paths = [
    "bin/make",
    "bin/python3",
    "bin/sudo",
    "bin/redis-cli",
    "include/rocksdb",
    "include/sqlite3.h",
  ];
  expect(paths.filter((path) => existsSync(join(root, "usr", path)))).toEqual([]);
});

test("npm start builds and serves, and redis-cli is where the README says", () => {
  // The server's default ports must not be those of this machine, so the build comes first, with an option that ends the start.
  expect(asUser("npm start -- --no-such-option || true", true)).toContain("Unknown option --no-such-option");
  const said = asUser(
    `npm start </dev/null &
     PATH=$PATH:$PWD/build/system/programs
     until redis-cli ping; do kill -0 $!; sleep 0.2; done
     redis-cli ft.create books schema title text
     redis-cli hset book title Kings
     redis-cli ft.search books king nocontent
     redis-cli eval 'return cjson.encode({bit.bor(1, 2)})' 0
     # jemalloc cannot be preloaded from a path with a space.
     ln -sfn "$PWD" ~/link && ~/link/scripts/node -p 'require("./native/build/Release/basalt.node").allocator.name'
     redis-cli shutdown
     wait $!`,
    false,
  );
  expect(said).toContain("\n1\nbook\n[3]\njemalloc-");
});

test("npm test passes", () => {
  const tests = process.env["BASALT_LONG_TESTS"];
  const command = tests === undefined ? "npm test" : `npm test -- ${tests}`;
  const said = asUser(`${command} </dev/null`, true);
  reportLine(`${command}: ${said.split("\n").at(-2)}`);
  expect(said).toMatch(/^[1-9]\d* passed, 0 failed/m);
});
