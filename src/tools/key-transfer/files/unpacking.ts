// Reads a file that may be compressed. The first bytes tell how, not the name. Node.js has gzip. The other formats need their
// own programs, which whoever made the backup has installed.
import { spawn } from "node:child_process";
import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import type { Readable } from "node:stream";
import { finished } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { BasaltError, errorText } from "../../../base/primitives/index";
import { badOption } from "../../../base/config/index";

const READ_BYTES = 1024 * 1024;
const GZIP = /^1f8b/;
const ZIP = /^504b0304/;
/** The first bytes in hex, and the program that unpacks with `-dc`. Parallel zstd begins with a frame that is skipped. */
const PROGRAMS: readonly (readonly [RegExp, string])[] = [
  [/^(28b52ffd|5.2a4d18)/, "zstd"],
  [/^fd377a585a00/, "xz"],
  [/^425a683[1-9]/, "bzip2"],
  [/^(04224d18|02214c18)/, "lz4"],
];

/** The unpacked bytes of a file. Errors call it `name`. */
export async function* unpacked(path: string, name: string): AsyncGenerator<Buffer, void, void> {
  try {
    const head = await headOf(path);
    if (ZIP.test(head))
      throw badOption(`${name} is a ZIP archive. Unpack it, and import the file or folder in it.`);
    const program = PROGRAMS.find(([magic]) => magic.test(head))?.[1];
    const file = createReadStream(path, { highWaterMark: READ_BYTES });
    try {
      if (program !== undefined) yield* through(program, ["-dc"], file, name);
      else yield* (GZIP.test(head) ? gunzipped(file) : file) as AsyncIterable<Buffer>;
    } finally {
      file.destroy();
    }
  } catch (error) {
    if (error instanceof BasaltError) throw error;
    const { code = "", message } = error as NodeJS.ErrnoException;
    throw code.startsWith("Z_") ? notUnpacked(name, "gzip", message) : unreadable(name, error);
  }
}

/** The output of a program that gets `input`. Throws if either of them fails. */
export async function* through(
  program: string,
  words: readonly string[],
  input: Readable,
  name: string,
): AsyncGenerator<Buffer, void, void> {
  const child = spawn(program, words, { stdio: "pipe" });
  let complaint = "";
  const failure = new Promise<Error | undefined>((resolve) => {
    input.once("error", (error) => {
      resolve(error);
      if (child.pid !== undefined) child.kill();
    });
    child.once("error", (error) => {
      resolve(
        badOption(`${name} needs the program ${program}, which cannot be started: ${errorText(error)}.`),
      );
    });
    child.once("close", (code) => resolve(code === 0 ? undefined : notUnpacked(name, program, complaint)));
  });
  try {
    // Without file descriptors, the process has not started and has no pipes.
    if (child.pid === undefined) throw (await failure)!;
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      complaint = (complaint + text).slice(-500);
    });
    // A program that stops reading tells why by its exit code.
    input.pipe(child.stdin).on("error", () => undefined);
    yield* child.stdout as AsyncIterable<Buffer>;
    const error = await failure;
    if (error !== undefined) throw error;
    // tar stops at the archive's end mark. The checksum of a compressed input comes after that.
    await finished(input.unpipe().resume());
  } finally {
    if (child.pid !== undefined) child.kill();
    input.destroy();
  }
}

export function unreadable(name: string, cause: unknown): BasaltError {
  return badOption(`The file ${name} cannot be read: ${errorText(cause)}.`, cause);
}

function notUnpacked(name: string, program: string, complaint: string): BasaltError {
  const reason = complaint.replace(/\s+/g, " ").trim().replace(/\.$/, "");
  return new BasaltError("NOT_UNPACKED", `${program} cannot unpack ${name}: ${reason}.`);
}

function gunzipped(file: Readable): Readable {
  const gunzip = createGunzip({ chunkSize: READ_BYTES / 4 });
  return file.on("error", (error) => gunzip.destroy(error)).pipe(gunzip);
}

async function headOf(path: string): Promise<string> {
  const file = await open(path);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(8), 0, 8, 0).finally(() => file.close());
  return buffer.toString("hex", 0, bytesRead);
}
