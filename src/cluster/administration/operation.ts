// An entry of the table of operations, and how it runs.
import type { Right } from "../../access/index";
import type { Answer } from "../../peers/index";
import type { AdministeredNode } from "./administered-node";
import type { Message, MessageFields, ValueOf } from "./message";
import { refused } from "./refusals";

export type Fields = Readonly<Record<string, unknown>>;
type Answering<Output> = Answer<Output> | Promise<Answer<Output>>;

/** A call of the manager's API. Input that is not fixed or in the path comes from the query of a GET, or else from the body. */
export interface OperationRoute<Input = Fields, Output = Fields> {
  /** The method and the path below /api/v1. A part such as `{id}` is the field of the input with that JSON name. */
  readonly request: `${"GET" | "POST" | "PUT" | "DELETE"} /${string}`;
  readonly summary: string;
  /** For OpenAPI and the client library. Default: the operation's name. */
  readonly name?: string;
  readonly fixed?: Partial<Input>;
  /** Replies with this field of the output alone. */
  readonly only?: keyof Output;
  /** Replies with one of the manager's views instead of the output. */
  readonly view?: "node" | "failoverStatus" | "job";
}

export interface AdminOperation {
  /** Plain fields make a message with a name such as `PinLeadersRequest` or `PinLeadersResponse`. Default: no fields. */
  readonly input?: Message | MessageFields;
  readonly output?: Message | MessageFields;
  /** Without one, the manager does not offer the operation, and the admin port requires an admin who may change users. */
  readonly right?: Right;
  /** The audit entry of a change, or undefined if this call changes nothing. Fields may be missing, because refusals are recorded, too. */
  readonly audit?: (input: Fields, output: Fields) => readonly [action: string, id?: unknown] | undefined;
  /** A standby refuses all other operations that have an audit entry. */
  readonly runsOnStandby?: true;
  /** Where the manager runs it. By default it waits for a leader of group 1. A read with `currentLeader` does not wait. */
  readonly runsOn?: "currentLeader" | "anyNode";
  readonly routes?: readonly OperationRoute[];
  /** Set by `service`. */
  readonly service?: { readonly file: string; readonly name: string };
  readonly run: (node: AdministeredNode, input: never) => Answering<unknown>;
}

type NoFields = Record<never, never>;
type OutputOf<F extends MessageFields> = keyof F extends never ? object | undefined : ValueOf<F>;

/** Checks `run` and the routes against the messages. The result's type tells whether the entry has a right. */
export function operation<
  Result extends Answering<OutputOf<O>>,
  I extends MessageFields = NoFields,
  O extends MessageFields = NoFields,
  R extends Right | undefined = undefined,
>(
  entry: Pick<AdminOperation, "audit" | "runsOnStandby" | "runsOn"> & {
    readonly input?: Message<I> | I;
    readonly output?: Message<O> | O;
    readonly right?: R;
    readonly routes?: NoInfer<readonly OperationRoute<ValueOf<I>, O>[]>;
    readonly run: (node: AdministeredNode, input: NoInfer<ValueOf<I, null>>) => Result;
  },
) {
  return entry as Pick<typeof entry, "run"> & (R extends Right ? { readonly right: R } : unknown);
}

/** Makes the operations the methods of a gRPC service. `file` names its schema in server reflection, and `name` includes the package. */
export function service<T extends Record<string, AdminOperation>>(file: string, name: string, entries: T): T {
  const served = Object.entries(entries).map(([key, entry]) => [key, { ...entry, service: { file, name } }]);
  return Object.fromEntries(served) as T;
}

export const ON_STANDBY = refused(
  "FAILED_PRECONDITION",
  "This node is a standby. Make the change on its primary, or run: basalt standby promote",
);

/** All ports run operations through this. */
export function perform(
  { audit, run, runsOnStandby }: AdminOperation,
  node: AdministeredNode,
  input: never,
): Answering<unknown> {
  const standby = node.standby();
  if (standby === undefined) return run(node, input);
  if (audit !== undefined && runsOnStandby !== true) return ON_STANDBY;
  return standby.whenBetweenSteps().then(() => run(node, input));
}
