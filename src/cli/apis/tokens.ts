// `basalt tokens`: replaces the key that signs the tokens of the HTTP APIs.
import { BasaltError } from "../../base/index";
import { loadOptions, optionsHelp, tokenOptions } from "../../config/index";
import { ApiClient } from "./api-client";
import { separateArguments } from "../arguments";
import { actionLines, actionNamed } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { ExitCode } from "../serve";

function rotation(revoke: boolean, meaning: string, effect: string): Action<ApiClient> {
  return {
    arguments: [],
    meaning,
    async run(client, _given, print) {
      const { status, reply } = await client.post("/api/v1/auth/rotate-keys", {}, { revoke });
      const { key_id, error } = reply as { key_id?: string; error?: { message?: string } };
      if (status !== 200 || key_id === undefined)
        throw new BasaltError(
          "REFUSED",
          error?.message ?? `${client.url.origin} is no manager. Check --endpoint.`,
        );
      print(`Key ${key_id} signs all new tokens. ${effect}\n`);
      return true;
    },
  };
}

const ACTIONS: Readonly<Record<string, Action<ApiClient>>> = {
  rotate: rotation(
    false,
    "sign with a new key; earlier tokens stay valid",
    "Earlier ones hold until they expire.",
  ),
  revoke: rotation(true, "sign with a new key, and end all tokens", "No node accepts an earlier one."),
};

const HELP = `Usage: basalt tokens COMMAND [OPTIONS]

A login at the router or the manager gives a token. These commands need a user with the role admin. Any node will do.

${actionLines(ACTIONS)}

Options:
${optionsHelp(tokenOptions)}

Every option can also be set in the environment: --password-file is BASALT_PASSWORD_FILE.
The exit code is 1 if the command failed.
`;

/** Runs `basalt tokens WORDS` and returns the exit code. */
export async function runTokens(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  try {
    const { given, flags } = separateArguments(words);
    const options = loadOptions(tokenOptions, flags, line.environment, "tokens");
    const [name, ...rest] = given;
    if (options === "help" || name === undefined) {
      line.print(HELP);
      return options === "help" ? ExitCode.stopped : ExitCode.cannotStart;
    }
    const action = actionNamed({ name: "tokens", actions: ACTIONS }, name, rest);
    await action.run(new ApiClient(options, "manager"), rest, (text) => line.print(text));
    return ExitCode.stopped;
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(error.message);
    return ExitCode.cannotStart;
  }
}
