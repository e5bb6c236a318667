// The row of group 1 that has the cluster's level, and the message in which nodes tell each other their levels. README.md in this
// folder describes both.
import { BasaltError, ByteReader, putU32, putU64 } from "../../base/index";
import type { ByteString } from "../../base/index";
import { MetaField, getU32String, metaKey, u32String } from "../../storage/index";
import type { Levels } from "./node-level";

export const LEVEL_KEY = metaKey(MetaField.level);
const ROW_FORMAT = "\x01";
const ROW_BYTES = 5;
/** The first byte tells the message from other broadcasts. */
const REPORT_FORMAT = 3;
const REPORT_BYTES = 18;

export function encodeLevelRow(level: number): ByteString {
  return ROW_FORMAT + u32String(level);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeLevelRow(row: ByteString): number {
  if (row.length === ROW_BYTES && row.startsWith(ROW_FORMAT)) return getU32String(row, 1);
  throw new BasaltError(
    "CORRUPT_ROW",
    "The stored level of the cluster cannot be decoded. Restore this node from another copy.",
  );
}

export interface LevelReport extends Levels {
  readonly node: number;
  /** The receivers answer with their own reports. */
  readonly wantsAnswers: boolean;
}

export function encodeLevelReport({ node, promised, current, wantsAnswers }: LevelReport): Buffer {
  const message = Buffer.alloc(REPORT_BYTES);
  message[0] = REPORT_FORMAT;
  message[1] = wantsAnswers ? 1 : 0;
  putU64(message, 2, node);
  putU32(message, 10, promised);
  putU32(message, 14, current);
  return message;
}

/** Returns undefined for every other message. */
export function decodeLevelReport(message: Buffer): LevelReport | undefined {
  if (message.length < REPORT_BYTES || message[0] !== REPORT_FORMAT) return undefined;
  const reader = new ByteReader(message.subarray(2));
  return {
    wantsAnswers: message[1] === 1,
    node: reader.u64(),
    promised: reader.u32(),
    current: reader.u32(),
  };
}
