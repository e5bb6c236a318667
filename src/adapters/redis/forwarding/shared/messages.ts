// The bytes of shared requests and their answers. "Formats" in adapters/redis/README.md describes them.
import { getU32, putU32 } from "../../../../base/index";
import type { ReplyWriter } from "../../../../resp/index";

export const SHARED_SERVICE = "shared";
/** The first byte of a request. Its commands follow, and then the context of each. */
export const FORMAT = 2;
/** The format of level 5 has no contexts. All its commands have the request's ticket, database and protocol. */
export const UNIFORM_FORMAT = 1;
/** A context is the position of the command's ticket, its database and its protocol. */
export const CONTEXT_BYTES = 3;
/** A position is one byte. */
export const MAX_COMMANDS = 256;
export const RECORD_HEAD_BYTES = 5;

const EMPTY_HEAD = Buffer.alloc(RECORD_HEAD_BYTES);

/** Begins the record of a reply, and returns its offset. */
export function beginRecord(writer: ReplyWriter): number {
  writer.bytesFrom(EMPTY_HEAD, 0, RECORD_HEAD_BYTES);
  return writer.length - RECORD_HEAD_BYTES;
}

/** The reply to the command at `position` is written. */
export function endRecord({ length, memory }: ReplyWriter, start: number, position: number): void {
  memory[start] = position;
  putU32(memory, start + 1, length - start - RECORD_HEAD_BYTES);
}

/** The end of the record at `start`. That is `start` itself if the command at `position` has none, so it has not run. */
export function recordEnd(answer: Buffer, start: number, position: number): number {
  if (start === answer.length || answer[start] !== position) return start;
  return start + RECORD_HEAD_BYTES + getU32(answer, start + 1);
}
