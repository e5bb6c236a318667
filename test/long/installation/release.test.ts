// Installs the package of `npm run release` on a Debian 12 that has only Node.js, and no network. Needs root.
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { makeDebianWithNode, runInDebian } from "./fresh-debian";
import { run } from "./programs";

/** Runs in the root file system. Bash is the only client there. */
const SESSION = String.raw`
  set -eu
  ask() { exec 3<>/dev/tcp/127.0.0.1/6379 && printf '%s\r\nQUIT\r\n' "$1" >&3 && tr -d '\r' <&3; }
  began=$(date +%s%3N)
  npm install --global --ignore-scripts --prefix /usr/local /release.tgz
  echo "installed after $(($(date +%s%3N) - began)) ms"
  setpriv --reuid nobody --regid nogroup --clear-groups basalt serve --data-dir /tmp/data --grpc-port 7379 &
  until (ask PING) 2>/dev/null | grep PONG; do kill -0 $!; ((SECONDS < 100)); sleep 0.05; done
  echo "first PONG after $(($(date +%s%3N) - began)) ms"
  ask 'EVAL "return cjson.encode({bit.bor(1, 2)})" 0'
  ask 'INFO memory' | grep mem_allocator
  tr '\0' ' ' </proc/$!/cmdline
  node -e 'fetch("http://127.0.0.1:8081/").then((page) => page.text()).then(console.log)'
  basalt raft status
  basalt archive start /tmp/archive
  ask 'FT.CREATE books ON JSON SCHEMA $.title TEXT $.place AS place VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2'
  ask "JSON.SET book $ '"'{"title":"Kings","place":[1,2]}'"'"
  ask 'FT.SEARCH books "king=>[KNN 1 @place $near]" NOCONTENT PARAMS 2 near 12345678 DIALECT 2'
  ask "JSON.GET book '"'$[?(@ =~ "^K")]'"'"
  ask 'FT.CREATE areas PREFIX 1 area SCHEMA shape GEOSHAPE FLAT'
  ask 'HSET area shape "POINT(1 1)"'
  ask 'FT.SEARCH areas "@shape:[WITHIN $in]" NOCONTENT PARAMS 2 in "POLYGON((0 0, 3 0, 0 3, 0 0))" DIALECT 3'
  until basalt archive status | grep 'The window is from'; do ((SECONDS < 100)); sleep 0.2; done
  basalt restore /tmp/archive --at latest --dir /tmp/restored
  kill -TERM $!
  wait $!
  echo "stopped cleanly"
  basalt serve --data-dir /tmp/cores --cores 2 &
  until (ask 'INCR cores') 2>/dev/null | grep '^:'; do kill -0 $!; ((SECONDS < 100)); sleep 0.2; done
  kill -TERM $!
  wait $!
  echo "two cores have served"
  basalt serve --no-such-option || echo "refused with $?"
  cd /usr/local/lib/node_modules/@basalt-db/server
  node -e 'require(".").start().then((db) => db.reset().then(db.stop))'
  node -e 'for (const name in require("./package.json").dependencies) if (name !== "jsts") require(name)'
  cd node_modules/@basalt-db/server-*
  for library in lib/*; do test -s "licenses/$(basename "$library").txt"; done
  ls licenses`;

const directory = temporaryDirectory("release");
afterAll(() => directory.remove());

test("a release answers within 15 seconds on a Debian 12 that has only Node.js", () => {
  const root = join(directory.path, "root");
  makeDebianWithNode(root);
  for (const tool of ["g++", "cc", "make", "python3"])
    expect(existsSync(join(root, "usr/bin", tool))).toBe(false);
  expect(run("/", ["find", root, "-name", "librocksdb*", "-o", "-name", "liblua*"])).toBe("");
  // A package needs the C++ library of its compiler. So, as the manual advises, the system's own builds it, in a fresh clone.
  const clone = join(directory.path, "clone");
  run("/", ["git", "clone", "--quiet", REPOSITORY, clone]);
  const packed = run(clone, ["npm", "run", "--silent", "release"], { CXX: "/usr/bin/g++" }).trim();
  cpSync(packed, join(root, "release.tgz"));

  const said = runInDebian(root, SESSION, { hasNetwork: false });
  const elapsedMs = Number(/first PONG after (\d+) ms/.exec(said)?.[1]);
  const installMs = Number(/installed after (\d+) ms/.exec(said)?.[1]);
  reportLine(`- from the package to the first PONG: ${elapsedMs} ms, of which npm takes ${installMs} ms`);
  expect(said).toContain("\n[3]\n");
  expect(said).toContain("\n*2\n:1\n$4\nbook\n");
  expect(said).toContain("\n*2\n:1\n$4\narea\n");
  expect(said).toContain('\n["Kings"]\n');
  expect(said).toContain("Restored 1 shard");
  expect(said).toContain("<title>Basalt</title>");
  expect(said).toContain("mem_allocator:jemalloc-");
  expect(said).toContain("--min-semi-space-size");
  expect(said).toContain("stopped cleanly\n");
  expect(said).toContain("two cores have served\nrefused with 1\n");
  expect(said).toMatch(/^Apache-2\.0$[^]*^librocksdb\.so\.[\d.]+txt$/m);
  expect(said).toMatch(/^libsqlite3\.so[^]*^libstemmer\.so[^]*^usearch$/m);
  expect(elapsedMs).toBeLessThan(15_000);
});
