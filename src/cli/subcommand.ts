// A subcommand of `basalt` is data. Its parser, its help and its completion are made from it.
import type { BasaltError } from "../base/primitives/index";
import { environmentName, optionName } from "../base/config/index";
import type { ConfigSources, OptionTable, ValuesOf } from "../base/config/index";
import type { Output } from "../tools/terminal/index";

/** A command's view of its process. Tests replace it. */
export interface Terminal extends Output {
  readonly environment: NodeJS.ProcessEnv;
  /** Calls `handler` when the user presses Ctrl-C, the first time. Without it, Ctrl-C ends the process. */
  readonly onInterrupt?: (handler: () => void) => void;
  /** Resolves with undefined at the end of the input. */
  readonly readLine?: () => Promise<string | undefined>;
  readonly complain: (sentence: string) => void;
}

/** One run of a command. */
export interface Invocation<Options> extends Terminal {
  /** The last word of the command's name: `status` for `basalt raft status`. */
  readonly action: string;
  readonly options: Options;
  /** The options without a value that were given, such as `--json`. */
  readonly switches: ReadonlySet<string>;
  /** The error for a wrong argument: "The command is `raft remove ID`, but PROBLEM." */
  readonly misuse: (problem: string) => BasaltError;
}

/** A number is the exit code. false stands for the code 1, and so does a thrown BasaltError, whose message is shown. */
export type Outcome = number | boolean | void;

export interface Runnable<Target> {
  run(target: Target, ...given: string[]): Outcome | Promise<Outcome>;
}

/** The key has the name and the arguments, such as `add ID [learner]`. An argument in brackets may be left out. */
export type Actions<Target> = Readonly<Record<string, Runnable<Target> & { readonly meaning: string }>>;

export interface Described<Table extends OptionTable> {
  /** Follows the command's name in its help. Default: COMMAND [OPTIONS]. */
  readonly usage?: string;
  readonly description: string;
  /** Ends the help. */
  readonly epilogue?: string;
  readonly options: Table;
  /** Options without a value, with their meanings. */
  readonly switches?: Readonly<Record<string, string>>;
  /** Only for a command that takes `--config`. It replaces the usual reading of flags and environment. */
  readonly loadWithFile?: (sources: ConfigSources) => ValuesOf<Table>;
  /** Replaces the usual sentence about wrong arguments. undefined shows the help instead. */
  readonly misused?: (given: readonly string[]) => string | undefined;
}

export type Subcommand<Table extends OptionTable = OptionTable> = Described<Table> &
  (
    | (Runnable<Invocation<ValuesOf<Table>>> & { readonly argument?: string })
    | { readonly actions: Actions<Invocation<ValuesOf<Table>>> }
  );

/** Checks a subcommand where it is defined, and infers the type of its options. */
export function subcommand<Table extends OptionTable>(definition: Subcommand<Table>): Subcommand {
  return definition;
}

/** A subcommand's code is loaded only when it is needed, so help and version appear at once. */
export type Loader = () => Promise<Subcommand> | Subcommand;

/** The end of the help for a command with several actions. `failures` continues "if the command failed". */
export function epilogueOf(example: string, failures = ""): string {
  return `Every option can also be set in the environment: --${optionName(example)} is ${environmentName(example)}.
The exit code is 1 if the command failed${failures}.`;
}
