// A route is data: its path, the right that it needs, its schemas and its handler.
import { Type } from "@sinclair/typebox";
import type { Static, TObject, TSchema } from "@sinclair/typebox";
import type { Right, User } from "../../../database/access/index";
import type { Call } from "./call";
import { unavailable } from "./http-error";

/** `public` needs no login, and its call has no user. */
export type RouteRight = Right | "public";

export interface RouteDescription {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** As in OpenAPI: `/shards/{id}`. */
  readonly path: string;
  /** Names the call in OpenAPI and in metrics, such as `getShard`. */
  readonly name: string;
  readonly summary: string;
  readonly right: RouteRight;
  readonly params?: TObject;
  readonly query?: TObject;
  /** An absent body counts as `{}`. */
  readonly body?: TSchema;
  /** Describes the reply, but does not check it. */
  readonly reply?: TSchema;
  /** Of success. Default: 200, or 204 if there is no `reply`. */
  readonly status?: number;
  /** Default: 64 KiB, and 4 KiB for a public route. */
  readonly maxBodyBytes?: number;
}

/** `U` is the type of users. Only a process without data needs another one than `User`. */
export interface Route<U = User> extends RouteDescription {
  /** Must end with `call.send` or `call.fail`, now or later, or throw. */
  serve(call: Call<U>): void;
}

export type Schemas<P, Q, B, R> = Omit<RouteDescription, "params" | "query" | "body" | "reply"> & {
  readonly params?: P;
  readonly query?: Q;
  readonly body?: B;
  readonly reply?: R;
};

export type ReplyOf<R> = R extends TSchema ? Static<R> : void;

export function statusOf({ status, reply }: RouteDescription): number {
  return status ?? (reply === undefined ? 204 : 200);
}

/** A route whose handler returns the reply, or throws an HttpError. */
export function route<
  P extends TObject,
  Q extends TObject,
  B extends TSchema,
  R extends TSchema | undefined = undefined,
  U = User,
>(
  description: Schemas<P, Q, B, R>,
  handle: (call: Call<U, Static<P>, Static<Q>, Static<B>>) => NoInfer<ReplyOf<R> | Promise<ReplyOf<R>>>,
): Route<U> {
  const status = statusOf(description as RouteDescription);
  return callbackRoute<P, Q, B, U>(description as Schemas<P, Q, B, TSchema>, (call) => {
    const send = (reply: unknown): void => call.send(status, status === 204 ? "" : JSON.stringify(reply));
    const reply = handle(call);
    if (reply instanceof Promise) reply.then(send).catch((error: unknown) => call.fail(error));
    else send(reply);
  });
}

/** A route whose handler answers by itself. A hot path needs no promise that way, and can write its own JSON. */
export function callbackRoute<P extends TObject, Q extends TObject, B extends TSchema, U = User>(
  description: Schemas<P, Q, B, TSchema>,
  serve: (call: Call<U, Static<P>, Static<Q>, Static<B>>) => void,
): Route<U> {
  return { ...description, serve };
}

/** A public route that answers with `status`, or with a 503 and its reason. */
export function probeRoute<U>(
  names: Pick<RouteDescription, "path" | "name" | "summary">,
  status: string,
  whyNot: () => string | undefined,
): Route<U> {
  const reply = Type.Object({ status: Type.Literal(status) });
  return route({ ...names, method: "GET", right: "public", reply }, (_: Call<U>) => {
    const why = whyNot();
    if (why !== undefined) throw unavailable(why);
    return { status };
  });
}
