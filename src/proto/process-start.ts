// Names one process of a node, and the earlier starts on its data directory. peer.proto explains the fields.
import { MessageFormat, integer, repeated } from "./message-format";

export interface ProcessStart {
  readonly number: number;
  readonly count: number;
  readonly marks: readonly number[];
}

export const PROCESS_START = new MessageFormat<ProcessStart>({
  number: integer(1),
  count: integer(2),
  marks: repeated(integer(3)),
});
