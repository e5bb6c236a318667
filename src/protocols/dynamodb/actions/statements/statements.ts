// ExecuteStatement, BatchExecuteStatement and ExecuteTransaction: the three calls of PartiQL.
import { assert } from "../../../../base/primitives/index";
import type { Outcome } from "../../../../database/dispatch/index";
import { parseStatement } from "../../partiql/statement-parser";
import type { Select, Statement, Write } from "../../partiql/statement-parser";
import { CheckBudget, checkedValue } from "../../requests/items";
import { checked, flag, integer, json, list, required, struct, text } from "../../requests/shapes";
import type { Json, Struct } from "../../requests/shapes";
import { DynamoError, STALE, Work, errorOfOutcome, invalid, notFound, valueSize } from "../../store/index";
import type { AttributeValue, Flow, ItemRead, ItemWrite, WritesResult } from "../../store/index";
import { unlessStale } from "../call";
import type { Call } from "../call";
import { LARGE_ITEM_BYTES } from "../items/batches";
import { ConsumedCapacity, RETURN_CAPACITY, readUnits, wantsCapacity } from "../items/reports";
import { imageOf } from "../items/single-items";
import { CLIENT_TOKEN, cancelled, checkBytes, readTogether, transact } from "../items/transactions";
import { RETURN_ON_FAILURE, checkDistinct, runWrites } from "../items/writes";
import {
  DUPLICATE_KEY,
  errorOfWrite,
  itemOfRead,
  itemOfWrite,
  plannedRead,
  plannedWrite,
} from "./item-statements";
import { runSelect } from "./select";

const STATEMENT = {
  Statement: required(text({ min: 1, max: 8192 })),
  Parameters: list(json, { min: 1 }),
  ...RETURN_ON_FAILURE,
};
const SINGLE = struct({
  ...STATEMENT,
  ConsistentRead: flag,
  NextToken: text({ min: 1, max: 32_768 }),
  Limit: integer({ min: 1 }),
  ...RETURN_CAPACITY,
});
const BATCH_STATEMENT = { ...STATEMENT, ConsistentRead: flag };
const BATCH = struct({
  Statements: required(list(struct(BATCH_STATEMENT), { min: 1, max: 25 })),
  ...RETURN_CAPACITY,
});
const TRANSACTION = struct({
  TransactStatements: required(list(struct(STATEMENT), { min: 1, max: 100 })),
  ...CLIENT_TOKEN,
  ...RETURN_CAPACITY,
});

type Given = Struct<typeof STATEMENT>;

function parametersOf({ Parameters = [] }: Given): readonly AttributeValue[] {
  const budget = new CheckBudget();
  return Parameters.map((value) => checkedValue(value, budget));
}

function statementOf(given: Given): Statement {
  return parseStatement(given.Statement, parametersOf(given));
}

/** The statements of an ExecuteStatement or ExecuteTransaction. Other requests have none. */
export function statementsIn(body: Json): readonly Statement[] {
  if ("Statement" in body) return [statementOf(checked(SINGLE, body))];
  return "TransactStatements" in body ? checked(TRANSACTION, body).TransactStatements.map(statementOf) : [];
}

function outsideTransaction(statement: Statement): Statement {
  if (statement.kind === "EXISTS")
    throw invalid("EXISTS can only be used in ExecuteTransaction write requests.");
  return statement;
}

function writeOf(call: Call, statement: Write, given: Given): Flow<ItemWrite> {
  return plannedWrite(call, statement, given.ReturnValuesOnConditionCheckFailure === "ALL_OLD");
}

const isSelect = (statement: Statement): statement is Select => statement.kind === "SELECT";
const isWrite = (statement: Statement): statement is Write => statement.kind !== "SELECT";

/** Throws a DynamoError if the write has failed. Returns the item of its RETURNING clause. */
function resultOf(statement: Write, result: WritesResult, capacity: ConsumedCapacity): Json | undefined {
  if (result.kind === "failed") throw errorOfWrite(statement, result.failures[0]!);
  assert(result.kind === "written", "a write without a token passes or fails");
  capacity.add(statement.table, result.results[0]!.units);
  return itemOfWrite(statement, result.results[0]!);
}

export function* executeStatement(call: Call, body: Json): Flow<Json> {
  const request = checked(SINGLE, body);
  const statement = outsideTransaction(statementOf(request));
  const capacity = new ConsumedCapacity(request.ReturnConsumedCapacity);
  if (isSelect(statement)) return yield* runSelect(call, statement, request, capacity);
  if (request.NextToken !== undefined) throw invalid("NextToken can only be used with a SELECT statement");
  const writes = [yield* writeOf(call, statement, request)];
  const result = yield* runWrites(call, {
    writes,
    countsUnits: wantsCapacity(request.ReturnConsumedCapacity),
  });
  const item = resultOf(statement, result, capacity);
  return { Items: item === undefined ? [] : [item], ConsumedCapacity: capacity.only };
}

export function* executeTransaction(call: Call, body: Json): Flow<Json> {
  const {
    TransactStatements: given,
    ClientRequestToken: token,
    ReturnConsumedCapacity: detail,
  } = checked(TRANSACTION, body);
  checkBytes(given.flatMap(parametersOf).reduce((sum, value) => sum + valueSize(value), 0));
  const statements = given.map(statementOf);
  if (statements.every(isSelect)) {
    const reads: ItemRead[] = [];
    for (const select of statements) reads.push(yield* plannedRead(call, select));
    const work = new Work();
    return yield* readTogether(call, reads, detail, (image, at) => itemOfRead(statements[at]!, image, work));
  }
  if (!statements.every(isWrite))
    throw invalid(
      "ExecuteTransaction API does not support both read and write operations in the same request.",
    );
  if (statements.some(({ returning }) => returning !== undefined))
    throw invalid("RETURNING clause is not supported in ExecuteTransaction.");
  const writes: ItemWrite[] = [];
  for (const [at, statement] of statements.entries())
    writes.push(yield* writeOf(call, statement, given[at]!));
  const capacity = yield* transact(call, writes, detail, token, (failures) =>
    cancelled(
      failures.map((failure, at) =>
        failure?.code === "ConditionalCheckFailed" && statements[at]!.kind === "INSERT"
          ? { code: "DuplicateItem", message: DUPLICATE_KEY }
          : failure,
      ),
    ),
  );
  return { Responses: [], ConsumedCapacity: capacity.all };
}

/** The codes of a batch that are not the type of the error without "Exception". */
const BATCH_CODES: Readonly<Record<string, string>> = {
  ValidationException: "ValidationError",
  SerializationException: "ValidationError",
  ThrottlingException: "ThrottlingError",
  LimitExceededException: "RequestLimitExceeded",
  ServiceUnavailable: "InternalServerError",
};

/** One statement of a batch. An error ends only this statement. */
class BatchEntry {
  statement: Statement | undefined;
  private item: Json | undefined;
  private error: DynamoError | undefined;

  constructor(readonly given: Struct<typeof BATCH_STATEMENT>) {
    try {
      this.statement = outsideTransaction(statementOf(given));
    } catch (error) {
      this.fail(error);
    }
  }

  get response(): Json {
    const { statement, item, error } = this;
    const Code = error && (BATCH_CODES[error.type] ?? error.type.replace("Exception", ""));
    return {
      TableName: statement?.table,
      Item: item,
      Error: error && { Code, Message: error.message, ...error.fields },
    };
  }

  /** Returns nothing if the statement has failed. */
  *plan<Plan>(flow: Flow<Plan>): Flow<readonly { readonly entry: BatchEntry; readonly plan: Plan }[]> {
    try {
      return [{ entry: this, plan: yield* flow }];
    } catch (error) {
      this.fail(error);
      return [];
    }
  }

  finish<Output>(
    outcome: Outcome<Output | typeof STALE>,
    itemOf: (output: Output) => Json | undefined,
  ): void {
    try {
      if (outcome.kind !== "done") throw errorOfOutcome(outcome);
      if (outcome.value === STALE) throw notFound();
      this.item = itemOf(outcome.value);
    } catch (error) {
      this.fail(error);
    }
  }

  private fail(error: unknown): void {
    if (!(error instanceof DynamoError)) throw error;
    this.error = error;
  }
}

export function* batchExecuteStatement(call: Call, body: Json): Flow<Json> {
  const { Statements: given, ReturnConsumedCapacity: detail } = checked(BATCH, body);
  const entries = given.map((each) => new BatchEntry(each));
  const statements = entries.flatMap(({ statement }) => statement ?? []);
  if (statements.some(isSelect) && statements.some(isWrite))
    throw invalid("Read and write requests together in the same batch is not supported.");
  // A batch cannot start again once a part of it has run. So it does not trust the node's memory.
  call.forgetTables();
  const reads = [];
  const writes = [];
  for (const entry of entries) {
    const { statement } = entry;
    if (statement === undefined) continue;
    if (isSelect(statement)) reads.push(...(yield* entry.plan(plannedRead(call, statement))));
    else writes.push(...(yield* entry.plan(writeOf(call, statement, entry.given))));
  }
  checkDistinct(
    [...reads, ...writes].map(({ plan }) => plan),
    "Provided list of item keys contains duplicates",
  );
  const capacity = new ConsumedCapacity(detail);
  const { readItems, writeItems, deleteItems } = call.operations;
  const found = yield* call.outcomes(
    readItems,
    reads.map(({ plan }) => [plan]),
  );
  const work = new Work();
  for (const [at, { entry }] of reads.entries()) {
    let bytes = 0;
    entry.finish(found[at]!, (output) => {
      const select = entry.statement as Select;
      const image = imageOf(unlessStale(output)[0]);
      bytes = image?.size ?? 0;
      capacity.add(select.table, readUnits(bytes, entry.given.ConsistentRead));
      return itemOfRead(select, image, work);
    });
    if (bytes > LARGE_ITEM_BYTES) yield* call.pause(0);
  }
  const results = yield* call.outcomes(
    statements.every(({ kind }) => kind === "DELETE") ? deleteItems : writeItems,
    writes.map(({ plan }) => ({ writes: [plan], countsUnits: wantsCapacity(detail) })),
  );
  writes.forEach(({ entry }, at) =>
    entry.finish(results[at]!, (result) => resultOf(entry.statement as Write, result, capacity)),
  );
  return { Responses: entries.map(({ response }) => response), ConsumedCapacity: capacity.all };
}
