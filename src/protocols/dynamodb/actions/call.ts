// One request, as its action sees it: the task that runs its operations, its caller, and the tables that it names.
import type { AuditEvent } from "../../../database/access/index";
import type { Json } from "../requests/shapes";
import {
  DynamoError,
  OUTCOME_UNKNOWN,
  STALE,
  TOO_LARGE,
  TRANSACTION_TOO_LARGE,
  Task,
  changeTable,
  invalid,
  isRestoring,
  notFound,
} from "../store/index";
import type { Flow, Table, TaskScope } from "../store/index";
import type { Sizes } from "./sizes";

/** Throws a DynamoError to refuse the request. It may be started again until it has changed something. */
export type Action = (call: Call, request: Json) => Flow<Json> | Json;

/** `manage` creates, changes or deletes the table itself. `administer` concerns access keys. */
export type Access = "read" | "write" | "manage" | "administer";

export interface Caller {
  /** The host and port by which the client has reached this node. */
  readonly endpoint: string;
  /** From the signature of the request. */
  readonly region?: string | undefined;
  /** Absent where there are no users. */
  readonly hasUser?: (name: string) => boolean;
  readonly audit?: (event: Omit<AuditEvent, "user" | "via">) => Promise<void> | undefined;
  /** Throws a DynamoError unless the caller may do that. Without a table, the action concerns no single one. */
  authorize(action: string, access: Access, table: string | undefined): void;
}

/** The state that the calls on one node share. */
export interface CallScope extends TaskScope {
  /** Definitions by name. They may be old, so they only help to find the rows. Leaders have the last word. */
  readonly knownTables: Map<string, Table>;
  readonly sizes: Sizes;
}

/** A table that the action has used is gone. Nothing was changed, and the action starts again. */
export class StaleTable extends Error {}

/** Throws `StaleTable` if an operation has not found its table, and a DynamoError if its items are too large. */
export function unlessStale<Output>(output: Output | typeof STALE | typeof TOO_LARGE): Output {
  if (output === TOO_LARGE) throw invalid(TRANSACTION_TOO_LARGE);
  if (output === STALE) throw new StaleTable();
  return output;
}

const MAX_KNOWN_TABLES = 4096;

export class Call extends Task {
  /** `unused`: no definition has come from the node's memory yet. `distrusted`: an earlier try has failed with one. */
  private memory: "unused" | "used" | "distrusted" = "unused";
  /** The definitions that this try has got from the leader. */
  private current: Map<string, Table> | undefined;

  constructor(
    override readonly scope: CallScope,
    /** Such as "PutItem". */
    readonly action: string,
    readonly caller: Caller,
  ) {
    super(scope);
  }

  /** For ARNs and stream records. */
  get region(): string {
    return this.caller.region ?? "local";
  }

  authorize(access: Access, table?: string): void {
    this.caller.authorize(this.action, access, table);
  }

  /** The definition of a table, possibly an old one. Checks the caller's rights. */
  *table(name: string, access: Access): Flow<Table> {
    const current = this.current?.get(name);
    const known = current ?? (this.memory === "distrusted" ? undefined : this.scope.knownTables.get(name));
    if (known === undefined) return yield* this.usableTable(name, access);
    this.authorize(access, name);
    if (current === undefined) this.memory = "used";
    return known;
  }

  /** The same, from the leader. */
  *usableTable(name: string, access: Access): Flow<Table> {
    const table = yield* this.currentTable(name, access, notFound);
    if (isRestoring(table)) throw notFound(`Table: ${name} is being restored`);
    return table;
  }

  /** Also that of a table which is being restored. */
  *currentTable(name: string, access: Access, missing = () => tableNotFound(name)): Flow<Table> {
    this.authorize(access, name);
    const table = yield* this.run(this.operations.readTable, name);
    this.remember(name, table);
    if (table === null) throw missing();
    if (!isRestoring(table)) {
      this.current ??= new Map();
      this.current.set(name, table);
    }
    return table;
  }

  /** See `changeTable` in the store. Checks the caller's rights. */
  *changeTable(name: string, change: (table: Table | null) => Table | null): ReturnType<typeof changeTable> {
    this.authorize("manage", name);
    const changed = yield* changeTable(this, name, change);
    this.remember(name, changed.after);
    return changed;
  }

  /** Changes a table that must exist. */
  *updateTable(name: string, change: (table: Table) => Table): Flow<Table> {
    const { after } = yield* this.changeTable(name, (table) => {
      if (table === null) throw tableNotFound(name);
      if (isRestoring(table))
        throw new DynamoError("ResourceInUseException", `Table is being restored: ${name}`);
      return change(table);
    });
    return after!;
  }

  /** Makes the next try ask the leader. Returns false if this one has done so for all its tables. */
  forgetTables(): boolean {
    const wasUsed = this.memory === "used";
    this.memory = "distrusted";
    this.current = undefined;
    return wasUsed;
  }

  private remember(name: string, table: Table | null): void {
    const { knownTables } = this.scope;
    if (knownTables.size >= MAX_KNOWN_TABLES) knownTables.clear();
    if (table === null || isRestoring(table)) knownTables.delete(name);
    else knownTables.set(name, table);
  }
}

export function tableNotFound(name: string): Error {
  return notFound(`Table: ${name} not found`);
}

/** The action fills it in as soon as it knows these. */
export interface Note {
  resourceId: string;
  detail: string;
}

/** Records an action in the audit log. The reply to a change waits until its entry is durable. */
export function audited(action: string, run: (call: Call, body: Json, note: Note) => Flow<Json>): Action {
  return function* (call, body) {
    const note = { resourceId: "", detail: "" };
    const record = function* (error?: string): Flow<void> {
      const stored = call.caller.audit?.({ action, ...note, error, mayHaveRun: error === OUTCOME_UNKNOWN });
      if (stored !== undefined) yield (resume) => void stored.then(resume);
    };
    try {
      const reply = yield* run(call, body, note);
      yield* record();
      return reply;
    } catch (error) {
      if (error instanceof DynamoError) yield* record(error.type);
      throw error;
    }
  };
}
