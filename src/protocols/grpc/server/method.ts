// The methods that a service gives to the server, and the context of each call.
import type { status } from "@grpc/grpc-js";
import type { AuditEvent, DeniedCall, User } from "../../../database/access/index";
import type { Answer } from "../../../cluster/peers/index";
import type { ServiceMethod } from "../../../cluster/messages/index";

export type StatusName = keyof typeof status;

export interface Method {
  /** For example `/RawKV/RawPut`. */
  readonly path: string;
  readonly maxRequestBytes: number;
  /** The client may send many requests. The call ends with the client's side. */
  readonly requestStreams: boolean;
  /** The call may never end by itself. */
  readonly responseStreams: boolean;
  /** Called for each request. A single one is complete: the client has sent nothing after it. */
  serve(call: Call, request: Buffer): void;
}

/** After the end of a call, its methods do nothing. */
export interface Call {
  readonly user: User;
  /** Monotonic. The work must end by then. The client's own deadline may end the call earlier. */
  readonly deadlineMs: number;
  /** A field of the metadata; "" if it is missing. */
  header(name: string): string;
  /** Sends the only answer, and ends the call. A long answer is refused while memory is short, so it must not report a change. */
  reply(message: Uint8Array): void;
  /** Sends one of many answers. After false, wait for `whenDrained`. */
  send(message: Uint8Array): boolean;
  whenDrained(resume: () => void): void;
  fail(status: StatusName, message: string): void;
  /** Fails the call and returns true if there is a denial. */
  isDenied(denial: DeniedCall | undefined): boolean;
  /** Records a change of the control plane by this call. */
  audit(event: Omit<AuditEvent, "user" | "via" | "ip"> & Partial<Pick<AuditEvent, "via">>): Promise<void>;
  /** Counts memory until the call ends. Returns false if the server has none left. */
  mayKeep(bytes: number): boolean;
  /** `work` is cancelled when the call ends, also by the client or by its deadline. */
  owns(work: { cancel(): void }): void;
}

/** Fails the call if its request is malformed. */
export function decodingMethod<Request>(
  { path, maxRequestBytes, requestStreams, responseStreams }: Omit<Method, "serve">,
  format: { decode(bytes: Buffer): Request },
  serveRequest: (call: Call, request: Request) => void,
): Method {
  const serve = (call: Call, bytes: Buffer): void => {
    let request: Request;
    try {
      request = format.decode(bytes);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      return call.fail("INVALID_ARGUMENT", `The request cannot be decoded: ${error.message}.`);
    }
    serveRequest(call, request);
  };
  return { path, maxRequestBytes, requestStreams, responseStreams, serve };
}

/** Room for a key of any length. */
const MAX_REQUEST_BYTES = 256 * 1024;

/**
 * Its messages are decoded by their schema. That is slower than a table of fields, and right for calls that are rare.
 * `serve` gets each request. It answers by `call`, with messages that `method.response` has encoded.
 */
export function schemaMethod<Request>(
  method: ServiceMethod,
  serve: (call: Call, request: Request) => void,
): Method {
  // The schema decodes the request, so it has the method's type.
  const format = method.request as { decode(bytes: Buffer): Request };
  return decodingMethod({ ...method, maxRequestBytes: MAX_REQUEST_BYTES }, format, serve);
}

/** A method with one answer. Any user may call it, unless `denialOf` objects. A method that changes the control plane names its audit entry. */
export function unaryMethod<Request>(
  method: ServiceMethod,
  handle: (request: Request) => Answer<object> | Promise<Answer<object>>,
  denialOf: (user: User) => DeniedCall | undefined = () => undefined,
  audited?: (request: Request) => readonly [action: string, id: string],
): Method {
  return schemaMethod<Request>(method, (call, request) => {
    const [action, resourceId = ""] = audited?.(request) ?? [];
    const audit = (error: string | undefined): Promise<void> | undefined =>
      action === undefined ? undefined : call.audit({ action, resourceId, error });
    if (call.isDenied(denialOf(call.user))) return void audit("The user lacks the right.");
    void Promise.resolve(handle(request)).then(async (answer) => {
      if (audited !== undefined) await audit("value" in answer ? undefined : answer.refusal.reason);
      if ("value" in answer) call.reply(method.response.encode(answer.value));
      else call.fail(answer.refusal.status, answer.refusal.reason);
    });
  });
}
