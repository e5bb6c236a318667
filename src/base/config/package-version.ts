// The version of this release.
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** package.json lies three folders above this compiled file (`build/src/base/config`). */
export function packageVersion(): string {
  const file = join(__dirname, "../../../../package.json");
  return (JSON.parse(readFileSync(file, "utf8")) as { version: string }).version;
}
