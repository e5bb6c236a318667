// Reads a schema from src/proto/. The compiler does not copy schemas to build/, so they are read from the sources.
import type { MethodDefinition, ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ServiceSchema } from "../../messages/index";
import type { ServiceMethod } from "../../messages/index";

const SCHEMAS = join(__dirname, "../../../../../src/proto");

/** The schemas of the services for administrators: two published files, and the given texts. No two of their methods have the same name. */
export function adminSchemas(texts: ReadonlyMap<string, string>): readonly ServiceSchema[] {
  const given = [...texts].map(([fileName, text]) => new ServiceSchema(fileName, text));
  return [readSchema("raft-admin.proto"), ...given, readSchema("distribution.proto")];
}

export function readSchema(fileName: string): ServiceSchema {
  return new ServiceSchema(fileName, schemaText(fileName));
}

export function schemaText(fileName: string): string {
  return readFileSync(join(SCHEMAS, fileName), "utf8");
}

/** A service for the gRPC port, next to the streams between nodes. */
export interface PortService {
  readonly definition: ServiceDefinition;
  readonly implementation: UntypedServiceImplementation;
}

export function portServiceOf(
  method: ServiceMethod,
  serve: UntypedServiceImplementation[string],
): PortService {
  return { definition: { [method.name]: definitionOf(method) }, implementation: { [method.name]: serve } };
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
