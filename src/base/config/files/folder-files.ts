// Lists the files below a folder that a user has named.
import { readdirSync } from "node:fs";
import { join } from "node:path";

/** Every new ext4 volume has this folder, and only root can read it. */
export const LOST_AND_FOUND = "lost+found";

/** Paths that are relative to `folder`. Links are listed, and not followed. */
export function filesBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (!entry.isDirectory()) return [entry.name];
    if (entry.name === LOST_AND_FOUND) return [];
    return filesBelow(join(folder, entry.name)).map((name) => join(entry.name, name));
  });
}
