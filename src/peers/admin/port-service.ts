// The form in which grpc-js takes services and their methods.
import type { MethodDefinition, ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import type { ServiceMethod } from "../../proto/index";

/** A service for the gRPC port, next to the streams between nodes. */
export interface PortService {
  readonly definition: ServiceDefinition;
  readonly implementation: UntypedServiceImplementation;
}

export function definitionOf(method: ServiceMethod): MethodDefinition<object, object> {
  const { path, requestStreams, responseStreams, request, response } = method;
  return {
    path,
    requestStream: requestStreams,
    responseStream: responseStreams,
    requestSerialize: request.encode,
    requestDeserialize: (bytes) => request.decode(bytes) as object,
    responseSerialize: response.encode,
    responseDeserialize: (bytes) => response.decode(bytes) as object,
  };
}
