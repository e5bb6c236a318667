// The version of this release. It is read at the start, because an upgrade may replace the files of a running server.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(__dirname, "../../../..");
/** scripts/setup writes this file in a clone. A source package does not know its commit. */
const COMMIT_FILE = join(ROOT, "build/commit");

/** Its second number is the highest cluster level. */
export const VERSION = (JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as { version: string })
  .version;
const COMMIT = existsSync(COMMIT_FILE) ? readFileSync(COMMIT_FILE, "utf8").trim() : "";

/** For people, such as "0.10.0 (commit 1a2b3c4d)". */
export const RELEASE = COMMIT === "" ? VERSION : `${VERSION} (commit ${COMMIT})`;
