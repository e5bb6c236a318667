// The limit on key lengths, checked for every command by the key positions in the command table. So no command function
// has to. Only a request of more than 64 KiB can contain a key beyond the limit, so most requests need one comparison.
import type { Arguments } from "../../../../formats/resp/index";
import { MAX_KEY_BYTES } from "../../../../storage/engine/index";
import { LONG_NAME_BYTES, MAX_LONG_NAMES } from "../../long-name-limit";
import type { CommandSpec } from "../../table/command";
import { keyPositions } from "../../table/command-keys";

/**
 * The length of V8's longest string, because commands may convert an argument to a string. Redis allows 24 bytes more.
 */
const MAX_WORD_BYTES = 0x1fff_ffe8;

/** True if the request is long enough to contain a key beyond the limit. This is cheap, and done for every command. */
export function isLong(args: Arguments): boolean {
  return args.end(args.count - 1) - args.start(0) > MAX_KEY_BYTES;
}

/** True if a key of the command is beyond the limit. */
export function hasTooLongKey(spec: CommandSpec, args: Arguments): boolean {
  return keyPositions(spec, args).some((at) => args.length(at) > MAX_KEY_BYTES);
}

/** True if an argument is too long for a string. */
export function hasTooLongWord(args: Arguments): boolean {
  if (args.end(args.count - 1) - args.start(0) <= MAX_WORD_BYTES) return false;
  for (let i = 0; i < args.count; i++) if (args.length(i) > MAX_WORD_BYTES) return true;
  return false;
}

/** Whether a command that remembers its names has too many long ones. */
export function hasTooManyLongNames({ name, flags }: CommandSpec, args: Arguments): boolean {
  if (!flags.includes("blocking") && name !== "watch" && name !== "tracking") return false;
  let count = 0;
  for (let i = 1; i < args.count; i++) if (args.length(i) >= LONG_NAME_BYTES) count++;
  return count > MAX_LONG_NAMES;
}
