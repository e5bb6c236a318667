// The DynamoDB API without its transport: an action and its JSON go in, a reply or an error comes out.
import { AssertionFailure } from "../../base/primitives/index";
import type { NamedAction } from "./actions/all-actions";
import { Call, StaleTable } from "./actions/call";
import type { CallScope, Caller } from "./actions/call";
import { Sizes } from "./actions/sizes";
import { slotOfStatement } from "./actions/statements/key-plans";
import { statementsIn } from "./actions/statements/statements";
import type { Json } from "./requests/shapes";
import { DynamoError, outcomeUnknown } from "./store/index";
import type { Flow, TaskScope } from "./store/index";

export class DynamoDbApi {
  private readonly scope: CallScope;

  constructor(
    store: TaskScope,
    /** An action has thrown something that is no answer. That is a bug. */
    private readonly failed: (error: unknown, action: string) => void,
  ) {
    this.scope = { ...store, knownTables: new Map(), sizes: new Sizes(store) };
  }

  /** Calls `done` once, possibly within this call, unless the returned call is cancelled. The request may be changed. */
  call(action: NamedAction, request: Json, caller: Caller, done: (reply: Json | DynamoError) => void): Call {
    const call = new Call(this.scope, action.name, caller);
    call.start(perform(call, action, request), done, (error) => done(this.replyTo(error, call)));
    return call;
  }

  /** The reply to a call that has thrown, or whose reply cannot be encoded. */
  replyTo(error: unknown, call: Pick<Call, "action" | "mayHaveWritten">): DynamoError {
    if (error instanceof DynamoError) return error;
    if (error instanceof AssertionFailure) throw error;
    this.failed(error, call.action);
    if (call.mayHaveWritten) return outcomeUnknown();
    return new DynamoError(
      "InternalServerError",
      "Internal server error. The server's log says more.",
      {},
      500,
    );
  }

  /** For a request that has succeeded: the slot of the first partition of each PartiQL statement, if it names one. */
  slotsOfStatements(request: Json): readonly (number | undefined)[] {
    return statementsIn(request).map((statement) => {
      const table = this.scope.knownTables.get(statement.table);
      return table && slotOfStatement(statement, table);
    });
  }

  stop(): void {
    this.scope.sizes.stop();
  }
}

function* perform(call: Call, action: NamedAction, request: Json): Flow<Json> {
  for (;;) {
    try {
      const reply = action.run(call, request);
      return isFlow(reply) ? yield* reply : reply;
    } catch (error) {
      // A request that does not fit a remembered definition may fit the current one.
      const mayBeStale = error instanceof StaleTable || (isRefusal(error) && !call.mayHaveWritten);
      if (mayBeStale && call.forgetTables()) continue;
      if (!(error instanceof StaleTable)) throw error;
      yield* call.pauseBeforeRetry("The table keeps changing.");
    }
  }
}

function isFlow(reply: Json | Flow<Json>): reply is Flow<Json> {
  return Symbol.iterator in reply;
}

function isRefusal(error: unknown): boolean {
  return (
    error instanceof DynamoError &&
    ["ValidationException", "TransactionCanceledException"].includes(error.type)
  );
}
