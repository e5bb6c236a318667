// Writes the client library's methods and types from the manager's routes. The library has no dependencies, so it cannot import their schemas.
import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { MANAGER_ROUTES } from "../../../src/protocols/http/manager/operation-routes";
import type { ManagerRoute } from "../../../src/protocols/http/manager/operation-routes";

export const CLIENT_SOURCE = join(__dirname, "../../../../src/client/manager-calls.ts");

/** Released methods whose names differ from those of their routes. */
const RENAMED: Readonly<Record<string, string>> = {
  getCaller: "whoAmI",
  getHealth: "health",
  getCatalog: "catalog",
  listEvents: "events",
  getShardMetrics: "shardMetrics",
  rollBackJob: "rollbackJob",
  getFailoverStatus: "failoverStatus",
  listFailovers: "failoverHistory",
  getBalancer: "balancer",
};

/** src/client/manager.ts offers these with simpler arguments. */
const HANDWRITTEN = [
  "getTraffic",
  "promoteReplica",
  "setShardStatus",
  "splitShard",
  "createAccessKey",
  "rotateKeys",
  "enableFailover",
  "disableFailover",
  "enableBalancer",
  "disableBalancer",
  "listAuditEntries",
];

export interface Schema {
  readonly title?: string;
  readonly description?: string;
  readonly type?: string;
  readonly pattern?: string;
  readonly const?: unknown;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[] | undefined;
}

const declarations = new Map<string, string>();

/** The description of a pattern is a part of an error message. */
function commentOf({ description, pattern }: Schema): string[] {
  return description === undefined || pattern !== undefined ? [] : [`/** ${description} */`];
}

function fieldsOf({ properties = {}, required = [] }: Schema, hasComments: boolean): string[] {
  return Object.entries(properties).flatMap(([name, field]) => [
    ...(hasComments ? commentOf(field) : []),
    `readonly ${name}${required.includes(name) ? "" : "?"}: ${typeOf(field)};`,
  ]);
}

/** Declares each type that has a title. */
function typeOf({ title, ...schema }: Schema): string {
  const { type, anyOf, items } = schema;
  if (title !== undefined) {
    const declaration =
      type === "object"
        ? `interface ${title} {\n  ${fieldsOf(schema, true).join("\n  ")}\n}`
        : `type ${title} = ${typeOf(schema)};`;
    declarations.set(title, [...commentOf(schema), `export ${declaration}`].join("\n"));
    return title;
  }
  if ("const" in schema) return JSON.stringify(schema.const);
  if (anyOf !== undefined) return anyOf.map(typeOf).join(" | ");
  if (items !== undefined) return `readonly (${typeOf(items)})[]`;
  if (type === "object") return `{ ${fieldsOf(schema, false).join(" ")} }`;
  return type === "integer" ? "number" : (type ?? "unknown");
}

function methodOf({ name, summary, method, path, params, query, body, reply }: ManagerRoute): string[] {
  // The caller owns the outermost array, and may sort it.
  const result = reply === undefined ? "void" : typeOf(reply).replace(/^readonly /, "");
  if (HANDWRITTEN.includes(name)) return [];
  const input = query ?? body;
  const parameters = Object.keys(params?.properties ?? {}).map((each) => `${each}: string`);
  if (input !== undefined)
    parameters.push(
      `${query ? "query" : "body"}${input.required === undefined ? "?" : ""}: ${typeOf(input)}`,
    );
  const request = `"${method} ${path.replace("/api/v1", "")}"${input === undefined ? "" : ', "input"'}`;
  return [
    `/** ${summary}. */
    readonly ${RENAMED[name] ?? name} = this.call<[${parameters.join(", ")}], ${result}>(${request});`,
  ];
}

export function clientSource(): string {
  const methods = MANAGER_ROUTES.flatMap(methodOf);
  const input = `// \`npm run docs\` writes this file from the manager's routes. Ids are strings, and times are RFC 3339.
    import { Calls } from "./api";

    ${[...declarations.values()].join("\n\n")}

    export class ManagerCalls extends Calls {
      ${methods.join("\n")}
    }`;
  return formatted(CLIENT_SOURCE, input);
}

/** The source as the formatter would leave it in a file of this path. */
export function formatted(path: string, input: string): string {
  const formatter = join(dirname(require.resolve("oxfmt")), "cli.js");
  const options = { input, cwd: dirname(path), encoding: "utf8" } as const;
  return execFileSync(process.execPath, [formatter, "--stdin-filepath", path], options);
}
