// The routes that follow from the table of operations. ../../../cluster/administration/README.md explains its entries.
import type { TSchema } from "@sinclair/typebox";
import { assert } from "../../../base/index";
import { listOperations } from "../../../cluster/index";
import type { Field, Fields, ListedOperation, ManagedJob, OperationRoute } from "../../../cluster/index";
import type { PerformedName } from "../../../cluster/index";
import { notFound } from "../server/index";
import { failoverStatusOf, nodesOf } from "./cluster-views";
import { shownJob } from "./job-routes";
import { jsonNameOf, replyField, replyForm, requestForm } from "./json-forms";
import { accessOf, managerRoute } from "./manager-route";
import type { ManagerRoute } from "./manager-route";
import { afterChange, perform, stateOf } from "./manager-scope";
import type { ManagerScope } from "./manager-scope";
import { FAILOVER_STATUS, JOB, NODE } from "./shapes";

interface Reply {
  readonly schema?: TSchema;
  readonly show: (output: unknown, scope: ManagerScope, params: Fields) => unknown;
}

const VIEWS: Readonly<Record<NonNullable<OperationRoute["view"]>, Reply>> = {
  job: { schema: JOB, show: (job, scope) => shownJob(scope, job as ManagedJob) },
  failoverStatus: {
    schema: FAILOVER_STATUS,
    show: async (_, scope) => failoverStatusOf(await afterChange(stateOf(scope))),
  },
  node: {
    schema: NODE,
    show: async (_, scope, { id }) => {
      const node = nodesOf(await afterChange(stateOf(scope))).find((each) => each.id === id);
      if (node === undefined) throw notFound(`Node ${String(id)} has left the cluster.`);
      return node;
    },
  },
};

export const OPERATION_ROUTES: readonly ManagerRoute[] = listOperations().flatMap(
  (operation) => operation.routes?.map((route) => routeOf(operation, route)) ?? [],
);

function routeOf(operation: ListedOperation, route: OperationRoute): ManagerRoute {
  assert(operation.right !== undefined, `the operation ${operation.name} has a route, so it has a right`);
  const name = operation.name as PerformedName;
  const { request, summary, fixed = {} } = route;
  const open = Object.entries(operation.input.fields).filter(([key]) => !(key in fixed));
  const isInPath = (entry: [string, Field]): boolean => request.includes(`{${jsonNameOf(...entry)}}`);
  const required = open
    .filter(isInPath)
    .map(([key, each]) => [key, each.inJson({ required: {}, ...each.json })] as const);
  assert(
    required.length === request.split("{").length - 1,
    `the path of ${request} names fields of the input`,
  );
  const path = requestForm(Object.fromEntries(required));
  const rest = requestForm(Object.fromEntries(open.filter((entry) => !isInPath(entry))));
  const part = request.startsWith("GET") ? "query" : "body";
  const hasRest = open.length > required.length;
  const reply = replyOf(operation, route);
  return managerRoute(route.name ?? name, request, {
    ...accessOf(name, fixed),
    summary,
    ...(required.length > 0 && { params: path.schema }),
    ...(hasRest && { [part]: rest.schema }),
    ...(reply.schema && { reply: reply.schema }),
    handle: async (scope, call, note) => {
      const input = Object.assign({}, path.convert(call.params), rest.convert(call[part]), fixed);
      const resourceId = (output: Fields): string => {
        const id: unknown = operation.audit?.(input, output)?.[1] ?? "";
        return String(id);
      };
      note.resourceId ||= resourceId({});
      const output = await perform(scope, name, input);
      note.resourceId ||= resourceId((output ?? {}) as Fields);
      return reply.show(output, scope, call.params);
    },
  });
}

function replyOf({ output: { fields, title } }: ListedOperation, { view, only }: OperationRoute): Reply {
  if (view !== undefined) return VIEWS[view];
  if (Object.keys(fields).length === 0) return { show: () => undefined };
  const { schema, convert } = only === undefined ? replyForm(fields, title) : replyField(fields[only]!);
  return { schema, show: (output) => convert(only === undefined ? output : (output as Fields)[only]) };
}
