// Builds the rows of the command table. A row names a command's arity, flags, keys and function:
//
//   inGroup("hash", [evaluated("hget", 3, Flags.fastRead, key(Access.read), hget)])
//
// As in Redis, the ACL categories follow from the flags and the group, and the flag `movablekeys` from the keys.
import { CATEGORIES } from "../../../database/access/index";
import type { CommandModule } from "../../../database/access/index";
import { Command } from "./command";
import type { CommandFlag, CommandSpec, Evaluation, KeySpecification, LocalRun } from "./command";

/** The usual sets of flags. A command that adds data is refused while space is short. */
export const Flags = {
  read: ["readonly"],
  fastRead: ["readonly", "fast"],
  write: ["write"],
  fastWrite: ["write", "fast"],
  add: ["write", "denyoom"],
  fastAdd: ["write", "denyoom", "fast"],
  anyTime: ["loading", "stale"],
  fastAnyTime: ["loading", "stale", "fast"],
  connection: ["noscript", "loading", "stale"],
  administration: ["admin", "noscript", "loading", "stale"],
} as const;

/** How a command uses a key, in the words of COMMAND INFO. The rights of users depend on it. */
export const Access = {
  /** Reveals nothing of the content. */
  inspect: ["RO"],
  read: ["RO", "access"],
  insert: ["RW", "insert"],
  update: ["RW", "update"],
  delete: ["RW", "delete"],
  /** Replies with data that it changes. */
  modify: ["RW", "access", "update"],
  /** Replies with data that it deletes. */
  take: ["RW", "access", "delete"],
  create: ["OW", "insert"],
  overwrite: ["OW", "update"],
} as const;

/** The usual tips of COMMAND INFO for clients and proxies. */
export const Tips = {
  varying: { tips: ["nondeterministic_output"] },
  unordered: { tips: ["nondeterministic_output_order"] },
  allNodes: { tips: ["request_policy:all_nodes", "response_policy:all_succeeded"] },
  allShards: { tips: ["request_policy:all_shards", "response_policy:all_succeeded"] },
  anyShard: { tips: ["request_policy:all_shards", "response_policy:one_succeeded"] },
  eachNode: { tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"] },
  eachShard: { tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"] },
  summed: { tips: ["request_policy:multi_shard", "response_policy:agg_sum"] },
} as const;

/** The part of a row that describes its keys. */
export type Keys = Pick<CommandSpec, "keys" | "findKeys" | "keyCountAt" | "keyAccess" | "keySpecifications">;

export const NO_KEYS: Keys = { keys: [0, 0, 0] };

export function key(keyAccess: readonly string[], at = 1): Keys {
  return { keys: [at, at, 1], keyAccess };
}

/** A negative `last` counts from the end. */
export function keyRange(keyAccess: readonly string[], first = 1, last = -1, step = 1): Keys {
  return { keys: [first, last, step], keyAccess };
}

/** The word at `keyCountAt` says how many keys follow it. */
export function countedKeys(keyAccess: readonly string[], keyCountAt: number): Keys {
  return { ...NO_KEYS, keyCountAt, keyAccess };
}

/** One key, followed by keys that the command uses in another way. */
export function keyAnd(access: readonly string[], { keyAccess = [], ...others }: Keys, at = 1): Keys {
  const keySpecifications: KeySpecification[] = [
    { keys: [at, at, 1], access },
    { keys: others.keyCountAt ?? others.keys, access: keyAccess },
  ];
  return { ...others, keys: [at, others.keys[1] || at, 1], keySpecifications };
}

export function twoKeys(first: readonly string[], second: readonly string[]): Keys {
  return keyAnd(first, key(second, 2));
}

/** A row that has no group yet. Its `categories` replace the one of the group. */
export interface Row<Context> extends Omit<
  CommandSpec<Context>,
  "group" | "module" | "categories" | "subcommands"
> {
  readonly categories?: readonly string[];
  readonly subcommands?: readonly Row<Context>[];
}

/** The rare parts of a row. */
export type Extras = Partial<Keys & Pick<CommandSpec, "tips" | "pollMs" | "keyNotes" | "categories">>;

/** A command that reads or writes data. */
export function evaluated<Context>(
  name: string,
  arity: number,
  flags: readonly CommandFlag[],
  keys: Keys,
  work: Evaluation<Context> | Evaluation<Context>["run"],
  extras?: Extras,
): Row<Context> {
  const evaluation = typeof work === "function" ? { run: work } : work;
  return { name, arity, flags, ...keys, ...extras, function: { kind: "evaluated", ...evaluation } };
}

/** A command that builds its result as a new incarnation, whatever its arguments are. */
export function staging<Context>(run: Evaluation<Context>["run"]): Evaluation<Context> {
  return { run, sharesGroup: () => "at any pause" };
}

/** A command that may search a large value for long, or stage a new one, before it changes anything in place. */
export function sharing<Context>(run: Evaluation<Context>["run"]): Evaluation<Context> {
  return { run, sharesGroup: () => "at stages" };
}

/** A command that concerns this node or this client. */
export function local<Context>(
  name: string,
  arity: number,
  flags: readonly CommandFlag[],
  run: LocalRun<Context>,
  extras?: Extras,
): Row<Context> {
  return { name, arity, flags, ...NO_KEYS, ...extras, function: { kind: "local", run } };
}

/** The groups whose category has another name. That of pubsub follows from the flag alone. */
const GROUP_CATEGORIES: Readonly<Record<string, string>> = {
  pubsub: "",
  generic: "keyspace",
  "sorted-set": "sortedset",
  transactions: "transaction",
};

/** Completes rows. `group` is the one that COMMAND DOCS shows. */
export function inGroup<Context>(
  group: string,
  rows: readonly Row<Context>[],
): readonly CommandSpec<Context>[] {
  return completed(rows, group, GROUP_CATEGORIES[group] ?? group, CATEGORIES);
}

/** A command that Redis has in a module. */
export type ModuleCommand<Context> = CommandSpec<Context> & { readonly module: CommandModule };

/** Like `inGroup`, for commands with an ACL category of their own. */
export function inModule<Context>(
  { group, ...module }: CommandModule & { readonly group: string },
  rows: readonly Row<Context>[],
): readonly ModuleCommand<Context>[] {
  const commands = completed(rows, group, module.category, CATEGORIES.concat(module.category));
  return commands.map((command) => ({ ...command, module }));
}

/** `category` is for rows that name none. Only the `known` categories count. */
function completed<Context>(
  rows: readonly Row<Context>[],
  group: string,
  category: string,
  known: readonly string[],
): readonly CommandSpec<Context>[] {
  return rows.map(({ subcommands, ...row }) => ({
    ...row,
    group,
    flags: hasMovableKeys(row) ? [...row.flags, "movablekeys"] : row.flags,
    categories: categoriesOf(row.flags, row.categories ?? [category], known),
    ...(subcommands && { subcommands: completed(subcommands, group, category, known) }),
  }));
}

function hasMovableKeys({ keyCountAt, keySpecifications = [] }: Keys): boolean {
  return keyCountAt !== undefined || keySpecifications.some(({ keys }) => !Array.isArray(keys));
}

function categoriesOf(
  flags: readonly CommandFlag[],
  own: readonly string[],
  known: readonly string[],
): readonly string[] {
  // The flags write, admin, pubsub, blocking and fast are categories, too.
  const words = new Set<string>([...flags, ...own]);
  if (words.has("readonly") && !words.has("scripting")) words.add("read");
  if (words.has("admin")) words.add("dangerous");
  if (!words.has("fast")) words.add("slow");
  return known.filter((category) => words.has(category));
}

/** A command that is not in the table, so clients cannot send it. */
export function unlisted<Context>(row: Row<Context>): Command<Context> {
  return new Command({ ...row, group: "", categories: [], subcommands: [] }, undefined, true);
}
