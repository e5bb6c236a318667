// Commands that talk to an HTTP port of any node, such as `basalt tokens`: their arguments, help and exit codes.
import { BasaltError } from "../../base/index";
import { loadOptions, optionsHelp } from "../../config/index";
import type { OptionTable, ValuesOf } from "../../config/index";
import { separateArguments } from "../arguments";
import { actionLines, actionNamed } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { ExitCode } from "../serve";

export interface ApiCommand<Options extends OptionTable, Client> {
  readonly name: string;
  readonly options: Options;
  readonly actions: Readonly<Record<string, Action<Client>>>;
  /** Stands in the help before the list of actions. */
  readonly introduction: string;
  client(options: ValuesOf<Options>): Client;
}

/** Runs `basalt NAME WORDS` and returns the exit code. */
export async function runApiCommand<Options extends OptionTable, Client>(
  command: ApiCommand<Options, Client>,
  words: readonly string[],
  line: ClusterCommandLine,
): Promise<number> {
  try {
    const { given, flags } = separateArguments(words);
    const options = loadOptions(command.options, flags, line, command.name);
    const [name, ...rest] = given;
    if (options === "help" || name === undefined) {
      line.print(helpOf(command));
      return options === "help" ? ExitCode.stopped : ExitCode.cannotStart;
    }
    const action = actionNamed(command, name, rest);
    await action.run(command.client(options), rest, (text) => line.print(text));
    return ExitCode.stopped;
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(error.message);
    return ExitCode.cannotStart;
  }
}

function helpOf<Options extends OptionTable, Client>(command: ApiCommand<Options, Client>): string {
  return `Usage: basalt ${command.name} COMMAND [OPTIONS]

${command.introduction}

${actionLines(command.actions)}

Options:
${optionsHelp(command.options)}

Every option can also be set in the environment: --password-file is BASALT_PASSWORD_FILE.
The exit code is 1 if the command failed.
`;
}
