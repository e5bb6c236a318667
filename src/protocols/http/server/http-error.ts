// The errors of both HTTP APIs. Each is sent as `{ error: { code, message } }`.
import { BasaltError } from "../../../base/primitives/index";

/** 503 promises that the request has not run. 504 says that it may have. */
export class HttpError extends BasaltError {
  constructor(
    readonly status: number,
    code: string,
    message: string,
    readonly headers: Readonly<Record<string, string>> = {},
  ) {
    super(code, message, { retryable: status === 429 || status === 503 });
  }
}

export const badRequest = (message: string): HttpError => new HttpError(400, "BAD_REQUEST", message);
export const forbidden = (message: string): HttpError => new HttpError(403, "FORBIDDEN", message);
export const notFound = (message: string): HttpError => new HttpError(404, "NOT_FOUND", message);
export const conflict = (message: string): HttpError => new HttpError(409, "CONFLICT", message);
export const tooLarge = (message: string): HttpError => new HttpError(413, "TOO_LARGE", message);
export const unavailable = (message: string): HttpError => new HttpError(503, "UNAVAILABLE", message);
export const outcomeUnknown = (message: string): HttpError => new HttpError(504, "OUTCOME_UNKNOWN", message);

/** The scheme is Bearer even where Basic would do. For Basic, a browser would show its own dialog, and then send the password unasked. */
export const unauthenticated = (message: string): HttpError =>
  new HttpError(401, "UNAUTHENTICATED", message, { "www-authenticate": "Bearer" });

export const tooManyRequests = (message: string, retryAfterMs: number): HttpError =>
  new HttpError(429, "TOO_MANY_REQUESTS", message, { "retry-after": String(Math.ceil(retryAfterMs / 1000)) });
