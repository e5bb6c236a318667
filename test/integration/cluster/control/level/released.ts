// The releases of Basalt. Every later one must open their directories, and work beside them in a cluster.
import { join } from "node:path";
import { BaseTree } from "../../../../../bench/gate/base-tree";
import { REPOSITORY } from "../../../../support/processes/basalt-process";

const FIRST_RELEASE = "aee16c34";
/** It has cluster level 4. */
export const SECOND_RELEASE = "ed03675b";
/** It has cluster level 5. */
export const THIRD_RELEASE = "fdbd39e8";
/** It has cluster level 6. */
export const FOURTH_RELEASE = "997b27db";

export interface Release {
  /** The program's entry point. */
  readonly entry: string;
  remove(): Promise<void>;
}

/** Builds the release, which takes a few minutes. BASALT_RELEASED_TREE names a checkout in which it is built already. */
export async function buildRelease(commit = FIRST_RELEASE): Promise<Release> {
  const entryIn = (root: string): string => join(root, "build", "src", "cli", "main.js");
  const built = process.env["BASALT_RELEASED_TREE"];
  if (built !== undefined) return { entry: entryIn(built), remove: () => Promise.resolve() };
  const tree = new BaseTree(REPOSITORY);
  await tree.build(commit);
  return { entry: entryIn(tree.root), remove: () => tree.stop() };
}
