// The door of dispatch/: the way of a request to its leader, and of its outcome back.
export type {
  ClientName,
  ForwardOutcome,
  ForwardedRequest,
  ForwardingTransport,
  WatchedState,
} from "./forwarding";
export type { NotRunReason, Outcome } from "./outcome";
export type { Codec, Operation, OperationRunner, Rows, RunOptions, Target } from "./operations/operation";
export { Operations } from "./operations/operations";
