// Decides whether a user may run a command, with its keys and channels. One selector must allow all of it.
import type { ByteString } from "../../../base/primitives/index";
import type { Arguments } from "../../../formats/resp/index";
import type { CommandSpec } from "../table/command";
import { usedKeys } from "../table/key-access";
import type { UsedKey } from "../table/key-access";
import type { Selector, User } from "../../../database/access/index";

export type DenialKind = "command" | "key" | "channel";

export interface Denial {
  readonly kind: DenialKind;
  /** The key, the channel, or the full name of the command. */
  readonly object: ByteString;
}

/** A command or subcommand of the command table. */
export interface CheckedCommand {
  readonly name: string;
  readonly spec: CommandSpec;
  readonly needsNoAuthentication: boolean;
}

/** With several selectors, the reason is that of the one that came closest. */
const CLOSENESS: Readonly<Record<DenialKind, number>> = { command: 0, key: 1, channel: 2 };

interface Obstacle {
  readonly kind: DenialKind;
  /** The position of the key or channel. */
  readonly at: number;
}

/** Why the user may not run the command, or undefined if it may. The command's name is at `nameAt`. */
export function denialOf(
  { allowsAll, rules }: User,
  command: CheckedCommand,
  args: Arguments,
  nameAt = 0,
): Denial | undefined {
  if (allowsAll) return undefined;
  let keys: readonly UsedKey[] | undefined;
  const findKeys = (): readonly UsedKey[] => {
    keys ??= keysOf(command.spec, args, nameAt);
    return keys;
  };
  let closest: Obstacle = { kind: "command", at: 0 };
  for (const selector of rules.selectors) {
    const obstacle = obstacleIn(selector, command, args, nameAt, findKeys);
    if (obstacle === undefined) return undefined;
    const distance = CLOSENESS[obstacle.kind] - CLOSENESS[closest.kind];
    if (distance > 0 || (distance === 0 && obstacle.at > closest.at)) closest = obstacle;
  }
  const { kind, at } = closest;
  return { kind, object: kind === "command" ? command.name : args.string(at) };
}

function obstacleIn(
  selector: Selector,
  { name, needsNoAuthentication }: CheckedCommand,
  args: Arguments,
  nameAt: number,
  findKeys: () => readonly UsedKey[],
): Obstacle | undefined {
  if (!needsNoAuthentication) {
    const argumentAt = nameAt + (name.includes("|") ? 2 : 1);
    const argument = argumentAt < args.count ? args.string(argumentAt) : undefined;
    if (!selector.commands.allows(name, argument)) return { kind: "command", at: 0 };
  }
  if (!selector.allowsAllKeys) {
    const forbidden = findKeys().find((key) => !allowsKey(selector, args.string(key.at), key.access));
    if (forbidden !== undefined) return { kind: "key", at: forbidden.at };
  }
  if (!selector.allowsAllChannels) {
    const isPattern = name === "psubscribe";
    const forbidden = channelsOf(name, args, nameAt).find(
      (at) => !allowsChannel(selector, args.string(at), isPattern),
    );
    if (forbidden !== undefined) return { kind: "channel", at: forbidden };
  }
  return undefined;
}

/** Shard channels have slots, like keys, but they are no keys. */
function keysOf(spec: CommandSpec, args: Arguments, nameAt: number): readonly UsedKey[] {
  return usedKeys(spec, args, nameAt).filter(({ access }) => !access.includes("not_key"));
}

function allowsKey(selector: Selector, key: ByteString, access: readonly string[]): boolean {
  const reads = access.includes("access");
  const writes = access.includes("insert") || access.includes("update") || access.includes("delete");
  return selector.keys.some(
    ({ glob, mayRead, mayWrite }) => (mayRead || !reads) && (mayWrite || !writes) && glob.matches(key),
  );
}

/** Whether the user may read this key by this command. */
export function mayReadKey({ allowsAll, rules }: User, command: string, key: ByteString): boolean {
  const allows = (selector: Selector): boolean =>
    selector.commands.allows(command, undefined) &&
    (selector.allowsAllKeys || allowsKey(selector, key, ["access"]));
  return allowsAll || rules.selectors.some(allows);
}

/** Whether the user may read every key by this command. SORT asks this, because it finds keys by patterns. */
export function mayReadAllKeys({ allowsAll, rules }: User, command: string): boolean {
  return (
    allowsAll ||
    rules.selectors.some(
      ({ commands, allowsAllKeys, keys }) =>
        commands.allows(command, undefined) &&
        (allowsAllKeys || keys.some(({ pattern, mayRead }) => mayRead && pattern === "*")),
    )
  );
}

function channelsOf(name: string, args: Arguments, nameAt: number): readonly number[] {
  switch (name) {
    case "publish":
    case "spublish":
      return [nameAt + 1];
    case "subscribe":
    case "ssubscribe":
    case "psubscribe":
      return Array.from({ length: args.count - nameAt - 1 }, (_, i) => nameAt + 1 + i);
    default:
      return [];
  }
}

/** A pattern of PSUBSCRIBE must be one of the user's own patterns, character by character. */
export function allowsChannel(selector: Selector, channel: ByteString, isPattern: boolean): boolean {
  if (selector.allowsAllChannels) return true;
  return selector.channels.some(({ pattern, glob }) =>
    isPattern ? pattern === channel : glob.matches(channel),
  );
}
