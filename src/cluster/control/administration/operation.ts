// An entry of the table of operations, and how it runs.
import type { Right } from "../../../database/access/index";
import { assert } from "../../../base/primitives/index";
import type { Answer } from "../../peers/index";
import type { AdministeredNode } from "./administered-node";
import type { Fields } from "./manager/forms";
import type { Manager } from "./manager/manager";
import type { OperationRoute } from "./manager/route";
import type { Message, MessageFields, ValueOf } from "./message";
import { refused } from "./refusals";
import type { Answered } from "./refusals";

type Answering<Output> = Answer<Output> | Promise<Answer<Output>>;
/** Sends an input to the node that `runsOn` names. Released nodes expect its JSON unchanged. */
export type Send = <Output>(input: unknown) => Promise<Output>;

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
  /** Where the manager sends `run`. By default it waits for a leader of group 1. A read with `currentLeader` does not wait. */
  readonly runsOn?: "currentLeader" | "anyNode";
  readonly routes?: readonly OperationRoute[];
  /** Set by `service`. */
  readonly service?: { readonly file: string; readonly name: string };
  /** Does the work on one node, for gRPC or for any node's manager. */
  readonly run?: (node: AdministeredNode, input: never) => Answering<unknown>;
  /** Serves the routes on the node that was asked. Default: `send(input)`. */
  readonly manage?: (manager: Manager, input: never, send: Send) => unknown;
}

type NoFields = Record<never, never>;
type OutputOf<F extends MessageFields> = keyof F extends never ? unknown : ValueOf<F>;

/** Checks `run` against the messages, and the routes against `manage`, or else `run`. The result's type has only a given `run` and right. */
export function operation<
  Result extends Answering<OutputOf<O>> = never,
  I extends MessageFields = NoFields,
  O extends MessageFields = NoFields,
  R extends Right | undefined = undefined,
  RunInput extends ValueOf<I, null> = ValueOf<I, null>,
  Input = RunInput,
  Output = Answered<() => Result>,
>(
  entry: Pick<AdminOperation, "audit" | "runsOnStandby" | "runsOn"> & {
    readonly input?: Message<I> | I;
    readonly output?: Message<O> | O;
    readonly right?: R;
    readonly routes?: NoInfer<readonly OperationRoute<Input, Awaited<Output>, Input>[]>;
    readonly run?: (node: AdministeredNode, input: RunInput) => Result;
    readonly manage?: (manager: Manager, input: Input, send: Send) => Output;
  },
) {
  type Running = [Result] extends [never] ? unknown : Required<Pick<typeof entry, "run">>;
  return entry as NoInfer<Running & (R extends Right ? { readonly right: R } : unknown)>;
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
  assert(run !== undefined, "an operation that a port or another node calls has a `run`");
  const standby = node.standby();
  if (standby === undefined) return run(node, input);
  if (audit !== undefined && runsOnStandby !== true) return ON_STANDBY;
  return standby.whenBetweenSteps().then(() => run(node, input));
}
