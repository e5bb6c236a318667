// The versions of Node.js that package.json names.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { REPOSITORY } from "../../support/processes/basalt-process";

interface Entry {
  readonly engines?: { readonly node?: string };
}

test("every dependency accepts the versions of Node.js that `engines` names", () => {
  // node-gyp brings npm's own comparison of versions along.
  const { subset } = createRequire(require.resolve("node-gyp"))("semver") as {
    subset: (inner: string, outer: string) => boolean;
  };
  const { packages } = JSON.parse(readFileSync(join(REPOSITORY, "package-lock.json"), "utf8")) as {
    packages: Record<string, Entry>;
  };
  const ours = packages[""]!.engines!.node!;
  const refusing = Object.entries(packages).filter(([, { engines }]) => !subset(ours, engines?.node ?? "*"));
  expect(refusing.map(([path, { engines }]) => `${path} ${engines!.node}`)).toEqual([]);
});
