// The OpenAPI description of a list of routes. Version 3.1 takes their JSON schemas as they are.
import type { TObject, TSchema } from "@sinclair/typebox";
import { rolesWith } from "../../../database/access/index";
import { statusOf } from "./route";
import type { RouteDescription } from "./route";
import { ERROR_BODY } from "./schemas";

const ERRORS = {
  400: "The request is malformed.",
  401: "The token or password is missing or wrong.",
  403: "The user lacks the right.",
  404: "There is no such thing.",
  409: "The current state does not allow this.",
  413: "The body is too large.",
  429: "Too many requests. Wait as long as Retry-After says.",
  503: "The request has certainly not run.",
  504: "The request may or may not have run.",
};

const contentOf = (schema: object): object => ({ "application/json": { schema } });

export function openApiOf(title: string, routes: readonly RouteDescription[]): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const route of routes)
    paths[route.path] = { ...paths[route.path], [route.method.toLowerCase()]: operationOf(route) };
  const responses = Object.entries(ERRORS).map(([status, description]): [string, object] => [
    status,
    { description, content: contentOf({ $ref: "#/components/schemas/Error" }) },
  ]);
  return {
    openapi: "3.1.0",
    info: { title, version: "1" },
    paths,
    components: {
      schemas: { Error: ERROR_BODY },
      responses: Object.fromEntries(responses),
      securitySchemes: {
        token: { type: "http", scheme: "bearer", bearerFormat: "JWT" },
        password: { type: "http", scheme: "basic" },
      },
    },
  };
}

function operationOf(route: RouteDescription): object {
  const { name, summary, right, params, query, body, reply } = route;
  const errors = Object.keys(ERRORS).map((status): [string, object] => [
    status,
    { $ref: `#/components/responses/${status}` },
  ]);
  return {
    operationId: name,
    summary,
    "x-right": right,
    ...(right !== "public" && right !== "login" && { description: `Roles: ${rolesWith(right).join(", ")}.` }),
    security: right === "public" ? [] : [{ token: [] }, { password: [] }],
    parameters: [...parametersOf(params, "path"), ...parametersOf(query, "query")],
    ...(body && { requestBody: { required: hasRequired(body), content: contentOf(body) } }),
    responses: {
      [statusOf(route)]: { description: "Success.", ...(reply && { content: contentOf(reply) }) },
      ...Object.fromEntries(errors),
    },
  };
}

function hasRequired(body: TSchema): boolean {
  return body["type"] !== "object" || (body as TObject).required !== undefined;
}

function parametersOf(all: TObject | undefined, place: "path" | "query"): object[] {
  const required: readonly string[] = all?.required ?? [];
  return Object.entries(all?.properties ?? {}).map(([name, schema]) => ({
    name,
    in: place,
    required: required.includes(name),
    schema,
  }));
}
