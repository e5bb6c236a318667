// A route of an entry in the table. Its request and reply follow from the entry's messages, unless it declares forms for them.
//
//   request ──`input`──▶ input ──the operation──▶ output ──`reply`──▶ JSON
import type { AnyForm, Fields, Form, Forms, ValuesIn } from "./forms";
import type { Manager } from "./manager";

/** It must hold no secret. */
export interface AuditNote {
  resourceId: string;
  detail: string;
}

interface View<Output, Request> extends AnyForm {
  readonly show: (manager: Manager, output: Output, request: Request) => unknown;
}

/** A reply that needs more than the output, such as the shard that was changed. */
export function view<T, Output = unknown, Request = unknown>(
  form: Form<T>,
  show: (manager: Manager, output: Output, request: Request) => NoInfer<T | Promise<T>>,
): NoInfer<View<Output, Request>> {
  return { ...form, show };
}

/** The method and the path below /api/v1. A part such as `{id}` is the field with that JSON name. */
type Line = `${"GET" | "POST" | "PUT" | "DELETE"} /${string}`;
type NoForms = Record<never, never>;

export interface OperationRoute<Input = unknown, Output = never, Request = never> {
  readonly line: Line;
  readonly summary: string;
  /** For OpenAPI and the client library. Default: the operation's name. */
  readonly name?: string;
  /** Of success. Default: 200, or 204 without a reply. */
  readonly status?: 201 | 202;
  /** The fields that the route itself decides. They name its action in the audit log. */
  readonly fixed?: Fields;
  /** The fields in the path, and those in the query of a GET or else in the body. */
  readonly params?: Forms;
  readonly takes?: Forms;
  /** Translates the request, if it differs from the operation's input. */
  readonly input?: (request: Request, manager: Manager) => Input | Promise<Input>;
  /** Adds to the audit entry. A failed call has not reached all steps. */
  note?(request: Request, steps: { input?: Input; output?: Output }): Partial<AuditNote>;
  readonly reply?: (Form<unknown, Output> & { show?: never }) | View<Output, Request>;
  /** Replies with this field of the output message alone. */
  readonly only?: string;
  /** No cache may keep the reply. */
  readonly isSecret?: true;
}

type Options<Input, Output, Request> = Omit<OperationRoute<Input, Output, Request>, "line" | "summary">;

/** A route whose request follows from the input message. */
export function route<Output = unknown, Request = unknown>(
  line: Line,
  summary: string,
  options?: Options<never, Output, Request> & { params?: never; takes?: never },
): NoInfer<OperationRoute<never, Output, Request>>;
/** A route with its own request. */
export function route<
  P extends Forms = NoForms,
  T extends Forms = NoForms,
  const Input = ValuesIn<P & T>,
  Output = unknown,
>(
  line: Line,
  summary: string,
  options: Options<Input, Output, NoInfer<ValuesIn<P & T>>> & { params?: P; takes?: T },
): NoInfer<OperationRoute<Input, Output, unknown>>;
export function route(line: Line, summary: string, options?: object): OperationRoute {
  return { ...options, line, summary };
}
