// The public interface of proto/: the messages between nodes. peer.proto describes them.
export {
  decodeFrame,
  encodeEvents,
  encodeHello,
  encodePart,
  encodeRaftBatch,
  encodeTransactions,
} from "./frame";
export type { Frame, RaftBatch } from "./frame";
export { FORMAT_VERSION } from "./hello";
export type { GroupLog, Hello, LaneName, ProcessStart } from "./hello";
export { decodeIntroduction, encodeIntroduction } from "./introduction";
export type { IntroductionMessage } from "./introduction";
export { lengthOf } from "./command-event";
export type { CommandEvent } from "./command-event";
export type { SentTransactionEvent, TransactionEvent } from "./transaction-event";
export { ServiceSchema } from "./service-schema";
export type { MessageFormat, ServiceMethod } from "./service-schema";
export { KV_SCHEMA, KvMessages } from "./kv-messages";
export type { MessageFormat as FieldTable } from "./message-format";
