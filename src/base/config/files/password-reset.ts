// The two files by which `basalt reset-password` talks to a node. Both lie in the data directory, so the right to write there is the only proof
// that the command needs. README.md has their formats.
import { join } from "node:path";

export const RESET_FORMAT = 1;

export interface ResetRequest {
  readonly format: number;
  /** Random. The answer repeats it. */
  readonly id: string;
  readonly user: string;
  /** SHA-256 of the new password, in hex. */
  readonly sha256: string;
}

export interface ResetAnswer {
  readonly format: number;
  readonly id: string;
  /** Empty for a success. */
  readonly error: string;
}

export function resetFilesIn(dataDirectory: string): { readonly request: string; readonly answer: string } {
  return {
    request: join(dataDirectory, "password-reset.json"),
    answer: join(dataDirectory, "password-reset-answer.json"),
  };
}
