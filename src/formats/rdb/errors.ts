// Errors in serialized data.
import { BasaltError } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";

/** The bytes end in the middle of a value. The reader of a file then waits for more. */
export class RdbCutShort extends BasaltError {
  constructor() {
    super("RDB_CUT_SHORT", "The data end in the middle of a value.");
  }
}

/** A key in a dump file has a value whose end cannot be found. */
export class RdbUnknownValue extends BasaltError {
  constructor(
    readonly database: number,
    readonly key: ByteString,
    readonly typeByte: number,
    /** As in `RdbType`. */
    readonly type: number,
    cause: unknown,
  ) {
    super("RDB_UNSUPPORTED", `A value of type ${typeByte} cannot be read.`, { cause });
  }
}

/** A dump file has a record that is no key, and whose end cannot be found. */
export class RdbUnknownRecord extends BasaltError {
  constructor(
    readonly opcode: number,
    readonly version: number,
  ) {
    super("RDB_UNSUPPORTED", `A record of type ${opcode} cannot be read.`);
  }
}

/** `what` completes the sentence "The data are damaged: …". */
export function damaged(what: string): BasaltError {
  return new BasaltError("RDB_DAMAGED", `The data are damaged: ${what}.`);
}

/** `what` is the subject of the sentence "… takes too much memory". */
export function tooLarge(what: string): BasaltError {
  return new BasaltError("RDB_TOO_LARGE", `${what} takes too much memory.`);
}

/** `what` is the subject of the sentence "… is longer than 16 MiB". */
export function tooLong(what: string, maxBytes: number): BasaltError {
  return new BasaltError("RDB_TOO_LONG", `${what} is longer than ${maxBytes / 2 ** 20} MiB.`);
}

/** `what` is the subject of the sentence "… cannot be read". */
export function unsupported(what: string): BasaltError {
  return new BasaltError("RDB_UNSUPPORTED", `${what} cannot be read.`);
}
