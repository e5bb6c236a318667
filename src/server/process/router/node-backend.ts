// Connects the HTTP router to the other adapters of its node, and turns their failures into statuses. 503 promises that a request has
// changed nothing. 504 says that it may have.
import { denialOfKey, denialOfRange } from "../../../database/access/index";
import type { ApiAccess } from "../../../database/access/index";
import { ACTIONS, DynamoDbApi, callerFor } from "../../../protocols/dynamodb/index";
import { DynamoError, OUTCOME_UNKNOWN } from "../../../protocols/dynamodb/store/index";
import { DEFAULT_TIMEOUT_MS, badRequest, conflict, forbidden, notFound } from "../../../protocols/http/index";
import { outcomeUnknown, tooLarge, tooManyRequests, unavailable } from "../../../protocols/http/index";
import type { HttpError, RouterBackend } from "../../../protocols/http/index";
import { CommandRequests, ParsedCommand } from "../../../protocols/redis/index";
import type { RequestFailure } from "../../../protocols/redis/index";
import { bytesOf } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import type { FullNode } from "../../protocol-wiring/index";
import type { ClusterRoutes } from "./cluster-routes";

type ErrorMaker = (message: string) => HttpError;

const RETRY_MS = 1000;
const overloaded: ErrorMaker = (message) => tooManyRequests(message, RETRY_MS);

const REDIS_ERRORS: Readonly<Record<RequestFailure["reason"], ErrorMaker>> = {
  invalid: badRequest,
  readOnly: conflict,
  forbidden,
  tooLarge,
  overloaded,
  notRun: unavailable,
  unknown: outcomeUnknown,
};

/** All other errors mean a bad request. */
const TABLE_ERRORS: Readonly<Record<string, ErrorMaker>> = {
  AccessDeniedException: forbidden,
  ResourceNotFoundException: notFound,
  ConditionalCheckFailedException: conflict,
  DuplicateItemException: conflict,
  TransactionCanceledException: conflict,
  ThrottlingException: overloaded,
  LimitExceededException: unavailable,
  ServiceUnavailable: unavailable,
  InternalServerError: unavailable,
  [OUTCOME_UNKNOWN]: outcomeUnknown,
};

const ORDERED_ERRORS: Readonly<Record<string, ErrorMaker>> = { invalid: badRequest, tooLarge };

export function nodeBackend(
  node: FullNode,
  routes: ClusterRoutes,
  access: ApiAccess,
  logger: Logger,
): RouterBackend {
  return {
    runCommands: commandRunner(node, routes),
    runOnTables: tableRunner(node, routes, access, logger),
    scanOrdered: orderedScanner(node, access),
    writeOrdered: orderedWriter(node, access),
    countRouted: () => node.shards.placement.arrivals.addRouted(),
    shardOf: (slot) => routes.shardOfSlot(slot),
    routes: () => routes.all,
    whyNotReady: () => node.storageFailure?.message ?? node.whyNotReady(),
  };
}

function commandRunner({ redis }: FullNode, routes: ClusterRoutes): RouterBackend["runCommands"] {
  const requests = new CommandRequests(redis);
  return (request, done) => {
    const { user, address: remoteAddress, database, isTransaction } = request;
    const commands = request.commands.map((words) => new ParsedCommand(redis.table, words));
    const first = commands[0]!;
    const isRead = commands.every((command) => command.isRead);
    const mayBlock = !isTransaction && first.mayBlock;
    const replica = request.isEventual && isRead && !mayBlock ? routes.replicaFor(first.slot) : undefined;
    const timeoutMs = request.timeoutMs ?? (mayBlock ? Infinity : DEFAULT_TIMEOUT_MS);
    const cancel = requests.run(
      { commands, isTransaction, user, remoteAddress, database, replica, timeoutMs },
      (outcome) => {
        if (outcome.kind === "failed") return done(errorOfCommand(outcome, isRead));
        const shards = commands.map(({ slot }) => (slot === undefined ? 0 : routes.groupOf(slot)));
        done({ replies: outcome.replies, shards, isRead });
      },
    );
    return mayBlock ? cancel : undefined;
  };
}

function errorOfCommand({ reason, error, at }: RequestFailure, isRead: boolean): HttpError {
  const text = bytesOf(error).toString();
  const message = at === undefined ? text : `\`queries.${at}\` has failed, so nothing was changed: ${text}`;
  return REDIS_ERRORS[isRead && reason === "unknown" ? "notRun" : reason](message);
}

function tableRunner(
  node: FullNode,
  routes: ClusterRoutes,
  access: ApiAccess,
  logger: Logger,
): RouterBackend["runOnTables"] {
  const { scope } = node.tables;
  const api = new DynamoDbApi(scope, (err, action) =>
    logger.error({ err, action }, "a statement has failed"),
  );
  return ({ action, body, user, address, timeoutMs = DEFAULT_TIMEOUT_MS }, done) => {
    const caller = callerFor(user, { denied: (call) => access.denied(call, address) }, {});
    // A call that ends within its start has written nothing, because a write waits for its commit.
    let mayHaveWritten = (): boolean => false;
    const cancelTimer = scope.scheduler.after(timeoutMs, () => {
      call.cancel();
      done(
        mayHaveWritten()
          ? outcomeUnknown("The time of the request is over. It may or may not take effect.")
          : unavailable("The time of the request is over. It has changed nothing."),
      );
    });
    const call = api.call(ACTIONS.get(`DynamoDB_20120810.${action}`)!, body, caller, (reply) => {
      cancelTimer();
      if (reply instanceof DynamoError) return done(errorOfTable(reply, mayHaveWritten()));
      const shards = api
        .slotsOfStatements(body)
        .map((slot) => (slot === undefined ? 0 : routes.groupOf(slot)));
      done({ reply, shards, isRead: !mayHaveWritten() });
    });
    mayHaveWritten = (): boolean => call.mayHaveWritten;
  };
}

function errorOfTable({ type, message }: DynamoError, mayHaveWritten: boolean): HttpError {
  const error =
    type === OUTCOME_UNKNOWN && !mayHaveWritten ? unavailable : (TABLE_ERRORS[type] ?? badRequest);
  return error(`${type}: ${message}`);
}

function orderedScanner({ ordered, redis }: FullNode, access: ApiAccess): RouterBackend["scanOrdered"] {
  return ({ user, address, ...scan }, done) => {
    const denial = denialOfRange(user, scan.start, scan.end);
    if (denial !== undefined) {
      access.denied(denial, address);
      return done(
        forbidden("A scan needs the rights to GET and SCAN, and a key pattern that covers its whole range."),
      );
    }
    ordered.keys.scan(scan, redis.clock.monotonicMs() + DEFAULT_TIMEOUT_MS, (result) => {
      if (result.kind === "done") return done(result.value);
      if (result.kind !== "refused") return done(unavailable("A shard has not answered. Try again."));
      const { reason, message } = result;
      done((ORDERED_ERRORS[reason] ?? unavailable)(message));
    });
  };
}

function orderedWriter({ ordered, redis }: FullNode, access: ApiAccess): RouterBackend["writeOrdered"] {
  return ({ user, address, key, value }, done) => {
    const denial = denialOfKey(user, value === null ? "del" : "set", key);
    if (denial !== undefined) {
      access.denied(denial, address);
      return done(forbidden(`This needs the right to ${value === null ? "DEL" : "SET"} this key.`));
    }
    ordered.keys.write({ key, value }, redis.clock.monotonicMs() + DEFAULT_TIMEOUT_MS, (result) => {
      if (result.kind === "done") return done(undefined);
      if (result.kind === "unknown")
        return done(outcomeUnknown("The leader was lost. The write may or may not take effect."));
      if (result.kind === "refused") return done((ORDERED_ERRORS[result.reason] ?? conflict)(result.message));
      if (result.reason === "readOnly") return done(conflict("The key's shard is read-only."));
      const why = result.reason === "noSpace" ? "A disk is short of space." : "A shard has not answered.";
      done(unavailable(`${why} The write has not run.`));
    });
  };
}
