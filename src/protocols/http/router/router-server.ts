// The server of `--router-port`.
import type { HeldLimit } from "../../listeners/index";
import { bytesOf, slotOfString } from "../../../base/primitives/index";
import { callbackRoute, probeRoute, route } from "../server/index";
import type { Call, Route } from "../server/index";
import { ROUTED_HEADER } from "./backend";
import type { Json, RouterBackend, TableRequest } from "./backend";
import { bytesOfBase64, bytesOfJson, bytesOfText, jsonOfBytes } from "./bytes";
import { DESCRIBE_TABLE, EXECUTE, GET_ROUTES, HEALTH, LIST_TABLES } from "./calls";
import { SCAN_ORDERED, SHARD_FOR_KEY, TRANSACTION, WRITE_ORDERED } from "./calls";
import { Queries, callerOf, unlessFailed } from "./queries";
import { Replies } from "./replies";

export const ROUTER_TITLE = "Basalt router";

export function routerRoutes(backend: RouterBackend, unread: HeldLimit): Route[] {
  const replies = new Replies(unread);
  const queries = new Queries(backend, replies);
  const counted = <C extends Pick<Call, "request">>(call: C): C => {
    if (call.request.headers[ROUTED_HEADER] !== undefined) backend.countRouted();
    return call;
  };
  return [
    callbackRoute(EXECUTE, (call) => queries.execute(counted(call))),
    callbackRoute(TRANSACTION, (call) => queries.transact(counted(call))),
    route(SHARD_FOR_KEY, ({ query }) => {
      const slot = slotOfString(bytesOfText(query.key, query.encoding, "key"));
      const { id, leader, replicas } = backend.shardOf(slot);
      return { shard_id: id, slot, leader, replicas };
    }),
    callbackRoute(GET_ROUTES, (call) => replies.send(call, JSON.stringify(backend.routes()), true)),
    ...tableRoutes(backend),
    orderedRoute(backend, replies),
    callbackRoute(WRITE_ORDERED, (call) => {
      const { key, value } = call.body;
      const write = {
        key: bytesOfJson(key, "key"),
        value: value === null ? null : bytesOfJson(value, "value"),
      };
      backend.writeOrdered(
        { ...callerOf(call), ...write },
        unlessFailed(call, () => call.send(200, "{}")),
      );
    }),
    probeRoute(HEALTH, "healthy", () => backend.whyNotReady()),
  ];
}

function tableRoutes(backend: RouterBackend): Route[] {
  const ask = (call: Call, action: TableRequest["action"], body: Json, shown: (reply: Json) => Json): void =>
    backend.runOnTables(
      { ...callerOf(call), action, body, timeoutMs: undefined },
      unlessFailed(call, ({ reply }) => call.send(200, JSON.stringify(shown(reply)))),
    );
  return [
    callbackRoute(LIST_TABLES, (call) =>
      ask(call, "ListTables", { ExclusiveStartTableName: call.query.after }, (reply) => ({
        tables: reply["TableNames"],
        next: reply["LastEvaluatedTableName"] ?? null,
      })),
    ),
    callbackRoute(DESCRIBE_TABLE, (call) =>
      ask(call, "DescribeTable", { TableName: call.params.name }, ({ Table }) => ({ table: Table })),
    ),
  ];
}

/** A token is the first key of the next page. */
function orderedRoute(backend: RouterBackend, replies: Replies): Route {
  return callbackRoute(SCAN_ORDERED, (call) => {
    const { encoding, limit = 100, keys_only: keysOnly = false, next_token: token } = call.query;
    const first = bytesOfText(call.query.start ?? "", encoding, "start");
    const start = token === undefined ? first : bytesOfBase64(token, "next_token");
    const end = bytesOfText(call.query.end ?? "", encoding, "end");
    const shown = (bytes: string): unknown => jsonOfBytes(bytes, encoding);
    replies.admit();
    backend.scanOrdered(
      { ...callerOf(call), start, end, limit, keysOnly },
      unlessFailed(call, (entries) => {
        const rows = entries.map(({ key, value }) => ({
          key: shown(key),
          value: keysOnly ? undefined : shown(value),
        }));
        const next = entries.length < limit ? null : bytesOf(`${entries.at(-1)!.key}\0`).toString("base64");
        replies.send(call, JSON.stringify({ rows, next_token: next }), true);
      }),
    );
  });
}
