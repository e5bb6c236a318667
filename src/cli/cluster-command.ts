// Commands that talk to a running cluster through the gRPC port of any node, such as `basalt raft`: their arguments, help and exit codes.
import { BasaltError } from "../base/index";
import { loadOptions, nearest, optionsHelp, readTlsFiles } from "../config/index";
import type { ValuesOf, clientOptions, clusterOptions, jobOptions } from "../config/index";
import { AdminClient } from "./admin-client";
import { separateArguments } from "./arguments";
import { ExitCode } from "./serve";

export interface ClusterCommandLine {
  readonly environment: NodeJS.ProcessEnv;
  /** Whether `print` goes to a terminal. */
  readonly isTerminal?: boolean;
  /** Calls `handler` when the user presses Ctrl-C, the first time. */
  readonly onInterrupt?: (handler: () => void) => void;
  print(text: string): void;
  complain(sentence: string): void;
}

export interface Action<Target> {
  /** Names of the arguments. Those in brackets may be left out. */
  readonly arguments: readonly string[];
  readonly meaning: string;
  /** Returns whether all is well. */
  run(target: Target, given: readonly string[], print: (text: string) => void): Promise<boolean>;
}

type Actions<Target> = Readonly<Record<string, Action<Target>>>;

type Options = typeof clusterOptions | typeof clientOptions | typeof jobOptions;

/** `Target` is the part of the cluster on which the actions work. */
export interface ClusterCommand<Target> {
  readonly name: string;
  readonly options: Options;
  /** Options without a value, such as `--json`, with their meanings. */
  readonly switches?: Readonly<Record<string, string>>;
  readonly actions: Actions<Target>;
  /** Stands in the help before the list of actions. */
  readonly introduction: string;
  /** Other failures of this command, behind "if the command failed". */
  readonly failures: string;
  /** `group` and `rate` are there if `options` has them. */
  target(
    client: AdminClient,
    options: {
      readonly address: string;
      readonly group?: number | undefined;
      readonly rate?: number | undefined;
    },
    switches: ReadonlySet<string>,
  ): Target;
}

export const JSON_SWITCH = { "--json": "print JSON instead of text" } as const;

/** Runs `basalt NAME WORDS` and returns the exit code. */
export async function runClusterCommand<Target>(
  command: ClusterCommand<Target>,
  words: readonly string[],
  line: ClusterCommandLine,
): Promise<number> {
  try {
    const switches = new Set(words.filter((word) => Object.hasOwn(command.switches ?? {}, word)));
    const { given, flags } = separateArguments(words.filter((word) => !switches.has(word)));
    const options: ValuesOf<Options> | "help" = loadOptions(command.options, flags, line, command.name);
    const [name, ...rest] = given;
    if (options === "help" || name === undefined) {
      line.print(helpOf(command));
      return options === "help" ? ExitCode.stopped : ExitCode.cannotStart;
    }
    const action = actionNamed(command, name, rest);
    const tls = readTlsFiles(options, Date.now());
    const client = new AdminClient({ secret: options.clusterSecret, tls });
    try {
      const isWell = await action.run(command.target(client, options, switches), rest, (text) =>
        line.print(text),
      );
      return isWell ? ExitCode.stopped : ExitCode.cannotStart;
    } finally {
      client.close();
    }
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(complaintOf(error));
    return ExitCode.cannotStart;
  }
}

export function complaintOf({ code, message }: BasaltError): string {
  return code === "UNAUTHENTICATED"
    ? "The cluster secret is missing or wrong: check --cluster-secret."
    : message;
}

export function actionNamed<Target>(
  { name: command, actions }: { readonly name: string; readonly actions: Actions<Target> },
  name: string,
  given: readonly string[],
): Action<Target> {
  const action = Object.hasOwn(actions, name) ? actions[name] : undefined;
  if (action === undefined) {
    const names = Object.keys(actions);
    const guess = nearest(name, names);
    const hint = guess === undefined ? `use one of ${names.join(", ")}.` : `did you mean ${guess}?`;
    throw new BasaltError("BAD_OPTION", `Unknown command \`${command} ${name}\`: ${hint}`);
  }
  const form = [command, name, ...action.arguments].join(" ");
  const needed = action.arguments.filter((each) => !each.startsWith("[")).length;
  if (given.length < needed) throw usageError(form, `${action.arguments[given.length]} is missing`);
  if (given.length > action.arguments.length) {
    throw usageError(form, `\`${given[action.arguments.length]}\` is one argument too many`);
  }
  return action;
}

/** `form` is the command with the names of its arguments. */
export function usageError(form: string, problem: string): BasaltError {
  return new BasaltError("BAD_OPTION", `The command is \`${form}\`, but ${problem}.`);
}

export function actionLines<Target>(actions: Actions<Target>): string {
  return Object.entries(actions)
    .map(([name, action]) => `  ${[name, ...action.arguments].join(" ").padEnd(28)} ${action.meaning}`)
    .join("\n");
}

function helpOf<Target>({
  name: command,
  options,
  switches = {},
  actions,
  introduction,
  failures,
}: ClusterCommand<Target>): string {
  const switchLines = Object.entries(switches).map(([name, meaning]) => `  ${name.padEnd(28)} ${meaning}\n`);
  return `Usage: basalt ${command} COMMAND [OPTIONS]

${introduction}

${actionLines(actions)}

Options:
${switchLines.join("")}${optionsHelp(options)}

Every option can also be set in the environment: --cluster-secret is BASALT_CLUSTER_SECRET.
The exit code is 1 if the command failed${failures}.
`;
}
