// Server reflection: tells tools such as grpcurl which services this port has and how to call them. It needs no secret,
// because it reveals only the published schemas.
//
// The npm package @grpc/reflection was not usable: it reports a service without a package as ".RaftAdmin".
import { status as Status } from "@grpc/grpc-js";
import type { ServerDuplexStream } from "@grpc/grpc-js";
import { ServiceSchema } from "../../proto/index";
import { definitionOf, schemaText } from "../../peers/index";
import type { PortService } from "../../peers/index";

const SCHEMA = "reflection.proto";
const PACKAGE = "grpc.reflection.v1";

/** Exactly one of the optional fields is present. */
interface ReflectionRequest {
  readonly host: string;
  readonly fileByFilename?: string;
  readonly fileContainingSymbol?: string;
  readonly fileContainingExtension?: object;
  readonly allExtensionNumbersOfType?: string;
  readonly listServices?: string;
}

/** The reflection service in both versions that tools use. It describes `schemas` and itself. */
export function reflectionServices(schemas: readonly ServiceSchema[]): readonly PortService[] {
  const text = schemaText(SCHEMA);
  const own = ["v1", "v1alpha"].map(
    (version) =>
      new ServiceSchema(
        `grpc/reflection/${version}/${SCHEMA}`,
        text.replace(`package ${PACKAGE};`, `package grpc.reflection.${version};`),
      ),
  );
  const described = [...schemas, ...own];
  return own.map((schema) => serviceOf(schema, (request) => answerTo(request, described)));
}

function serviceOf(schema: ServiceSchema, answer: (request: ReflectionRequest) => object): PortService {
  const [name = ""] = schema.serviceNames;
  const [method] = schema.methodsOf(name);
  if (method === undefined) return { definition: {}, implementation: {} };
  return {
    definition: { [method.name]: definitionOf(method) },
    implementation: {
      [method.name]: (stream: ServerDuplexStream<ReflectionRequest, object>) => {
        // An answer is far longer than its request, so a caller that does not read has to wait.
        stream.on("data", (request: ReflectionRequest) => {
          if (!stream.write(answer(request))) stream.pause();
        });
        stream.on("drain", () => stream.resume());
        stream.on("end", () => stream.end());
      },
    },
  };
}

function answerTo(request: ReflectionRequest, schemas: readonly ServiceSchema[]): object {
  return { validHost: request.host, originalRequest: request, ...contentFor(request, schemas) };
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
