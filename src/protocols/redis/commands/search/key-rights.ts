// Search commands name no keys, so they ask for the user's rights to those that they find.

import type { User } from "../../../../database/access/index";
import type { ByteString } from "../../../../base/primitives/index";

/** The globs of the keys that the user may read or write by this command. undefined if these are all. */
export function keysAllowed(
  user: User,
  command: string,
  use: "mayRead" | "mayWrite",
): readonly ByteString[] | undefined {
  if (user.allowsAll) return undefined;
  const selectors = user.rules.selectors.filter(({ commands }) => commands.allows(command, undefined));
  if (selectors.some(({ allowsAllKeys }) => allowsAllKeys)) return undefined;
  return selectors.flatMap(({ keys }) => keys.filter((key) => key[use]).map(({ pattern }) => pattern));
}
