// Encodes and decodes the group configuration that is stored in `raft_state`, with the index of the entry that created
// it. The format is described in [README.md](README.md), "Configuration record". Pure functions.
import { Layout, StoredFormat, bytesOf } from "../../base/primitives/index";
import type { ConfState, LogIndex } from "../core/index";

/** Format 1 has no index. It dates from before configurations could change. */
const FIRST_FORMAT = 1;
const FORMAT = 2;

export interface StoredConfiguration {
  readonly state: ConfState;
  /** Index of the entry that created this configuration; 0 for the initial one. */
  readonly index: LogIndex;
}

const IDS = Layout.replicaId.list(Layout.u16);
const RECORD = new StoredFormat(
  Layout.of({ format: Layout.u8.choice([FIRST_FORMAT, FORMAT], FIRST_FORMAT), autoLeave: Layout.flag })
    .andIf(({ format }) => format !== FIRST_FORMAT, { index: Layout.u64 })
    .and({ voters: IDS, votersOutgoing: IDS, learners: IDS, learnersNext: IDS }),
  "The stored configuration of a shard",
  "CORRUPT_LOG",
);

export function encodeConfiguration({ state, index }: StoredConfiguration): Buffer {
  return bytesOf(RECORD.encode({ ...state, format: FORMAT, index }));
}

/** Throws BasaltError CORRUPT_LOG if the bytes are not a valid record. */
export function decodeConfiguration(bytes: Uint8Array): StoredConfiguration {
  const { format: _, index = 0, ...state } = RECORD.decode(Buffer.from(bytes).toString("latin1"));
  return { state, index };
}
