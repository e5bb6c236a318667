// Reads the items that a table had at a past moment. `basalt restore` does that in a process of its own, so it takes neither the node's
// thread nor its memory.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Item } from "../../protocols/dynamodb/store/index";
import type { ReadArchivedItems } from "../protocol-wiring/index";

const MAIN = join(__dirname, "../../cli/main.js");

export const readArchivedItems: ReadArchivedItems = async function* (place, table, momentMs, signal) {
  const options = {
    at: new Date(momentMs).toISOString(),
    table,
    into: "-",
    "s3-endpoint": place.endpoint,
    "key-file": place.keyFile,
  };
  const flags = Object.entries(options).flatMap(([name, text]) => (text === "" ? [] : `--${name}=${text}`));
  const foreign = Object.entries(process.env).filter(([name]) => !name.startsWith("BASALT_"));
  // A process that is killed cannot delete its own files.
  const TMPDIR = await mkdtemp(join(tmpdir(), "basalt-table-"));
  try {
    yield* restoredItems([place.target, ...flags], { ...Object.fromEntries(foreign), TMPDIR }, signal);
  } finally {
    await rm(TMPDIR, { recursive: true, force: true });
  }
};

async function* restoredItems(
  words: readonly string[],
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): AsyncGenerator<Item[]> {
  const child = spawn(process.execPath, [MAIN, "restore", ...words], {
    env,
    stdio: ["ignore", "pipe", "pipe"],
  });
  // A child that has not started may have no pipes.
  await once(child, "spawn");
  const kill = (): void => void (child.kill("SIGKILL"), child.stdout.destroy());
  signal.addEventListener("abort", kill);
  let said = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    said = (said + text).slice(-2000);
  });
  const closed = once(child, "close");
  try {
    signal.throwIfAborted();
    let rest = "";
    for await (const text of child.stdout.setEncoding("utf8")) {
      const lines = `${rest}${String(text)}`.split("\n");
      rest = lines.pop()!;
      yield lines.map((line) => (JSON.parse(line) as { readonly Item: Item }).Item);
    }
    await closed;
    if (child.exitCode !== 0) throw new Error(`\`basalt restore\` has failed: ${said.trim()}`);
  } finally {
    kill();
    await closed;
  }
}
