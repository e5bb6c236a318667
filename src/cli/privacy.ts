// Keeps secrets and data from the other users of this machine.
import { chmodSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorText } from "../base/primitives/index";
import {
  importOptions,
  resetOptions,
  routerOptions,
  serverOptions,
  withoutSecrets,
} from "../base/config/index";
import type { Logger } from "../base/observability/index";

const GROUP = 0o070;
const OTHERS = 0o007;
/** The folders of a data directory. The directory itself may have other uses, so it keeps its mode. */
const DATA_FOLDERS = ["data", "log", "snapshots", "checkpoints", "cores"];
const PROCESS_NAME = "/proc/self/comm";

/** Overwrites the secrets in the command line that `ps` shows. Returns false if there are none. */
export function hideSecrets(): boolean {
  const given = [process.argv0, ...process.execArgv, ...process.argv.slice(1)];
  const shown = withoutSecrets(
    { masterPassword: importOptions.masterPassword, ...resetOptions, ...routerOptions, ...serverOptions },
    given,
  );
  if (shown.every((word, at) => word === given[at])) return false;
  // A title also replaces the short name, by which tools find the process.
  const name = existsSync(PROCESS_NAME) ? readFileSync(PROCESS_NAME, "utf8").trimEnd() : undefined;
  process.title = shown.join(" ");
  try {
    if (name !== undefined) writeFileSync(PROCESS_NAME, name);
  } catch {
    // Some sandboxes forbid this. The name then is the beginning of the title, which does no harm.
  }
  return true;
}

/** Makes every file that this process creates private to its user. Returns the earlier mask. */
export function keepFilesPrivate(): number {
  const given = process.umask(GROUP | OTHERS);
  process.umask(given | GROUP | OTHERS);
  return given;
}

/**
 * Closes the folders of an existing data directory to other users. The group keeps its rights. It also gets them on new files if
 * the directory is open to it but not to others: an operator has arranged that, for example for backups.
 */
export function protectData(directory: string, givenMask: number, logger: Logger): void {
  try {
    if (!existsSync(directory)) return;
    const { mode } = statSync(directory);
    if ((mode & GROUP) !== 0 && (mode & OTHERS) === 0) process.umask(givenMask | OTHERS);
    for (const folder of DATA_FOLDERS.map((name) => join(directory, name)).filter(existsSync)) {
      const rights = statSync(folder).mode & 0o7777;
      if ((rights & OTHERS) !== 0) chmodSync(folder, rights & ~OTHERS);
    }
  } catch (error) {
    logger.warn(
      { directory, error: errorText(error) },
      "other users may be able to read the data: run chmod o-rwx on the directory",
    );
  }
}
