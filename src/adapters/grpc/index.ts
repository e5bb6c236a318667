// The door of adapters/grpc/: the gRPC services that clients call.
export { adminServices } from "./admin-services";
export type { AdministeredNode } from "./admin-services";
export type { Distribution } from "./distribution/distribution-calls";
export { kvServer } from "./kv-server";
export type { KvServerOptions } from "./kv-server";
