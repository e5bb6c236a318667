// The bytes of quick reads. "Formats" in adapters/redis/README.md describes them.
import { copyBytes, copyWords } from "../../../../base/index";
import type { ViewedBytes } from "../../../../base/index";

export const QUICK_READ_SERVICE = "reads";
export const MAX_READS = 256;
export const MAX_KEY_BYTES = 512;
const MAX_VALUE_BYTES = 4096;
const MAX_ANSWER_BYTES = 64 * 1024;
const FORMAT = 1;
const QUESTION_HEAD_BYTES = 3;
const CODE_BYTES = 2;

/** The codes for a key in an answer. Any higher code is the length of a value, plus `value`. */
export const Code = { declined: 0, absent: 1, value: 2 } as const;

export class QuestionWriter {
  private bytes = Buffer.allocUnsafe(1024).fill(FORMAT, 0, 1);
  private length = 1;

  add(database: number, source: Buffer, start: number, end: number): void {
    const at = this.length;
    this.length += QUESTION_HEAD_BYTES + end - start;
    if (this.length > this.bytes.length) this.bytes = Buffer.concat([this.bytes], 2 * this.length);
    this.bytes[at] = database;
    this.bytes.writeUInt16BE(end - start, at + 1);
    copyBytes(source, start, end - start, this.bytes, at + QUESTION_HEAD_BYTES);
  }

  get written(): Buffer {
    return this.bytes.subarray(0, this.length);
  }
}

/** Calls `each` with every database, and the place of its key in `question`. Returns false if the bytes are not a question. */
export function readQuestion(
  question: Buffer,
  each: (database: number, start: number, end: number) => void,
): boolean {
  if (question[0] !== FORMAT) return false;
  for (let at = 1, count = 0; at < question.length; count++) {
    const start = at + QUESTION_HEAD_BYTES;
    if (count === MAX_READS || start > question.length) return false;
    const end = start + question.readUInt16BE(at + 1);
    if (end > question.length) return false;
    each(question[at]!, start, end);
    at = end;
  }
  return true;
}

/** Writes one answer after another. */
export class AnswerWriter {
  private readonly bytes = Buffer.allocUnsafeSlow(MAX_ANSWER_BYTES);
  private readonly target: ViewedBytes = { bytes: this.bytes, view: new DataView(this.bytes.buffer) };
  private length = 0;

  code(code: number): void {
    this.target.view.setUint16(this.length, code);
    this.length += CODE_BYTES;
  }

  /** Returns false if the value is too long, or would leave no room for the codes of other keys. */
  value(source: ViewedBytes, start: number, end: number): boolean {
    const length = end - start;
    if (length > Math.min(MAX_VALUE_BYTES, MAX_ANSWER_BYTES - MAX_READS * CODE_BYTES - this.length))
      return false;
    this.code(Code.value + length);
    copyWords(source, start, length, this.target, this.length);
    this.length += length;
    return true;
  }

  take(): Buffer {
    const answer = Buffer.allocUnsafe(this.length);
    this.bytes.copy(answer, 0, 0, this.length);
    this.length = 0;
    return answer;
  }
}

export class AnswerReader {
  /** The place of the last value in `bytes`. */
  start = 0;
  end = 0;

  constructor(readonly bytes: Buffer) {}

  /** Keys behind the end of the answer count as declined. */
  next(): keyof typeof Code {
    if (this.end >= this.bytes.length) return "declined";
    const code = this.bytes.readUInt16BE(this.end);
    this.start = this.end + CODE_BYTES;
    this.end = this.start + Math.max(0, code - Code.value);
    return code === Code.declined ? "declined" : code === Code.absent ? "absent" : "value";
  }
}
