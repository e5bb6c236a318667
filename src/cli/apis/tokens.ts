// `basalt tokens`: replaces the key that signs the tokens of the HTTP APIs.
import { tokenOptions } from "../../config/index";
import { ApiClient } from "./api-client";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { runApiCommand } from "./api-command";
import type { ApiCommand } from "./api-command";

function rotation(revoke: boolean, meaning: string, effect: string): Action<ApiClient> {
  return {
    arguments: [],
    meaning,
    async run(client, _given, print) {
      const id = String(await client.askManager("/api/v1/auth/rotate-keys", { revoke }, "key_id"));
      print(`Key ${id} signs all new tokens. ${effect}\n`);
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

const COMMAND: ApiCommand<typeof tokenOptions, ApiClient> = {
  name: "tokens",
  options: tokenOptions,
  actions: ACTIONS,
  introduction:
    "A login at the router or the manager gives a token. These commands need a user with the role admin. Any node will do.",
  client: (options) => new ApiClient(options, "manager"),
};

/** Runs `basalt tokens WORDS` and returns the exit code. */
export function runTokens(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runApiCommand(COMMAND, words, line);
}
