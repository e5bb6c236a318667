// When scripts/build-native compiles again. A small program stands in for Node.js and node-gyp.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

const checkout = temporaryDirectory("build-native");
const pathOf = (name: string): string => join(checkout.path, name);
afterAll(() => checkout.remove());

test("another version of Node.js keeps the addon, but another source or --generated-headers compiles it", () => {
  for (const name of [
    "bin",
    "scripts",
    "native/src",
    "node_modules/node-api-headers/include",
    "24/include/node",
  ])
    mkdirSync(pathOf(name), { recursive: true });
  for (const name of ["build-native", "unpacked.sh", "generated-common.gypi"])
    copyFileSync(join(REPOSITORY, "scripts", name), pathOf(`scripts/${name}`));
  writeFileSync(pathOf("node_modules/node-api-headers/include/node_api.h"), "");
  writeFileSync(pathOf("24/include/node/node_api.h"), "");
  writeFileSync(pathOf("24/include/node/node_version.h"), "#define NODE_MAJOR_VERSION 24\n");
  const node = `#!/bin/sh
    [ "$1" != -p ] || exec echo "$MAJOR ${checkout.path}/$MAJOR"
    [ "$2" != build ] || { echo >>../builds; mkdir -p build/Release; touch build/Release/basalt.node build/Release/basalt_search.node; }`;
  writeFileSync(pathOf("bin/node"), node, { mode: 0o755 });
  const buildsAfter = (MAJOR: string, ...words: string[]): number => {
    const env = { MAJOR, PATH: `${pathOf("bin")}:${process.env["PATH"]}` };
    execFileSync(pathOf("scripts/build-native"), words, { env, stdio: "pipe" });
    return readFileSync(pathOf("builds")).length;
  };
  expect(["24", "99", "24"].map((major) => buildsAfter(major))).toEqual([1, 1, 1]);
  expect([buildsAfter("24", "--generated-headers"), buildsAfter("24")]).toEqual([2, 2]);
  writeFileSync(pathOf("native/src/new.cc"), "");
  expect(buildsAfter("99")).toBe(3);
});
