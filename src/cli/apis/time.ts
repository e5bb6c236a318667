// `basalt time`: the way back for a cluster whose time is far ahead.
import { tokenOptions } from "../../config/index";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { ApiClient } from "./api-client";
import { runApiCommand } from "./api-command";
import type { ApiCommand } from "./api-command";

const reset: Action<ApiClient> = {
  arguments: [],
  meaning: "set the time of all shards back to the clocks of the machines",
  async run(client, _given, print) {
    const shards = (await client.askManager("/api/v1/time/reset", {}, "shards")) as string[];
    print(
      shards.length === 0
        ? "No shard's time is far ahead. Nothing has changed.\n"
        : `Keys expire again. The time was ahead in these shards: ${shards.join(", ")}.\n`,
    );
    return true;
  },
};

const COMMAND: ApiCommand<typeof tokenOptions, ApiClient> = {
  name: "time",
  options: tokenOptions,
  actions: { reset },
  introduction:
    "After most clocks were far ahead, the cluster's time stands still and no key expires. Correct the clocks first.\n" +
    "This command needs a user with the role admin. Any node will do.",
  client: (options) => new ApiClient(options, "manager"),
};

/** Runs `basalt time WORDS` and returns the exit code. */
export function runTime(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runApiCommand(COMMAND, words, line);
}
