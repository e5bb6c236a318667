// Rights for protocols other than Redis. A request counts as the Redis command that does the same, so one set of rules covers all
// ports. Example: `+@read ~app:*` allows a get of "app:1" and a scan of ["app:", "app;"), but no put, and no scan of all keys.
import { prefixEnd } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { DeniedCall } from "./api-login";
import type { Selector } from "./selector";
import type { User } from "./user-rules";

/** Why the user may not read a key by `get`, or change it by any other command. Without a key, only the command counts. */
export function denialOfKey(user: User, command: string, key?: ByteString): DeniedCall | undefined {
  if (user.allowsAll) return undefined;
  const allowsKey = ({ allowsAllKeys, keys }: Selector): boolean =>
    key === undefined ||
    allowsAllKeys ||
    keys.some(({ glob, mayRead, mayWrite }) => (command === "get" ? mayRead : mayWrite) && glob.matches(key));
  return denialOf(user, [command], key ?? "", allowsKey);
}

/**
 * Why the user may not read the keys [start, end). An empty end is unbounded. One pattern of the form `prefix*` must cover the whole
 * range, so the answer does not depend on the keys that exist.
 */
export function denialOfRange(user: User, start: ByteString, end: ByteString): DeniedCall | undefined {
  if (user.allowsAll) return undefined;
  const allowsRange = ({ allowsAllKeys, keys }: Selector): boolean =>
    allowsAllKeys || keys.some(({ pattern, mayRead }) => mayRead && covers(pattern, start, end));
  return denialOf(user, ["get", "scan"], start, allowsRange);
}

function covers(pattern: ByteString, start: ByteString, end: ByteString): boolean {
  const [, literal] = /^((?:[^*?[\\]|\\.)*)\*$/s.exec(pattern) ?? [];
  if (literal === undefined) return false;
  const prefix = literal.replace(/\\(.)/gs, "$1");
  const bound = prefixEnd(prefix);
  return start >= prefix && (bound === undefined || (end !== "" && end <= bound));
}

/** One selector must allow all of it. */
function denialOf(
  { name, rules }: User,
  commands: readonly string[],
  key: ByteString,
  allowsKeys: (selector: Selector) => boolean,
): DeniedCall | undefined {
  const selectors = rules.selectors.filter((selector) =>
    commands.every((command) => selector.commands.allows(command, undefined)),
  );
  if (selectors.length === 0) return { reason: "command", object: commands.join(" and "), user: name };
  return selectors.some(allowsKeys) ? undefined : { reason: "key", object: key, user: name };
}
