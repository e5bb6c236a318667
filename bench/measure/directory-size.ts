// The disk space of a data directory.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/** Total size of all files below a directory. Ignores files that disappear in the meantime. */
export function directoryBytes(directory: string): number {
  let bytes = 0;
  for (const entry of readdirSync(directory, { withFileTypes: true, recursive: true })) {
    if (!entry.isFile()) continue;
    bytes += statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.blocks ?? 0;
  }
  return bytes * 512;
}
