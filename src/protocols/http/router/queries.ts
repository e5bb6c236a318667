// Serves /v1/execute and /v1/transaction on a node.
import { slotOfString } from "../../../base/primitives/index";
import { HttpError, badRequest } from "../server/index";
import type { Call } from "../server/index";
import { callerAddress } from "../../../database/access/index";
import type { User } from "../../../database/access/index";
import type { Caller, Commands, Done, Json, RouterBackend } from "./backend";
import { bytesOfText } from "./bytes";
import type { ExecuteBody, QueryOptions, TransactionBody } from "./calls";
import { isStatement, rowsOf, wordsOf } from "./commands";
import { whenEnded } from "./replies";
import type { Replies } from "./replies";
import { rowOfItem, statementOf } from "./statements";

type CallWith<Body> = Call<User, unknown, unknown, Body>;

const NO_OPTIONS: QueryOptions = {};
const ONLY_FOR_STATEMENTS = ["typed", "limit", "next_token"] as const;

export function callerOf({ user, login, request }: Call): Caller {
  return { user, address: callerAddress(login.remoteAddress, request.headers) };
}

/** `serve` runs outside the route's handler, so nobody else would catch its errors. */
export function unlessFailed<Value>(call: Call, serve: (value: Value) => void): Done<Value> {
  return (result) => {
    if (result instanceof HttpError) return call.fail(result);
    try {
      serve(result);
    } catch (error) {
      call.fail(error);
    }
  };
}

export class Queries {
  constructor(
    private readonly backend: RouterBackend,
    private readonly replies: Replies,
  ) {}

  execute(call: CallWith<ExecuteBody>): void {
    const startMs = performance.now();
    const { body } = call;
    const { options = NO_OPTIONS, shard_key: key } = body;
    this.replies.admit();
    const shardKey = key === undefined ? undefined : bytesOfText(key, options.encoding, "shard_key");
    const send = (shard: number, rows: readonly unknown[], isRead: boolean, rest = ""): void => {
      const id =
        shard === 0 && shardKey !== undefined ? this.backend.shardOf(slotOfString(shardKey)).id : shard;
      this.replies.send(call, `{${resultOf(id, rows)}${rest},${latencySince(startMs)}}`, isRead);
    };
    if (isStatement(body.query)) {
      const request = { ...statementOf(body, options), Limit: options.limit, NextToken: options.next_token };
      return this.backend.runOnTables(
        { ...callerOf(call), action: "ExecuteStatement", body: request, timeoutMs: options.timeout_ms },
        unlessFailed(call, ({ reply: { Items, NextToken }, shards, isRead }) => {
          const rows = (Items as Json[]).map((item) => rowOfItem(item, options));
          send(
            shards[0]!,
            rows,
            isRead,
            NextToken === undefined ? "" : `,"next_token":${JSON.stringify(NextToken)}`,
          );
        }),
      );
    }
    const cancel = this.backend.runCommands(
      commandsOf(call, [wordsOf(body, options.encoding)], options, false, body.consistency === "eventual"),
      unlessFailed(call, ({ replies, shards, isRead }) =>
        send(shards[0]!, rowsOf(replies[0]!, options.encoding), isRead),
      ),
    );
    if (cancel !== undefined) whenEnded(call, cancel);
  }

  transact(call: CallWith<TransactionBody>): void {
    const startMs = performance.now();
    const { queries, options = NO_OPTIONS } = call.body;
    this.replies.admit();
    const send = (
      shards: readonly number[],
      rowsAt: (at: number) => readonly unknown[],
      isRead: boolean,
    ): void => {
      const results = shards.map((shard, at) => `{${resultOf(shard, rowsAt(at))}}`);
      this.replies.send(call, `{"results":[${results.join()}],${latencySince(startMs)}}`, isRead);
    };
    const statements = queries.filter(({ query }) => isStatement(query)).length;
    if (statements === 0) {
      const commands = queries.map((query, at) => wordsOf(query, options.encoding, `queries.${at}.`));
      return void this.backend.runCommands(
        commandsOf(call, commands, options, true, false),
        unlessFailed(call, ({ replies, shards, isRead }) =>
          send(shards, (at) => rowsOf(replies[at]!, options.encoding), isRead),
        ),
      );
    }
    if (statements < queries.length)
      throw badRequest("A transaction has either Redis commands or PartiQL statements, but not both.");
    const body = {
      TransactStatements: queries.map((query, at) => statementOf(query, options, `queries.${at}.`)),
    };
    this.backend.runOnTables(
      { ...callerOf(call), action: "ExecuteTransaction", body, timeoutMs: options.timeout_ms },
      unlessFailed(call, ({ reply, shards, isRead }) => {
        const items = (reply["Responses"] as { Item?: Json }[]).map(({ Item }) => Item);
        send(shards, (at) => (items[at] === undefined ? [] : [rowOfItem(items[at], options)]), isRead);
      }),
    );
  }
}

function commandsOf(
  call: Call,
  commands: Commands["commands"],
  options: QueryOptions,
  isTransaction: boolean,
  isEventual: boolean,
): Commands {
  const misplaced = options === NO_OPTIONS ? undefined : ONLY_FOR_STATEMENTS.find((name) => name in options);
  if (misplaced !== undefined) throw badRequest(`\`options.${misplaced}\` is only for PartiQL statements.`);
  const { user, address } = callerOf(call);
  const { database = 0, timeout_ms: timeoutMs } = options;
  return { user, address, commands, isTransaction, database, isEventual, timeoutMs };
}

function resultOf(shard: number | string, rows: readonly unknown[]): string {
  return `"shard_id":"${shard === 0 ? "" : shard}","rows":${JSON.stringify(rows)},"row_count":${rows.length}`;
}

function latencySince(startMs: number): string {
  return `"latency_ms":${Math.round((performance.now() - startMs) * 1000) / 1000}`;
}
