// Runs `npm run hammer` as a program of its own, as a developer would; its output is shown when it fails.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { REPOSITORY } from "./basalt-process";

const ENTRY = join(REPOSITORY, "build", "test", "hammer", "main.js");

/** Resolves with the lines it printed; rejects with them if it found something. */
export async function hammerFor(seconds: number, nodes = 1, flags: readonly string[] = []): Promise<string> {
  const seed = process.env["BASALT_TEST_SEED"];
  const words = [
    "--seconds",
    String(seconds),
    "--nodes",
    String(nodes),
    ...flags,
    ...(seed === undefined ? [] : ["--seed", seed]),
  ];
  const child = spawn(process.execPath, ["--enable-source-maps", ENTRY, ...words], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  // A test that is given up must not leave a server behind: the program ends its own when it is told to end.
  const end = (): void => void child.kill();
  process.once("exit", end);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
  }
  const code = await new Promise((resolve) => child.once("close", resolve));
  process.off("exit", end);
  if (code !== 0) throw new Error(output);
  return output;
}
