// Serves the methods of a schema that take one request. Outcomes are values, and each refusal has a gRPC status.
import { status as Status } from "@grpc/grpc-js";
import type {
  MethodDefinition,
  ServerUnaryCall,
  ServerWritableStream,
  ServiceDefinition,
  UntypedServiceImplementation,
  sendUnaryData,
} from "@grpc/grpc-js";
import { AssertionFailure, assert, errorText } from "../../base/index";
import type { ServiceMethod, ServiceSchema } from "../../proto/index";
import { SECRET_HEADER, isAuthorized } from "./cluster-secret";
import type { Answer, Refusal } from "./raft-administration";
import type { Methods } from "./raft-admin-messages";

/** A service for the gRPC port, next to the streams between nodes. */
export interface PortService {
  readonly definition: ServiceDefinition;
  readonly implementation: UntypedServiceImplementation;
}

export type Handlers<M extends Methods> = {
  readonly [Name in keyof M]: (
    request: M[Name]["request"],
  ) => Answer<M[Name]["response"]> | Promise<Answer<M[Name]["response"]>>;
};

type AnyHandler = (request: object) => Answer<object> | Promise<Answer<object>>;

/** The methods with one answer. Callers need the cluster secret, unless it is empty. */
export function unaryService<M extends Methods>(
  schema: ServiceSchema,
  name: string,
  handlers: Handlers<M>,
  secret: string,
): PortService {
  const definition: Record<string, MethodDefinition<object, object>> = {};
  const implementation: UntypedServiceImplementation = {};
  for (const method of schema.methodsOf(name)) {
    if (method.responseStreams) continue;
    definition[method.name] = definitionOf(method);
    // The schema has decoded the request, so it has the type that `Methods` gives it.
    const handle = handlers[method.name] as AnyHandler;
    implementation[method.name] = (
      call: ServerUnaryCall<object, object>,
      done: sendUnaryData<object>,
    ): void => {
      if (isAuthorized(call.metadata, secret)) void answer(handle, call.request, done);
      else done({ code: Status.UNAUTHENTICATED, details: SECRET_NEEDED });
    };
  }
  return { definition, implementation };
}

/**
 * One method that answers with a stream. `handle` sends messages until the client ends the call, or returns why it refuses. Callers need the
 * cluster secret, unless it is empty.
 */
export function streamService<Request extends object, Response extends object>(
  schema: ServiceSchema,
  serviceName: string,
  methodName: string,
  handle: (request: Request, stream: ServerWritableStream<Request, Response>) => Refusal | undefined,
  secret: string,
): PortService {
  const method = schema.methodsOf(serviceName).find(({ name }) => name === methodName);
  assert(method !== undefined, "the service has the method");
  const refuse = (stream: ServerWritableStream<Request, Response>, code: Status, details: string): void => {
    stream.emit("error", { code, details });
  };
  return {
    definition: { [methodName]: definitionOf(method) },
    implementation: {
      [methodName]: (stream: ServerWritableStream<Request, Response>): void => {
        if (!isAuthorized(stream.metadata, secret)) {
          return refuse(stream, Status.UNAUTHENTICATED, SECRET_NEEDED);
        }
        const refusal = handle(stream.request, stream);
        if (refusal !== undefined) refuse(stream, Status[refusal.status], refusal.reason);
      },
    },
  };
}

const SECRET_NEEDED = `The cluster secret is missing or wrong. Send it as the metadata ${SECRET_HEADER}.`;

async function answer(handle: AnyHandler, request: object, done: sendUnaryData<object>): Promise<void> {
  try {
    const outcome = await handle(request);
    if ("value" in outcome) done(null, outcome.value);
    else done({ code: Status[outcome.refusal.status], details: outcome.refusal.reason });
  } catch (error) {
    // It stops the process.
    if (error instanceof AssertionFailure) throw error;
    done({ code: Status.INTERNAL, details: `Unexpected error: ${errorText(error)}` });
  }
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
