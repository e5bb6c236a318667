// Runs the programs that build and break a test's machines. Their failure is no fault of the product, so it has a class of its own.
import { execFile, execFileSync } from "node:child_process";
import { promisify } from "node:util";

export class SystemCommandError extends Error {
  constructor(words: readonly string[], cause: unknown) {
    const { stderr, message } = cause as { stderr?: Buffer | string; message: string };
    super(`\`${words.join(" ")}\` has failed: ${String(stderr ?? "").trim() || message}`, { cause });
  }
}

export function systemCommandSync(...words: readonly string[]): void {
  try {
    execFileSync(words[0]!, words.slice(1), { stdio: ["ignore", "ignore", "pipe"] });
  } catch (error) {
    throw new SystemCommandError(words, error);
  }
}

export async function systemCommand(...words: readonly string[]): Promise<void> {
  await promisify(execFile)(words[0]!, words.slice(1)).catch((error: unknown) => {
    throw new SystemCommandError(words, error);
  });
}
