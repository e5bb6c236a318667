// The door of dispatch/: the way of a request to its leader, and of its outcome back.
export type {
  ClientName,
  ForwardAnswer,
  ForwardedRequest,
  ForwardingTransport,
  Ticket,
  WatchedState,
} from "./forwarding";
export type { NotRunReason, Outcome } from "./outcome";
export type { Codec, Operation, OperationRunner, Rows, Target } from "./operations/operation";
export { Operations } from "./operations/operations";
export { Forwarder } from "./forwarder";
export type { ForwardOutcome } from "./forwarder";
export { LONGEST_PAUSE_MS, LeaderChanges, REFUSAL_PAUSE_MS } from "./leader-changes";
export { LeaderWaits } from "./leader-waits";
export type { Wait } from "./leader-waits";
export { NodeReceipts } from "./receipts/node-receipts";
export { hasReceipts } from "./receipts/receipt-rows";
export type { Receipt } from "./receipts/receipt-rows";
export { MAX_RECEIPT_BYTES } from "./receipts/receipts";
export type { Receipts } from "./receipts/receipts";
export type { Sender } from "./receipts/sender";
export { Receiver } from "./receiver";
export { isEarly, plainRequest } from "./forwarding";
export type { RequestServer } from "./receiver";
export { Retries } from "./retries";
export { jsonCodec } from "./operations/json-codec";
export { outcomeOf } from "./operations/outcome-of";
export type { StreamPart } from "./calls/streams";
export { OpenStreams, PeerStream, streamService } from "./calls/streams";
export { reachedBy } from "./calls/service";
export type { CallHandler, FramedService, PeerService, Reached } from "./calls/service";
export { PeerCalls } from "./calls/peer-calls";
export type { CallLimits } from "./calls/peer-calls";
export type { Notices, PeerLinks } from "./calls/peer-links";
export { transactionCalls } from "./calls/transaction-calls";
