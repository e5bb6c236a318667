// Makes files survive a loss of power. A new or renamed file needs two syncs: one for its bytes, and one for its name, which is part of its folder.
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { badOption } from "../parsing/sources";

/** Some file systems cannot sync a folder, and a folder that may only be written cannot be opened. Nothing more can be done there. */
export const CANNOT_SYNC_FOLDER = ["EINVAL", "ENOTSUP", "EACCES"];

export function syncFile(path: string): void {
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

export function syncFolder(folder: string): void {
  try {
    syncFile(folder);
  } catch (error) {
    if (!CANNOT_SYNC_FOLDER.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}

function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}

/**
 * Makes a folder and its parents, and syncs their names. Returns false if it was there. Node's recursive `mkdir` would never
 * end in a file system that refuses new names as missing, such as /proc.
 */
export function makeFolder(folder: string): boolean {
  if (isFolder(folder)) return false;
  const path = resolve(folder);
  makeFolder(dirname(path));
  try {
    mkdirSync(path);
  } catch (error) {
    // Another process may have made it meanwhile.
    if (!isFolder(path)) throw badOption(`The folder cannot be used: ${(error as Error).message}.`, error);
  }
  syncFolder(dirname(path));
  return true;
}

/** Gives a complete file its final name. After a crash, that name has the old content or the new one. */
export function publishFile(complete: string, path: string): void {
  syncFile(complete);
  renameSync(complete, path);
  syncFolder(dirname(path));
}

/** Only its owner can read the new file. */
export function replaceFile(path: string, content: string | Buffer): void {
  const partial = `${path}.${process.pid}.partial`;
  try {
    writeFileSync(partial, content, { mode: 0o600 });
    publishFile(partial, path);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error;
  }
}

/** The names in a folder. None if it is missing or cannot be read: the code that opens it reports that. */
export function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
