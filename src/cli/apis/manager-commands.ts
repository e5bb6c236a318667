// The commands that call the manager's port: `basalt tokens` and `basalt time`.
import { tokenOptions } from "../../base/config/index";
import type { ValuesOf } from "../../base/config/index";
import { epilogueOf, subcommand } from "../subcommand";
import type { Invocation } from "../subcommand";
import { askManager } from "./api-client";
import { withPortOf } from "./node-ports";

/** Replaces the key that signs the tokens of the HTTP APIs. */
export const TOKENS = subcommand({
  description:
    "A login at the router or the manager gives a token. These commands need a user with the role admin. Any node will do.",
  epilogue: epilogueOf("passwordFile"),
  options: tokenOptions,
  actions: {
    rotate: {
      meaning: "sign with a new key; earlier tokens stay valid",
      run: (call) => rotateKeys(call, false, "Earlier ones hold until they expire."),
    },
    revoke: {
      meaning: "sign with a new key, and end all tokens",
      run: (call) => rotateKeys(call, true, "No node accepts an earlier one."),
    },
  },
});

async function rotateKeys(
  call: Invocation<ValuesOf<typeof tokenOptions>>,
  revoke: boolean,
  effect: string,
): Promise<void> {
  const options = await withPortOf(call, "manager");
  const id = String(await askManager(options, "/api/v1/auth/rotate-keys", { revoke }, "key_id"));
  call.print(`Key ${id} signs all new tokens. ${effect}\n`);
}

/** The way back for a cluster whose time is far ahead. */
export const TIME = subcommand({
  description: `After most clocks were far ahead, the cluster's time stands still and no key expires. Correct the clocks first.
This command needs a user with the role admin. Any node will do.`,
  epilogue: epilogueOf("passwordFile"),
  options: tokenOptions,
  actions: {
    reset: {
      meaning: "set the time of all shards back to the clocks of the machines",
      async run(call) {
        const options = await withPortOf(call, "manager");
        const shards = (await askManager(options, "/api/v1/time/reset", {}, "shards")) as string[];
        call.print(
          shards.length === 0
            ? "No shard's time is far ahead. Nothing has changed.\n"
            : `Keys expire again. The time was ahead in these shards: ${shards.join(", ")}.\n`,
        );
      },
    },
  },
});
