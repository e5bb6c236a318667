// Calls of one API, with the caller's token.
import type { Endpoints } from "./endpoints";
import { BasaltError } from "./errors";
import type { Exchange } from "./exchange";
import type { Tokens } from "./tokens";
import { checkedMs } from "./waiting";

export interface CallOptions {
  /** Ends the wait. A request that has already been sent may still run. */
  readonly signal?: AbortSignal | undefined;
  /** For each try. Default: that of the client. */
  readonly timeoutMs?: number | undefined;
}

export interface ApiCall {
  readonly method: Exchange["method"];
  readonly path: string;
  readonly body?: object | undefined;
  /** Default: only a GET is. */
  readonly isIdempotent?: boolean | undefined;
  /** The call needs no token. */
  readonly isPublic?: boolean;
}

/** Each byte of a chunk is an argument of one call. */
const CHUNK_BYTES = 8192;

export class Api {
  constructor(
    private readonly endpoints: Endpoints,
    /** A string is a fixed value of the header `authorization`. */
    private readonly credentials: Tokens | string | undefined,
    readonly timeoutMs: number,
  ) {}

  async call<Reply>(call: ApiCall, { signal, timeoutMs = this.timeoutMs }: CallOptions = {}): Promise<Reply> {
    const { method, path, isIdempotent = method === "GET" } = call;
    signal?.throwIfAborted();
    const body = call.body && JSON.stringify(call.body, jsonValueOf);
    const request = { method, path, body, signal, timeoutMs: checkedMs("timeoutMs", timeoutMs, 1) };
    const send = (authorization: string | undefined): Promise<Reply> =>
      this.endpoints.send({ ...request, authorization }, isIdempotent) as Promise<Reply>;

    const credentials = call.isPublic === true ? undefined : this.credentials;
    if (typeof credentials !== "object") return send(credentials);
    const authorization = await credentials.get(signal);
    try {
      return await send(authorization);
    } catch (error) {
      if (!(error instanceof BasaltError) || error.status !== 401) throw error;
      // Tokens also end early, when the keys that sign them are replaced.
      credentials.forget(authorization);
      return send(await credentials.get(signal));
    }
  }
}

export const MANAGER_API = "/api/v1";

/** Turns the manager's routes into functions. */
export class Calls {
  /** A closure, so that printing a client shows no credentials. */
  protected readonly request: Api["call"];

  constructor(api: Api) {
    this.request = api.call.bind(api);
  }

  /** The function takes a string for each `{name}` in the path, then the input if the route has one, and then the options. */
  protected call<Arguments extends unknown[], Reply>(
    request: `${ApiCall["method"]} ${string}`,
    has?: "input",
  ) {
    const [method, pattern] = request.split(" ") as [ApiCall["method"], string];
    return (...given: [...Arguments, options?: CallOptions]): Promise<Reply> => {
      const path = pattern.replace(/\{\w+\}/g, () => segment(given.shift() as string));
      const input = has && ((given.shift() as object | undefined) ?? {});
      return this.send(method, path, input, given[0] as CallOptions | undefined);
    };
  }

  /** `input` is the query of a GET, and otherwise the body. */
  protected send<Reply>(
    method: ApiCall["method"],
    path: string,
    input?: object,
    options?: CallOptions,
  ): Promise<Reply> {
    const [query, body] = method === "GET" ? [queryString(input ?? {})] : ["", input];
    return this.request({ method, path: MANAGER_API + path + query, body }, options);
  }
}

/** Encodes bytes, and refuses values that JSON would silently turn into null. */
function jsonValueOf(this: unknown, name: string, value: unknown): unknown {
  // `value` has already been through a Buffer's toJSON.
  const original = (this as Record<string, unknown>)[name];
  if (ArrayBuffer.isView(original)) return { base64: base64Of(original) };
  if ((typeof value === "number" && !Number.isFinite(value)) || (value === undefined && Array.isArray(this)))
    throw new TypeError(`${String(value)} cannot be sent as JSON.`);
  return value;
}

export function base64Of({ buffer, byteOffset, byteLength }: ArrayBufferView): string {
  const bytes = new Uint8Array(buffer, byteOffset, byteLength);
  let text = "";
  for (let at = 0; at < byteLength; at += CHUNK_BYTES)
    text += String.fromCharCode(...bytes.subarray(at, at + CHUNK_BYTES));
  return btoa(text);
}

/** `?a=1&b=2`, without the absent values. */
export function queryString(values: object): string {
  const present = Object.entries(values).filter(([, value]) => value !== undefined);
  const pairs = present.map(([name, value]: [string, unknown]) => {
    const text = value instanceof Date ? value.toISOString() : String(value);
    return `${name}=${encodeURIComponent(text)}`;
  });
  return pairs.length === 0 ? "" : `?${pairs.join("&")}`;
}

/** A name as one part of a path. URLs treat dots as steps between folders, even if they are encoded. */
export function segment(name: string): string {
  if (/^\.{0,2}$/.test(name)) throw new TypeError(`${JSON.stringify(name)} cannot be part of a URL.`);
  return encodeURIComponent(name);
}
