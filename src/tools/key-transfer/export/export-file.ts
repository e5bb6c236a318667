// `basalt export dump.rdb`: asks Basalt for its Redis keys as a dump file, which redis-server can load. The data are those of one
// moment. The file gets its name when it is complete and synced, so a failed export leaves an earlier file as it was.
import { createWriteStream } from "node:fs";
import { rm, stat } from "node:fs/promises";
import { once } from "node:events";
import { join } from "node:path";
import { BasaltError, bytesOf, errorText } from "../../../base/primitives/index";
import { badOption, publishFile } from "../../../base/config/index";
import { ownModuleMark } from "../../../formats/rdb/index";
import { duration, size } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import { RedisConnection } from "../redis-connection";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { MarkedFile } from "../servers/replication-link";
import { FOREIGN_DATA, doubtOf, omissionsOf } from "./omissions";

/** The reply to SYNC begins with a line that names the mark at its end. */
const HEAD = /^\$EOF:([0-9a-f]{40})\r\n/;

const NOT_OF_ONE_MOMENT =
  "Warning: this cluster exports each shard at a moment of its own, so the file may have one half of a transaction. " +
  "Stop all writers, or upgrade all nodes and run `basalt upgrade finish`.";

const OWN_FORMS =
  "Warning: the file seems to have a time series, a filter or a sketch. Basalt can import it, but Redis then refuses the whole file. " +
  "An export to a running server copies all other keys.";

export async function exportFile(path: string, address: RedisAddress, progress: ProgressLine): Promise<void> {
  const replaces = await isExistingFile(path);
  const connection = await RedisConnection.open(address);
  // Two exports to the same name must not write into one file.
  const partial = `${path}.${process.pid}.partial`;
  try {
    await connection.demand("REPLCONF", "rdb-only", 1);
    if ((await connection.call("REPLCONF", "one-moment", 1)) !== "OK") progress.say(NOT_OF_ONE_MOMENT);
    await warnOfOmissions(connection, progress);
    const bytes = await receive(connection, partial, progress);
    publishFile(partial, path);
    const replaced = replaces ? " It has replaced the earlier file of that name." : "";
    progress.say(`${path} has ${size(bytes)}, after ${duration(progress.seconds)}.${replaced}`);
    if (/^[\w.-]+:\d+$/.test(path)) progress.say(`That is a file. For a server, write: redis://${path}`);
  } catch (error) {
    await rm(partial, { force: true });
    throw isSystemError(error) ? unwritable(path, error) : error;
  } finally {
    connection.close();
  }
}

async function warnOfOmissions(connection: RedisConnection, progress: ProgressLine): Promise<void> {
  for (const omission of await omissionsOf(connection, FOREIGN_DATA)) {
    progress.say(
      `Warning: the file leaves out ${omission.subject}, because Redis's format has no place for them.${doubtOf(omission)} \`basalt backup\` has them.`,
    );
  }
}

/** Throws a BasaltError if something else has that name. */
async function isExistingFile(path: string): Promise<boolean> {
  const found = await stat(path).catch((error: unknown) => {
    if (isSystemError(error) && error.code === "ENOENT") return undefined;
    throw unwritable(path, error);
  });
  if (found === undefined || found.isFile()) return found !== undefined;
  throw badOption(
    found.isDirectory()
      ? `${path} is a folder. Name a file, such as ${join(path, "dump.rdb")}.`
      : `${path} is not a regular file, and an export would replace it. Name a file.`,
  );
}

function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return typeof error === "object" && error !== null && "syscall" in error;
}

function unwritable(path: string, error: unknown): BasaltError {
  return badOption(`The file ${path} cannot be written: ${errorText(error)}.`);
}

/** Returns the size of the file. */
async function receive(connection: RedisConnection, path: string, progress: ProgressLine): Promise<number> {
  const file = createWriteStream(path);
  await once(file, "open");
  progress.postpone();
  let [head, written] = ["", 0];
  let dump: MarkedFile | undefined;
  const lookForOwnForms = finderOf(ownModuleMark(), () => progress.say(OWN_FORMS));
  await new Promise<void>((resolve, reject) => {
    file.once("error", reject);
    connection.onLost = () => (dump?.isComplete === true ? resolve() : reject(failureOf(connection, head)));
    connection.receiveRaw((bytes) => {
      if (dump === undefined) {
        head += bytes.toString("latin1");
        // After an error such as NOPERM, the connection stays open.
        if (/^-.*\r\n/.test(head)) return reject(failureOf(connection, head));
        const [line, mark] = HEAD.exec(head) ?? [];
        if (mark === undefined) return;
        [dump, bytes] = [new MarkedFile(mark), bytesOf(head.slice(line!.length))];
      }
      const part = dump.take(bytes);
      written += part.length;
      lookForOwnForms(part);
      progress.show(undefined, () => `${size(written)} received`);
      if (part.length === 0 || file.write(part)) return;
      connection.pause();
      file.once("drain", () => connection.resume());
    });
    connection.write(Buffer.from("SYNC\r\n"));
  });
  await once(file.end(), "close");
  return written;
}

/** The result takes the parts of a file in their order, and calls `found` once if the file has these bytes. */
function finderOf(mark: Buffer, found: () => void): (part: Buffer) => void {
  let tail: Buffer | undefined = Buffer.alloc(0);
  return (part) => {
    if (tail === undefined) return;
    const bytes = Buffer.concat([tail, part]);
    tail = bytes.includes(mark) ? undefined : bytes.subarray(-mark.length);
    if (tail === undefined) found();
  };
}

function failureOf({ address }: RedisConnection, head: string): BasaltError {
  const [place, text] = [shownAddress(address), head.trim()];
  if (text.startsWith("-")) return new BasaltError("REFUSED", `${place} refuses SYNC: ${text.slice(1)}`);
  return new BasaltError("UNREACHABLE", `${place} has ended the transfer before its end. Start it again.`);
}
