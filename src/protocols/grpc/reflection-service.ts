// Server reflection: tells tools such as grpcurl which services this port has and how to call them. On the port between nodes it needs no secret,
// because it reveals only the published schemas.
//
// The npm package @grpc/reflection was not usable: it reports a service without a package as ".RaftAdmin".
import { status as Status } from "@grpc/grpc-js";
import type { ServerDuplexStream } from "@grpc/grpc-js";
import type { PortService } from "../../cluster/peers/index";
import { ServiceSchema } from "../../cluster/messages/index";
import type { ServiceMethod } from "../../cluster/messages/index";
import { portServiceOf, schemaText } from "../../cluster/peers/index";

const SCHEMA = "reflection.proto";
const PACKAGE = "grpc.reflection.v1";

/** At most one of the optional fields is present. With none of them, the request asks for extensions. */
export interface ReflectionRequest {
  readonly host: string;
  readonly fileByFilename?: string;
  readonly fileContainingSymbol?: string;
  readonly listServices?: string;
}

export interface Reflection {
  /** The one method of the service, in both versions that tools use. */
  readonly methods: readonly ServiceMethod[];
  readonly answer: (request: ReflectionRequest) => object;
}

/** It describes `schemas` and itself. */
export function reflectionOf(schemas: readonly ServiceSchema[]): Reflection {
  const text = schemaText(SCHEMA);
  const own = ["v1", "v1alpha"].map(
    (version) =>
      new ServiceSchema(
        `grpc/reflection/${version}/${SCHEMA}`,
        text.replace(`package ${PACKAGE};`, `package grpc.reflection.${version};`),
      ),
  );
  const described = [...schemas, ...own];
  return {
    methods: own.flatMap((schema) => schema.methods),
    answer: (request) => ({
      validHost: request.host,
      originalRequest: request,
      ...contentFor(request, described),
    }),
  };
}

/** For the port between nodes. */
export function reflectionServices(schemas: readonly ServiceSchema[]): readonly PortService[] {
  const { methods, answer } = reflectionOf(schemas);
  const serve = (stream: ServerDuplexStream<ReflectionRequest, object>): void => {
    // An answer is far longer than its request, so a caller that does not read has to wait.
    stream.on("data", (request: ReflectionRequest) => {
      if (!stream.write(answer(request))) stream.pause();
    });
    stream.on("drain", () => stream.resume());
    stream.on("end", () => stream.end());
  };
  return methods.map((method) => portServiceOf(method, serve));
}

function contentFor(request: ReflectionRequest, schemas: readonly ServiceSchema[]): object {
  const { fileByFilename, fileContainingSymbol: symbol, listServices } = request;
  if (listServices !== undefined) {
    const names = schemas.flatMap(({ serviceNames }) => serviceNames);
    return { listServicesResponse: { service: names.map((name) => ({ name })) } };
  }
  const found =
    symbol === undefined
      ? schemas.find(({ fileName }) => fileName === fileByFilename)
      : schemas.find((schema) => schema.defines(symbol));
  if (found !== undefined) return { fileDescriptorResponse: { fileDescriptorProto: [found.describe()] } };
  // No schema has extensions.
  const errorMessage = `This server does not know ${symbol ?? fileByFilename ?? "any extensions"}.`;
  return { errorResponse: { errorCode: Status.NOT_FOUND, errorMessage } };
}
