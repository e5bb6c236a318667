// A peer that runs in Python. It answers each line of JSON with one. It ends with its input, also when this process dies.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { BasaltError } from "../../src/base/primitives/index";
import { ROOT } from "../harness/index";

export interface PythonPeer {
  /** Without a question, it only reads the next line. */
  ask<Answer>(question?: unknown): Promise<Answer>;
  end(): void;
}

/** `needs` names the package, for an error. */
export async function startPeer(
  python: string,
  script: string,
  needs: string,
  words: readonly (string | number)[],
): Promise<PythonPeer> {
  const child = spawn(python, [join(ROOT, "bench/search", script), ...words.map(String)], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  await once(child, "spawn");
  // If Python has failed, its output ends, which is reported below.
  child.stdin.on("error", () => undefined);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    async ask<Answer>(question?: unknown): Promise<Answer> {
      if (question !== undefined) child.stdin.write(`${JSON.stringify(question)}\n`);
      const line = await lines.next();
      if (line.done === true)
        throw new BasaltError("NOT_INSTALLED", `Python has failed. Does it have ${needs}?`);
      return JSON.parse(line.value) as Answer;
    },
    end: () => void child.stdin.end(),
  };
}
