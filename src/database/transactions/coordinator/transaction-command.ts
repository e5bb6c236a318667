// A client's command, as the coordinator of its transaction runs it. `protocols/redis/` implements it.
import type { Span } from "../../../base/primitives/index";
import type { ValueHeader } from "../../../storage/engine/index";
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
  | "readOnly"
  | "waiting";

/** A faster form of a command whose effects follow directly from the headers of its keys. */
export interface ShortForm {
  /** The command replaces its keys, whatever they hold. So nothing is read. */
  readonly isBlind: boolean;
  /** `headers` are those of the command's keys. undefined: the command has to run. */
  effectsOf(headers: readonly (ValueHeader | null)[]): readonly Effect[] | undefined;
}

export interface TransactionCommand {
  readonly short: ShortForm | undefined;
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
