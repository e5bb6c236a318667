// Names one process of a node, and the earlier starts on its data directory. peer.proto explains the fields.
import type { Reader, Writer } from "protobufjs/minimal";
import { putFields, readFields, readInteger, readNested, varint } from "./fields";

export interface ProcessStart {
  readonly number: number;
  readonly count: number;
  readonly marks: readonly number[];
}

const INTEGERS = { number: varint(1), count: varint(2) } as const;
const MARK = varint(3);

export function writeProcessStart(writer: Writer, tag: number, start: ProcessStart | undefined): void {
  if (start === undefined) return;
  writer.uint32(tag).fork();
  putFields(writer, INTEGERS, {}, start);
  // A zero in a list must not be left out.
  for (const mark of start.marks) writer.uint32(MARK).uint64(mark);
  writer.ldelim();
}

export function readProcessStart(reader: Reader): ProcessStart {
  const marks: number[] = [];
  const readMark = (tag: number, rest: Reader): boolean => tag === MARK && marks.push(readInteger(rest)) > 0;
  return { ...readNested(reader, (nested) => readFields(nested, INTEGERS, {}, readMark)), marks };
}
