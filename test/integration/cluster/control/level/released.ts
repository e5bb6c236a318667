// The releases of Basalt. Every later one must open their directories.
import { join } from "node:path";
import { BaseTree } from "../../../../../bench/gate/base-tree";
import { REPOSITORY } from "../../../../support/processes/basalt-process";

/** Each commit, by the highest cluster level that it can run. */
const COMMITS = { 1: "aee16c34", 4: "ed03675b", 5: "fdbd39e8", 6: "997b27db", 9: "dbb9d3d1" } as const;
export type ReleasedLevel = keyof typeof COMMITS;

export interface Release {
  /** The program's entry point. */
  readonly entry: string;
  remove(): Promise<void>;
}

/** Builds the release, which takes a few minutes. BASALT_RELEASED_TREES names a folder with built checkouts, each named by its commit. */
export async function buildRelease(level: ReleasedLevel): Promise<Release> {
  const entryIn = (root: string): string => join(root, "build", "src", "cli", "main.js");
  const built = process.env["BASALT_RELEASED_TREES"];
  if (built !== undefined)
    return { entry: entryIn(join(built, COMMITS[level])), remove: () => Promise.resolve() };
  const tree = new BaseTree(REPOSITORY);
  // With GCC 16, the search of levels 6 and 9 fails, because it casts a number beyond the range of an integer. So they get Debian's compiler.
  await tree.build(COMMITS[level], ["CXX=/usr/bin/g++"]);
  return { entry: entryIn(tree.root), remove: () => tree.stop() };
}
