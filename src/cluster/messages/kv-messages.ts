// The messages of kv.proto. Messages with the same fields share a format. Keys and values are byte strings, and integers from clients
// keep all their 64 bits.
import { MessageFormat, flag, integer, nested, repeated, text, unsigned64 } from "./message-format";

export const KV_SCHEMA = "kv.proto";

/** Decoding stops beyond this many. A request of a few megabytes could otherwise make millions of objects. */
const MAX_LISTED_KEYS = 65_536;

const PAIR = new MessageFormat({ key: text(1), value: text(2) });
const KV = new MessageFormat({ key: text(2), value: text(3) });
const MUTATION = new MessageFormat({ key: text(2), value: text(3), delete: flag(100) });
/** The message is ASCII. */
const KEY_ERROR = new MessageFormat({ message: text(1), retryable: flag(2) });

export const KvMessages = {
  keyRequest: new MessageFormat({ key: text(1) }),
  putRequest: PAIR,
  writeResponse: new MessageFormat({ commitIndex: integer(1), success: flag(2) }),
  rawGetRequest: new MessageFormat({ key: text(1), ts: unsigned64(3), groupId: unsigned64(4) }),
  rawGetResponse: new MessageFormat({ value: text(2), exists: flag(3) }),
  getResponse: new MessageFormat({ value: text(2) }),
  latestCommitResponse: new MessageFormat({ ts: unsigned64(1), exists: flag(2) }),
  rawScanRequest: new MessageFormat({
    startKey: text(1),
    endKey: text(2),
    // A negative limit arrives as one that is far too high.
    limit: unsigned64(3),
    ts: unsigned64(4),
    reverse: flag(5),
    groupId: unsigned64(6),
    keysOnly: flag(7),
  }),
  rawScanResponse: new MessageFormat({ kv: repeated(nested(1, PAIR)) }),
  scanRequest: new MessageFormat({ startKey: text(1), endKey: text(2), limit: unsigned64(3) }),
  scanResponse: new MessageFormat({ kv: repeated(nested(1, KV)) }),
  preWriteRequest: new MessageFormat({
    mutations: repeated(nested(2, MUTATION), MAX_LISTED_KEYS),
    startTs: unsigned64(3),
    lockTtl: unsigned64(4),
  }),
  preWriteResponse: new MessageFormat({ errors: repeated(nested(1, KEY_ERROR)) }),
  commitRequest: new MessageFormat({ startTs: unsigned64(1), keys: repeated(text(2), MAX_LISTED_KEYS) }),
  commitResponse: new MessageFormat({
    commitIndex: integer(1),
    success: flag(2),
    errors: repeated(nested(3, KEY_ERROR)),
  }),
  rollbackRequest: new MessageFormat({ startTs: unsigned64(1) }),
  rollbackResponse: new MessageFormat({ success: flag(1) }),
  /** These two belong to distribution.proto. */
  timestampRequest: new MessageFormat<object>({}),
  timestampResponse: new MessageFormat({ timestamp: unsigned64(1) }),
} as const;
