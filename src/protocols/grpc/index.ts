// The door of protocols/grpc/: the gRPC services that clients call.
export { adminServices, refusingServices } from "./admin-services";
export { kvServer } from "./kv-server";
export { CALL_LIMITS } from "./server/grpc-server";
export { AdminServer } from "./admin-server";
