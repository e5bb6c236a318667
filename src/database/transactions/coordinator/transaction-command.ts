// A client's command, as the coordinator of its transaction runs it. `protocols/redis/` implements it.
import type { Span } from "../../../base/primitives/index";
import type { Evaluator } from "../../kv/index";
import type { Effect } from "../effects";
import type { TransactionKey } from "../protocol";

/** Of all outcomes but `committed` and `unknown`, a client may be sure that the command has had no effect. */
export type TransactionEnd =
  | "committed"
  | "unknown"
  | "leaderless"
  | "contended"
  | "tooLarge"
  | "declined"
  | "waiting";

/** Commands that pass no data from one group to another, divided among the groups. */
export interface DividedCommands {
  /** The encoded commands of each group. */
  readonly parts: ReadonlyMap<number, Buffer>;
  /** A command or a MULTI has keys in several groups. Otherwise each part may see the time of its own group. */
  readonly needsOneTime: boolean;
  /** Gets the replies of each group. They are true once the transaction is committed. */
  readonly replies: Map<number, Buffer>;
}

export interface TransactionCommand {
  /** Present if the command replaces its keys, whatever they hold. Then nothing is read or evaluated. */
  readonly blindEffects?: readonly Effect[] | undefined;
  /** If present, the leaders evaluate the command. Each attempt calls this. It returns undefined if the current routes do not allow that. */
  readonly divide?: (() => DividedCommands | undefined) | undefined;
  /** The command expects to meet others, so even its first attempt locks its keys. */
  readonly locksFirst?: boolean;
  /** The caller has a slower way. So the transaction is `declined` if a leader is missing, or after several refusals. */
  readonly mayBeDeclined?: boolean;
  /** The keys that the command names. */
  readonly keys: readonly TransactionKey[];
  /**
   * Runs the command from its start. Calls `replied` when the reply is complete and its effects are committed. It may be called
   * again after `drop`.
   */
  run(evaluator: Evaluator, replied: () => void): void;
  /** If present, this is called instead of `run`, when all keys are locked. The command then needs no evaluator. */
  holdAllKeys?(replied: () => void): void;
  /** The last run has not happened. */
  drop(): void;
  /** The last run has found nothing, and the command should run again when one of its keys has changed. */
  readonly mustWait: boolean;
  /** Whether `mustWait` can be true. */
  readonly mayWait: boolean;
  /** Commands of the same kind probably read the same rows (habits.ts). Absent if nothing is to be learned from the command. */
  readonly kind?: string | undefined;
  /** Present if the command is traced. */
  readonly span?: Span | undefined;
}
