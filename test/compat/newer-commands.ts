// The commands that Debian's redis-server 7.0.15 does not know, or describes differently. test/long/current-servers.test.ts compares them
// with current servers.
import { documentation } from "../../src/protocols/redis/documentation/index";
import { ALL_COMMANDS, CommandTable } from "../../src/protocols/redis/index";

const DOCUMENTED = documentation();

/** Full names, such as "client|setinfo". */
export const ADDED_COMMANDS: readonly string[] = new CommandTable(ALL_COMMANDS).everyCommand
  .filter(({ name }) => parseFloat(DOCUMENTED.get(name)!.since) > 7 || /^sentinel|\./.test(name))
  .map(({ name }) => name);

/** These have further options. */
const EXTENDED_COMMANDS: readonly string[] = [
  "zrank",
  "zrevrank",
  "hscan",
  "set",
  "client|kill",
  "xadd",
  "xtrim",
  "xreadgroup",
  "bitop",
  "zunion",
  "zunionstore",
  "zinter",
  "zinterstore",
];

/** Redis 7.0 has the flag `noscript` for them, and later versions do not. */
export const ALLOWED_IN_SCRIPTS = ["blmove", "blpop", "brpop", "brpoplpush", "bzpopmax", "bzpopmin", "wait"];

export function isNewer(name: string): boolean {
  return ADDED_COMMANDS.includes(name) || EXTENDED_COMMANDS.includes(name);
}
