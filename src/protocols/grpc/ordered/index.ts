// The door of protocols/grpc/ordered/: ordered, versioned keys. Nothing here loads gRPC.
export type { Done, RefusalReason } from "./call";
export { MAX_VALUE_BYTES } from "./limits";
export type { Entry } from "./operations/scan-page";
export type { Mutation } from "./operations/single-keys";
export type { GetRequest, OrderedKeys } from "./ordered-keys";
export { OrderedStore } from "./ordered-store";
export type { KeyError } from "./refusals";
export type { ScanRequest } from "./scan";
