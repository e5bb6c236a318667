// `npm run references`: finds links, paths, documents and npm scripts that READMEs and comments name and that do not
// exist. First tries the checker on its canaries. Prints one line per dead reference and exits with 1 if there is any.
import { execFileSync } from "node:child_process";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { CANARIES, failedCanaries } from "./canary";
import { deadReferences } from "./rules";
import type { Repository } from "./rules";

const REPOSITORY = join(__dirname, "..", "..", "..");
/** Files with comments or prose. Programs without an extension lie in scripts/, .ci/ and native/test/. */
const CHECKED = /\.(?:md|tsx?|js|mjs|cc|h|gyp|gypi|yml|toml)$|(?:^|\/)[^./]+$/;
/** The texts of the canaries have dead references on purpose. */
const CANARY_FILE = "scripts/references/canary.ts";

function main(): number {
  const failed = failedCanaries();
  for (const sentence of failed) console.error(sentence);
  if (failed.length > 0) {
    console.error(
      `The checker itself is broken: ${failed.length} of ${CANARIES.length} canaries were judged wrongly.`,
    );
    return 1;
  }
  const repository = readRepository();
  const checked = [...repository.files].filter((file) => CHECKED.test(file) && file !== CANARY_FILE);
  const dead = checked.flatMap((file) => deadReferences(file, repository.textOf(file), repository));
  for (const { rule, file, line, sentence } of dead) console.error(`${file}:${line} [${rule}] ${sentence}`);
  if (dead.length > 0) return 1;
  console.log(
    `No dead references: ${checked.length} files; ${CANARIES.length} canaries were judged correctly.`,
  );
  return 0;
}

/** Tracked and new files. Skips deleted files and links to folders. */
function readRepository(): Repository {
  const listed = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: REPOSITORY,
    encoding: "utf8",
  });
  const isFile = (file: string): boolean =>
    statSync(join(REPOSITORY, file), { throwIfNoEntry: false })?.isFile() ?? false;
  const files = listed.split("\0").filter((file) => file !== "" && isFile(file));
  const textOf = (file: string): string => readFileSync(join(REPOSITORY, file), "utf8");
  const { scripts } = JSON.parse(textOf("package.json")) as {
    readonly scripts: Readonly<Record<string, string>>;
  };
  return { files: new Set(files), npmScripts: new Set(Object.keys(scripts)), textOf };
}

process.exitCode = main();
