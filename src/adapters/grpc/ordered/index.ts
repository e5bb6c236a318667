// The door of adapters/grpc/ordered/: ordered, versioned keys. Nothing here loads gRPC.
export type { Cancellable, Done, Refusal, RefusalReason, Result } from "./call";
export { MAX_KEY_BYTES, MAX_SCAN_KEYS, MAX_TRANSACTION_KEYS, MAX_VALUE_BYTES } from "./limits";
export type { Entry } from "./operations/scan-page";
export type { Mutation } from "./operations/single-keys";
export type { OrderedKeys } from "./ordered-keys";
export { OrderedStore } from "./ordered-store";
export type { OrderedStoreOptions } from "./ordered-store";
export type { KeyRange, OrderedRoutes } from "./ranges";
export type { KeyError } from "./refusals";
export { checkOrderedRow } from "./row-formats";
export type { ScanRequest } from "./scan";
