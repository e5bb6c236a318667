// One request to one address. Every failure becomes a BasaltError that says whether the request may have run.
import { BasaltError, messageOf } from "./errors";

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

export interface Exchange {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  /** JSON. */
  readonly body: string | undefined;
  readonly authorization: string | undefined;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/** Resolves with the parsed reply, or with undefined for a 204. An abort rejects with the signal's reason. */
export async function exchange(fetch: Fetch, address: string, request: Exchange): Promise<unknown> {
  const { method, path, body = null, authorization, timeoutMs, signal } = request;
  signal?.throwIfAborted();
  const headers = {
    ...(body !== null && { "content-type": "application/json" }),
    ...(authorization !== undefined && { authorization }),
  };
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  const timer = setTimeout(abort, timeoutMs);
  signal?.addEventListener("abort", abort);
  let response: Response, text: string;
  try {
    // A redirect would send the request a second time, and to an address that the caller has not chosen.
    response = await fetch(address + path, {
      method,
      headers,
      body,
      redirect: "manual",
      signal: controller.signal,
    });
    text = await response.text();
  } catch (error) {
    signal?.throwIfAborted();
    if (!controller.signal.aborted) throw connectionError(address, error);
    throw new BasaltError("TIMEOUT", `${address} has not answered within ${timeoutMs} ms.`, {
      outcome: "unknown",
    });
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
  return replyOf(address, response, text);
}

function replyOf(address: string, { ok, status, headers }: Response, text: string): unknown {
  if (status === 204) return undefined;
  const reply = parsed(text);
  if (ok && reply !== undefined) return reply;
  const { code, message } = (reply as { error?: { code?: unknown; message?: unknown } } | null)?.error ?? {};
  // Only Basalt's own 503 is a promise. A proxy also sends one after it has passed the request on.
  if (typeof code !== "string" || typeof message !== "string") {
    const sentence = `${address} has answered with status ${status}, but not as Basalt does.`;
    throw new BasaltError("BAD_REPLY", sentence, { outcome: "unknown", status });
  }
  throw new BasaltError(code, message, {
    outcome: status < 500 || status === 503 ? "notRun" : "unknown",
    status,
    retryAfterMs: Number(headers.get("retry-after")) * 1000 || undefined,
  });
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function connectionError(address: string, error: unknown): BasaltError {
  const cause = (error as Error | undefined)?.cause ?? error;
  const [code, outcome, what] = attemptsOf(cause).every(precedesSending)
    ? (["UNREACHABLE", "notRun", "cannot be reached"] as const)
    : (["CONNECTION_LOST", "unknown", "has not answered"] as const);
  const why = messageOf(attemptsOf(cause)[0]);
  return new BasaltError(code, `${address} ${what}: ${why}`, { outcome, cause });
}

/** Browsers do not tell why a request has failed, so there this is never true. */
function precedesSending(cause: unknown): boolean {
  const { code = "", syscall } = (cause ?? {}) as { code?: string; syscall?: string };
  if (syscall === "connect" || syscall === "getaddrinfo") return true;
  return /^UND_ERR_CONNECT_TIMEOUT$|CERT|^UNABLE_TO_VERIFY/.test(code);
}

/** A name with several IP addresses fails with one error for each. */
function attemptsOf(cause: unknown): readonly unknown[] {
  const { errors } = (cause ?? {}) as { errors?: unknown };
  return Array.isArray(errors) && errors.length > 0 ? errors : [cause];
}

/** Node's `fetch` sends its requests through a dispatcher of undici. A program can replace the global one, for example to use a proxy. */
interface Dispatcher {
  readonly isMockActive?: boolean;
  dispatch(request: object, handler: object): boolean;
}

/** Version 2 takes the handlers of undici 8. */
function globalDispatcher(version: 1 | 2): Dispatcher | undefined {
  return (globalThis as Record<symbol, Dispatcher | undefined>)[
    Symbol.for(`undici.globalDispatcher.${version}`)
  ];
}

const WITHOUT_LIMITS: Dispatcher = {
  get isMockActive() {
    return globalDispatcher(1)?.isMockActive === true;
  },
  dispatch(request, handler) {
    const dispatcher =
      ("onRequestStart" in handler ? globalDispatcher(2) : undefined) ?? globalDispatcher(1)!;
    return dispatcher.dispatch({ ...request, headersTimeout: 0, bodyTimeout: 0 }, handler);
  },
};

/**
 * The global `fetch`, without Node's own time limits. Node gives up after 300 seconds without a reply, but a command may block for an hour.
 * Each request has the client's own limit.
 */
export const defaultFetch: Fetch = (url, init) => {
  // The first use of `Headers` loads undici. Browsers have no dispatcher.
  void new Headers();
  const extension: object = globalDispatcher(1) === undefined ? {} : { dispatcher: WITHOUT_LIMITS };
  return globalThis.fetch(url, { ...init, ...extension });
};
