// The public interface of cluster/messages/: the messages between nodes. src/proto/peer.proto describes them.
export { lengthOf } from "./command-event";
export type { CommandEvent } from "./command-event";
export {
  decodeFrame,
  encodeEvents,
  encodeHello,
  encodePadding,
  encodePart,
  encodeRaftBatch,
  encodeTransactions,
} from "./frame";
export type { Frame } from "./frame";
export { FORMAT_VERSION } from "./hello";
export type { Hello, LaneName, ProcessStart } from "./hello";
export { decodeIntroduction, encodeIntroduction } from "./hello";
export type { IntroductionMessage } from "./hello";
export { KV_SCHEMA, KvMessages } from "./kv-messages";
export type { MessageFormat as FieldTable } from "./message-format";
export { ServiceSchema } from "./service-schema";
export type { ServiceMethod } from "./service-schema";
export type { SentTransactionEvent } from "./transaction-event";
