// Runs `basalt` as a user does, in a process of its own.
import { execFile } from "node:child_process";
import { ENTRY } from "./basalt-process";

export interface Ran {
  readonly code: number;
  /** Standard output, followed by standard error. */
  readonly output: string;
}

export function runBasalt(...words: readonly (string | number)[]): Promise<Ran> {
  return new Promise((resolve) => {
    execFile(process.execPath, [ENTRY, ...words.map(String)], (error, out, errors) =>
      resolve({ code: error === null ? 0 : Number(error.code), output: out + errors }),
    );
  });
}

/** For `toEqual`. */
export function ran(code: number, output: RegExp): Ran {
  return { code, output: expect.stringMatching(output) as string };
}
