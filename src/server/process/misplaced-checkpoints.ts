// Finds checkpoints that were meant to be the data directory, but lie inside it. `cp -r backup data` puts one there if `data` exists.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { namesIn } from "../../base/config/index";
import type { Logger } from "../../base/observability/index";

/** Call this before the storage is opened, because that makes a new directory look used. */
export function warnOfMisplacedCheckpoints(dataDir: string, logger: Pick<Logger, "warn">): void {
  const directory = resolve(dataDir);
  const isNew = !existsSync(join(directory, "log"));
  // A used directory keeps its own checkpoints in that folder.
  const places = [...entriesOf(directory), ...(isNew ? entriesOf(join(directory, "checkpoints")) : [])];
  const what = isNew ? "starts with an empty database, and" : "starts with its earlier data, and";
  for (const checkpoint of places.filter((place) => existsSync(join(place, "log", "checkpoint")))) {
    logger.warn(
      { checkpoint, advice: `To restore it, stop this node and start it with --data-dir ${checkpoint}` },
      `this node ${what} does not use the checkpoint in a subfolder of its directory`,
    );
  }
}

function entriesOf(folder: string): readonly string[] {
  return namesIn(folder).map((name) => join(folder, name));
}
