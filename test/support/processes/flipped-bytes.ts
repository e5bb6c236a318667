// Damages the files of a data directory as a failing disk would.
import { closeSync, openSync, readFileSync, readdirSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";

export const FILE_KINDS = {
  "a table of the data": ["data", /\.sst$/],
  "a table of the log": ["log", /\.sst$/],
  "the manifest of the data": ["data", /^MANIFEST/],
  "the manifest of the log": ["log", /^MANIFEST/],
  "the write-ahead log": ["log", /\.wal$/],
  "the name of the manifest": ["data", /^CURRENT$/],
} as const;
export type FileKind = keyof typeof FILE_KINDS;

/** undefined if there is none with any bytes. */
export function largestFile(directory: string, kind: FileKind): string | undefined {
  const [folder, pattern] = FILE_KINDS[kind];
  const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  const names = readdirSync(join(directory, folder)).filter((name) => pattern.test(name));
  const files = names.map((name) => join(directory, folder, name)).filter((file) => sizeOf(file) > 0);
  return files.sort((one, other) => sizeOf(other) - sizeOf(one))[0];
}

/** Inverts the byte at this share of the file. The zeros at the end of a write-ahead log do not count. */
export function flipByte(file: string, share: number): void {
  const bytes = readFileSync(file);
  const at = Math.floor(
    Math.max(
      0,
      bytes.findLastIndex((byte) => byte !== 0),
    ) * share,
  );
  const descriptor = openSync(file, "r+");
  writeSync(descriptor, Buffer.of(bytes[at]! ^ 0xff), 0, 1, at);
  closeSync(descriptor);
}
