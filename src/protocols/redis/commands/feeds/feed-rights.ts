// A feed reads keys on behalf of its creator. So FEED needs the rights of the commands that would do the same by hand.
import type { User } from "../../../../database/access/index";
import { Glob } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { FeedDefinition } from "../../../../database/kv/index";
import { keysAllowed } from "../search/key-rights";

/** Every entry shows the name, type and expiry of a key. */
const FOR_ENTRIES = ["scan", "type", "pttl"];
/** One for each type whose values entries show. */
const FOR_VALUES = ["get", "hgetall", "lrange", "smembers", "zrange", "json.get"];
const FOR_STREAM = { create: "xadd", mark: "xadd", delete: "del" } as const;

export type FeedChange = keyof typeof FOR_STREAM;

/** The error to reply with, unless the user may read all that the feed would show. */
export function readingRefusal(
  user: User,
  { match, valueBytes }: Pick<FeedDefinition, "match" | "valueBytes">,
  hasDatabases: boolean,
): string | undefined {
  const missing = ["feed|create", ...FOR_ENTRIES, ...(valueBytes > 0 ? FOR_VALUES : [])].find(
    (command) => !mayUse(user, command, "mayRead", match),
  );
  if (missing !== undefined) return `NOPERM No permissions to read all keys of the feed${withName(missing)}`;
  if (!hasDatabases || user.rules.selectors.some(({ commands }) => commands.allows("select", undefined)))
    return undefined;
  return `NOPERM No permissions to read all databases of the feed${withName("select")}`;
}

/** The error to reply with, unless the user may do this to the stream. */
export function writingRefusal(user: User, change: FeedChange, stream: ByteString): string | undefined {
  const missing = [`feed|${change}`, FOR_STREAM[change]].find(
    (command) => !mayUse(user, command, "mayWrite", stream),
  );
  return missing && `NOPERM No permissions to write the stream of the feed${withName(missing)}`;
}

/** FEED LIST tells of a stream, so it needs some right to that key. */
export function maySee(user: User, stream: ByteString): boolean {
  return mayUse(user, "feed|list", "mayRead", stream) || mayUse(user, "feed|list", "mayWrite", stream);
}

function withName(command: string): string {
  return command.startsWith("feed|") ? "" : ` with the '${command}' command`;
}

function mayUse(user: User, command: string, use: "mayRead" | "mayWrite", match: ByteString): boolean {
  return keysAllowed(user, command, use)?.some((pattern) => covers(pattern, match)) !== false;
}

/** Whether a user's pattern certainly allows every key that a feed's pattern matches. */
function covers(allowed: ByteString, match: ByteString): boolean {
  if (allowed === match) return true;
  const [, literal = "", rest] = /^([^*?[\\]*)([^]*)$/.exec(match)!;
  if (rest === "") return new Glob(allowed).matches(literal);
  return /^[^*?[\\]*\*$/.test(allowed) && literal.startsWith(allowed.slice(0, -1));
}
