// Opens an archive at its real place. AWS's client is loaded only for S3.
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { isAbsolute } from "node:path";
import { BasaltError, errorText } from "../../../base/primitives/index";
import { ArchiveFiles } from "../archive-files";
import { limitedFileCalls } from "./file-calls";
import type { FileCall } from "./file-calls";
import { FolderStore } from "./folder-store";

export interface ArchivePlace {
  /** s3://BUCKET/PREFIX, or an absolute path. */
  readonly target: string;
  /** The URL of an S3 server. Empty for AWS, and for a folder. */
  readonly endpoint: string;
  /** The path of the file with the key. Empty if the archive is not encrypted. */
  readonly keyFile: string;
}

/** Rejects with a BasaltError. The store is not asked yet. */
export type OpenArchive = (place: ArchivePlace) => Promise<ArchiveFiles>;

const S3_TARGET = /^s3:\/\/[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](\/[^\0-\x1f]{0,512})?$/;
const MIN_KEY_BYTES = 32;

/** A node gives its data directory. */
export function archiveOpener(dataDirectory?: string): OpenArchive {
  const call = limitedFileCalls();
  return (place) => openArchive(place, call, dataDirectory);
}

async function openArchive(
  place: ArchivePlace,
  call: FileCall,
  dataDirectory?: string,
): Promise<ArchiveFiles> {
  const { target, endpoint, keyFile } = place;
  const isS3 = S3_TARGET.test(target);
  if (!isS3 && !isAbsolute(target))
    throw unusable(`\`${target}\` is neither s3://BUCKET/PREFIX nor the absolute path of a folder.`);
  if (dataDirectory !== undefined && `${target}/`.startsWith(`${dataDirectory}/`))
    throw unusable(`${target} lies in the data directory, and would be lost with it.`);
  if (endpoint !== "" && !isS3) throw unusable("--s3-endpoint needs an archive at s3://BUCKET/PREFIX.");
  const key = keyFile === "" ? undefined : await readKey(keyFile);
  const store = isS3
    ? new (await import("./s3-store.js")).S3Store(target, endpoint)
    : new FolderStore(target, call);
  return new ArchiveFiles(store, target, key && { key, randomBytes });
}

async function readKey(path: string): Promise<Buffer> {
  const bytes = await readFile(path, "latin1").catch((error: unknown) => {
    throw unusable(`The key file ${path} cannot be read: ${errorText(error)}.`);
  });
  // Editors add a line break or a byte order mark. That must not make it another key.
  const key = Buffer.from(bytes.replace(/^\xef\xbb\xbf|[\t\n\r ]+$/g, ""), "latin1");
  if (key.length >= MIN_KEY_BYTES) return key;
  throw unusable(
    `The key file ${path} has fewer than ${MIN_KEY_BYTES} bytes. Make one with: openssl rand -hex 32 > ${path}`,
  );
}

function unusable(sentence: string): BasaltError {
  return new BasaltError("BAD_OPTION", sentence);
}
