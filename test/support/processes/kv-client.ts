// A client of `--kv-port`, as an application would build it: @grpc/grpc-js, and messages from the schemas. It shares no code with the
// server's messages. Bytes are strings with one character for each byte, and 64-bit integers are `bigint`.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Client, Metadata, credentials, status as Status } from "@grpc/grpc-js";
import type { ChannelCredentials, ServiceError } from "@grpc/grpc-js";
import { Root, parse } from "protobufjs";
import { REPOSITORY } from "./basalt-process";

const root = new Root();
for (const file of ["kv.proto", "distribution.proto"])
  parse(readFileSync(join(REPOSITORY, "src/proto", file), "utf8"), root);
root.resolveAll();

export interface KvAnswer {
  /** The name of the gRPC status. All other fields belong to OK, except `details`. */
  readonly status: string;
  readonly details?: string;
  readonly value?: string;
  readonly exists?: boolean;
  readonly success?: boolean;
  readonly commitIndex?: bigint;
  readonly ts?: bigint;
  readonly timestamp?: bigint;
  readonly catalogVersion?: bigint;
  readonly routes?: readonly { readonly routeId: bigint }[];
  readonly kv?: readonly { readonly key: string; readonly value: string }[];
  readonly errors?: readonly { readonly message: string; readonly retryable: boolean }[];
}

export interface KvClientOptions {
  /** "user:password". */
  readonly login?: string;
  readonly tls?: ChannelCredentials;
  /** Default: 127.0.0.1. */
  readonly host?: string;
  readonly timeoutMs?: number;
  readonly traceparent?: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

export class KvClient {
  private readonly client: Client;
  private readonly metadata = new Metadata();

  constructor(
    port: number,
    private readonly options: KvClientOptions = {},
  ) {
    const { login, tls, host } = options;
    this.client = new Client(`${host ?? "127.0.0.1"}:${port}`, tls ?? credentials.createInsecure(), {
      "grpc.max_receive_message_length": -1,
      "grpc.use_local_subchannel_pool": 1,
      "grpc.enable_http_proxy": 0,
      ...(host !== undefined && { "grpc.default_authority": "localhost" }),
      ...(tls && { "grpc.ssl_target_name_override": "localhost" }),
    });
    if (options.traceparent !== undefined) this.metadata.set("traceparent", options.traceparent);
    for (const [name, value] of Object.entries(options.metadata ?? {})) this.metadata.set(name, value);
    if (login !== undefined)
      this.metadata.set("authorization", `Basic ${Buffer.from(login).toString("base64")}`);
  }

  /** `name` is "RawKV/RawPut", for example. Never rejects. */
  call(name: string, request: object = {}, timeoutMs = this.options.timeoutMs ?? 20_000): Promise<KvAnswer> {
    const { encode, decode } = formatsOf(name);
    const options = { deadline: Date.now() + timeoutMs };
    return new Promise((resolve) => {
      this.client.makeUnaryRequest(
        `/${name}`,
        encode,
        decode,
        request,
        this.metadata,
        options,
        (error, answer) =>
          resolve(
            error === null
              ? { status: "OK", ...answer }
              : { status: Status[error.code], details: error.details },
          ),
      );
    });
  }

  /** Sends a request that is encoded already. Returns the status and its details. */
  statusOfBytes(name: string, request: Buffer): Promise<string> {
    const same = (bytes: Buffer): Buffer => bytes;
    return new Promise((resolve) => {
      this.client.makeUnaryRequest(`/${name}`, same, same, request, this.metadata, (error) =>
        resolve(error === null ? "OK" : `${Status[error.code]} ${error.details}`),
      );
    });
  }

  watch(request: object, received: (event: object) => void): { cancel(): void } {
    const name = "Distribution/WatchCatalog";
    const { encode, decode } = formatsOf(name);
    const stream = this.client.makeServerStreamRequest(`/${name}`, encode, decode, request, this.metadata);
    return stream
      .on("data", received)
      .on("error", ({ code }: ServiceError) => received({ status: Status[code] }));
  }

  put(key: string, value: string): Promise<KvAnswer> {
    return this.call("RawKV/RawPut", { key, value });
  }

  get(key: string, ts = 0n): Promise<KvAnswer> {
    return this.call("RawKV/RawGet", { key, ts });
  }

  async timestamp(): Promise<bigint> {
    const answer = await this.call("Distribution/GetTimestamp");
    if (answer.timestamp === undefined) throw new Error(`GetTimestamp: ${answer.status} ${answer.details}`);
    return answer.timestamp;
  }

  close(): void {
    this.client.close();
  }
}

function formatsOf(name: string): { encode: (message: object) => Buffer; decode: (bytes: Buffer) => object } {
  const [service = "", methodName = ""] = name.split("/");
  const { resolvedRequestType: input, resolvedResponseType: output } =
    root.lookupService(service).methods[methodName]!;
  const encode = (message: object): Buffer =>
    Buffer.from(input!.encode(input!.fromObject(toWire(message) as object)).finish());
  const decode = (bytes: Buffer): object =>
    fromWire(output!.toObject(output!.decode(bytes), { longs: BigInt, defaults: true })) as object;
  return { encode, decode };
}

function toWire(value: unknown): unknown {
  if (typeof value === "string") return Buffer.from(value, "latin1");
  return typeof value === "bigint" ? value.toString() : within(value, toWire);
}

function fromWire(value: unknown): unknown {
  return ArrayBuffer.isView(value)
    ? Buffer.from(value as Uint8Array).toString("latin1")
    : within(value, fromWire);
}

function within(value: unknown, convert: (inner: unknown) => unknown): unknown {
  if (Array.isArray(value)) return Array.from(value, convert);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, convert(inner)]));
}
