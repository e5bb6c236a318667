// The routes of the whole table, ready for a server. protocols/http/manager/ adds the checks, the HTTP statuses and the audit log.
import { assert } from "../../../../base/primitives/index";
import { listOperations } from "../operations";
import type { ListedOperation } from "../operations";
import { exactly } from "./forms";
import type { AnyForm } from "./forms";
import { clusterOf, valueOf } from "./manager";
import type { Manager } from "./manager";
import { replyOf, requestOf } from "./message-forms";
import type { AuditNote, OperationRoute } from "./route";

export type ListedRoute = ReturnType<typeof listedRoute>;

export function listManagerRoutes(): ListedRoute[] {
  return listOperations().flatMap((entry) => entry.routes?.map((route) => listedRoute(entry, route)) ?? []);
}

function listedRoute({ name, right, audit, manage, ...messages }: ListedOperation, route: OperationRoute) {
  assert(right !== undefined, `the operation ${name} has a route, so it has a right`);
  const { line, fixed = {}, params, takes, reply = replyOf(messages.output, route.only) } = route;
  const [inPath, rest] =
    params || takes ? [exactly(params ?? {}), exactly(takes ?? {})] : requestOf(messages.input, route);
  const names = [...line.matchAll(/\{(\w+)\}/g)].map(([, each]) => each);
  const fields = inPath.schema["required"] ?? [];
  assert(JSON.stringify(names) === JSON.stringify(fields), `${line} names the fields of its path`);
  const part = line.startsWith("GET") ? "query" : "body";

  /** Takes JSON that has passed the schemas. It fills in `note` at each step, so a failure is audited with all that is known. */
  async function serve(manager: Manager, json: Record<"params" | typeof part, unknown>, note: AuditNote) {
    const request = { ...inPath.read(json.params), ...rest.read(json[part]), ...fixed } as never;
    const reached = (steps: { input?: unknown; output?: never }): void => {
      const id: unknown = audit?.(request, steps.output ?? {})?.[1] ?? "";
      note.resourceId ||= String(id);
      Object.assign(note, route.note?.(request, steps));
    };
    reached({});
    const input = (route.input === undefined ? request : await route.input(request, manager)) as never;
    reached({ input });
    const send = async <T>(sent: unknown) => valueOf(await clusterOf(manager).perform(name, sent)) as T;
    const output = (await (manage ? manage(manager, input, send) : send(input))) as never;
    reached({ input, output });
    return reply?.write((reply.show ? await reply.show(manager, output, request) : output) as never);
  }

  const hasFields = ([, { schema }]: [string, AnyForm]) => Object.keys(schema.properties!).length > 0;
  const forms = Object.entries<AnyForm>({ params: inPath, [part]: rest }).filter(hasFields);
  if (reply !== undefined) forms.push(["reply", reply]);
  return { declared: route, name: route.name ?? name, right, action: audit?.(fixed, {})?.[0], forms, serve };
}
