// A `dataDir` has the data of one server, or a folder for each node of a cluster. A start of the other kind would seem to have lost them.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { failure } from "./messages";

export function folderOfNode(dataDir: string, id: number): string {
  return join(dataDir, `n${id}`);
}

/** Throws unless the folder is new, or has the data of so many nodes. 0 stands for a server of `start`. */
export function checkDataFolder(dataDir: string | undefined, nodes: number): void {
  if (dataDir === undefined) return;
  const hasData = (folder: string): boolean => existsSync(join(folder, "log"));
  const refuse = (whose: string, advice: string): never => {
    throw failure(
      "BAD_OPTION",
      `The folder ${dataDir} has the data of ${whose}. Use ${advice}, or another dataDir.`,
    );
  };
  if (hasData(dataDir)) return nodes === 0 ? undefined : refuse("one server", "start()");
  let found = 0;
  while (hasData(folderOfNode(dataDir, found + 1))) found++;
  if (found > 0 && found !== nodes) refuse("a cluster", `startCluster({ nodes: ${found} })`);
}
