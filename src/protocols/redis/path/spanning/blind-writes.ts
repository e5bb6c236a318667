// MSET and plain SET replace their keys, whatever these hold. So their effects follow from their words, and their transaction needs only the prepare.
import type { ByteString } from "../../../../base/primitives/index";
import type { Effect } from "../../../../database/transactions/index";
import {
  INLINE_STRING_MAX_BYTES,
  ValueEncoding,
  ValueType,
  encodeValueHeader,
  headerKey,
} from "../../../../storage/engine/index";
import type { CommandContext } from "../../table/context";
import type { QueuedCommand } from "../transaction-state";

/** Whether the command only puts short strings. Its reply is OK. */
export function isBlind({ args, command: { name } }: QueuedCommand<CommandContext>): boolean {
  if (name === "mset" ? args.count % 2 === 0 : name !== "set" || args.count !== 3) return false;
  for (let at = 2; at < args.count; at += 2) if (args.length(at) > INLINE_STRING_MAX_BYTES) return false;
  return true;
}

export function blindEffectsOf(
  commands: readonly QueuedCommand<CommandContext>[],
  database: number,
): Effect[] {
  const effects: Effect[] = [];
  for (const { args } of commands) {
    for (let at = 1; at < args.count; at += 2)
      effects.push({
        kind: "put",
        key: headerKey(database, args.string(at)),
        value: shortString(args.string(at + 1)),
      });
  }
  return effects;
}

/** The group gives it a version. */
function shortString(rest: ByteString): ByteString {
  return encodeValueHeader({
    type: ValueType.string,
    encoding: ValueEncoding.inline,
    expiryMs: 0,
    versionMs: 0,
    versionCounter: 0,
    length: rest.length,
    rest,
  });
}
