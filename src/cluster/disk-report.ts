// The format in which nodes tell each other about their disks. They broadcast it like the messages of their Redis servers
// (`database/bus/bus-message.ts`), from which it differs by its first byte. Numbers are big-endian.
//
//     format (u8) = 2 ‖ flags (u8): 1 isShort, 2 addsData, 4 refusesData ‖ node (u64) ‖ exempt groups (u32 each)
//
// Earlier releases ignore the groups.
import { ByteReader, putU32, putU64 } from "../base/index";

const FORMAT = 2;
const REPORT_BYTES = 10;

enum Flag {
  isShort = 1,
  addsData = 2,
  refusesData = 4,
}

export interface DiskReport {
  readonly node: number;
  /** Less than `min-free-disk` is free. */
  readonly isShort: boolean;
  /** The node leads and accepts commands that add data. */
  readonly addsData: boolean;
  /** The node leads and refuses them. */
  readonly refusesData: boolean;
  /** It accepts them for these groups all the same. */
  readonly exempt: readonly number[];
}

export function encodeDiskReport({ node, isShort, addsData, refusesData, exempt }: DiskReport): Buffer {
  const message = Buffer.alloc(REPORT_BYTES + 4 * exempt.length);
  message[0] = FORMAT;
  message[1] =
    (isShort ? Flag.isShort : 0) | (addsData ? Flag.addsData : 0) | (refusesData ? Flag.refusesData : 0);
  putU64(message, 2, node);
  exempt.forEach((group, at) => putU32(message, REPORT_BYTES + 4 * at, group));
  return message;
}

/** Returns undefined for every other message. */
export function decodeDiskReport(message: Buffer): DiskReport | undefined {
  if (message.length < REPORT_BYTES || message[0] !== FORMAT) return undefined;
  const flags = message[1]!;
  const reader = new ByteReader(message.subarray(2));
  return {
    node: reader.u64(),
    exempt: Array.from({ length: Math.floor(reader.remaining / 4) }, () => reader.u32()),
    isShort: (flags & Flag.isShort) !== 0,
    addsData: (flags & Flag.addsData) !== 0,
    refusesData: (flags & Flag.refusesData) !== 0,
  };
}
