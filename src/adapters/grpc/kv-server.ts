// The services of `--kv-port`, put together.
import { DISTRIBUTION_SCHEMA } from "../../cluster/index";
import type { Distribution } from "../../cluster/index";
import { readSchema } from "../../peers/index";
import { KV_SCHEMA } from "../../proto/index";
import type { ServiceSchema } from "../../proto/index";
import { distributionMethods } from "./distribution/distribution-methods";
import { kvMethods } from "./kv-methods";
import type { OrderedKeys } from "./ordered/index";
import { reflectionOf } from "./reflection-service";
import type { ReflectionRequest } from "./reflection-service";
import { GrpcServer } from "./server/grpc-server";
import type { GrpcServerOptions } from "./server/grpc-server";
import type { Method } from "./server/method";
import { schemaMethod } from "./server/schema-methods";

export interface KvServerOptions extends GrpcServerOptions {
  readonly keys: OrderedKeys;
  readonly distribution: Distribution;
}

export function kvServer(options: KvServerOptions): GrpcServer {
  const distribution = readSchema(DISTRIBUTION_SCHEMA);
  const methods = [
    ...kvMethods(options.keys),
    ...distributionMethods(distribution, options.distribution),
    ...reflectionMethods([readSchema(KV_SCHEMA), distribution]),
  ];
  return new GrpcServer(methods, options);
}

function reflectionMethods(schemas: readonly ServiceSchema[]): readonly Method[] {
  const { methods, answer } = reflectionOf(schemas);
  return methods.map((method) =>
    schemaMethod<ReflectionRequest>(
      method,
      (call, request) => void call.send(method.response.encode(answer(request))),
    ),
  );
}
