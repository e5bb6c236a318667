// Methods whose messages are decoded by their schema. That is slower than a table of fields, and right for calls that are rare.
import type { DeniedCall, User } from "../../../access/index";
import type { Answer } from "../../../peers/index";
import type { ServiceMethod } from "../../../proto/index";
import { decodingMethod } from "./method";
import type { Call, Method } from "./method";

/** Room for a key of any length. */
const MAX_REQUEST_BYTES = 256 * 1024;

/** `serve` gets each request. It answers by `call`, with messages that `method.response` has encoded. */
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
