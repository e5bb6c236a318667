// COMMAND: shows the command table to clients.
import type { Steps } from "../../../../kv/index";
import type { ByteString } from "../../../../base/index";
import type { ReplyWriter } from "../../../../resp/index";
import type { CommandContext, CommandSpec, KeySpecification } from "../../table/context";
import { ERR_SYNTAX } from "../../errors";
import { Flags, Tips, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { patternOf } from "../patterns";
import { eachArgument } from "../many-arguments";
import { docs } from "./command-docs";
import { getkeys, getkeysandflags } from "./command-keys";
import { container, unknownTo } from "./containers";

/** Writes simple strings, as a set in RESP3. */
function words(reply: ReplyWriter, texts: readonly string[], prefix = ""): void {
  reply.set(texts.length);
  for (const text of texts) reply.simple(prefix + text);
}

/** Writes the ten elements with which Redis 7 describes a command. `name` is the full name, such as "config|get". */
function describe(reply: ReplyWriter, spec: CommandSpec, name: ByteString): void {
  reply.array(10);
  reply.bulk(name);
  reply.integer(spec.arity);
  words(reply, spec.flags);
  for (const position of spec.keys) reply.integer(position);
  words(reply, spec.categories, "@");
  const tips = spec.tips ?? [];
  reply.set(tips.length);
  for (const tip of tips) reply.bulk(tip);
  describeKeys(reply, spec);
  const subcommands = spec.subcommands ?? [];
  if (subcommands.length === 0) reply.set(0);
  else reply.array(subcommands.length);
  for (const subcommand of subcommands) describe(reply, subcommand, `${name}|${subcommand.name}`);
}

/** Writes the key specifications. If the row has none, one is made from its key positions. */
function describeKeys(reply: ReplyWriter, spec: CommandSpec): void {
  const { keyCountAt, keyAccess: access = [] } = spec;
  const keys = keyCountAt ?? spec.keys;
  const hasKeys = spec.keys[0] !== 0 || keyCountAt !== undefined;
  const specifications = spec.keySpecifications ?? (hasKeys ? [{ keys, access, notes: spec.keyNotes }] : []);
  reply.set(specifications.length);
  for (const specification of specifications) describeKeysOf(reply, specification);
}

/** Writes one key specification: where the keys begin, where they end, and how the command uses them. */
function describeKeysOf(reply: ReplyWriter, { keys, access, notes }: KeySpecification): void {
  reply.map(notes === undefined ? 3 : 4);
  if (notes !== undefined) {
    reply.bulk("notes");
    reply.bulk(notes);
  }
  reply.bulk("flags");
  words(reply, access);
  reply.bulk("begin_search");
  if (keys === "unknown") {
    search(reply, "unknown", {});
    reply.bulk("find_keys");
    return search(reply, "unknown", {});
  }
  if (typeof keys === "number" || "countAt" in keys) {
    const { countAt, step } = typeof keys === "number" ? { countAt: keys, step: 1 } : keys;
    search(reply, "index", { index: countAt });
    reply.bulk("find_keys");
    return search(reply, "keynum", { keynumidx: 0, firstkey: 1, keystep: step });
  }
  if ("keyword" in keys) {
    search(reply, "keyword", { keyword: keys.keyword, startfrom: keys.from });
    reply.bulk("find_keys");
    const isHalf = keys.isHalf === true;
    return search(reply, "range", { lastkey: isHalf ? -1 : 0, keystep: 1, limit: isHalf ? 2 : 0 });
  }
  const [first, last, keystep] = keys;
  search(reply, "index", { index: first });
  reply.bulk("find_keys");
  search(reply, "range", { lastkey: last < 0 ? last : last - first, keystep, limit: 0 });
}

/** Writes one half of a key specification: its type, and fields that depend on the type. */
function search(reply: ReplyWriter, type: string, fields: Readonly<Record<string, number | string>>): void {
  reply.map(2);
  reply.bulk("type");
  reply.bulk(type);
  reply.bulk("spec");
  const entries = Object.entries(fields);
  reply.map(entries.length);
  for (const [name, value] of entries) {
    reply.bulk(name);
    if (typeof value === "number") reply.integer(value);
    else reply.bulk(value);
  }
}

function everything({ reply, server }: CommandContext): void {
  const { all } = server.table;
  reply.array(all.length);
  for (const { spec } of all) describe(reply, spec, spec.name);
}

function bare(context: CommandContext): void | Steps {
  return context.args.count === 1 ? everything(context) : unknownTo("command")(context);
}

function count({ reply, server }: CommandContext): void {
  reply.integer(server.table.all.length);
}

function info(context: CommandContext): void | Steps {
  const { args, reply, server } = context;
  if (args.count === 2) return everything(context);
  reply.array(args.count - 2);
  return eachArgument(context, 2, (at) => {
    const name = args.string(at).toLowerCase();
    const spec = server.table.byFullName(name)?.spec;
    if (spec === undefined) reply.null();
    else describe(reply, spec, name);
  });
}

/** COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern]: includes subcommands. */
function list({ args, reply, server }: CommandContext): void {
  let wanted: (spec: CommandSpec, name: ByteString) => boolean = () => true;
  if (args.count === 5 && args.isWord(2, "FILTERBY")) {
    const operand = args.string(4);
    const category = operand.toLowerCase();
    const pattern = args.isWord(3, "PATTERN") ? patternOf(args, 4, true) : undefined;
    if (typeof pattern === "string") return reply.error(pattern);
    if (args.isWord(3, "MODULE")) wanted = () => false;
    else if (args.isWord(3, "ACLCAT")) wanted = (spec) => spec.categories.includes(category);
    else if (pattern !== undefined) wanted = (_, name) => pattern.matches(name);
    else return reply.error(ERR_SYNTAX);
  } else if (args.count !== 2) {
    return reply.error(ERR_SYNTAX);
  }
  const names: ByteString[] = [];
  for (const { spec } of server.table.all) {
    if (wanted(spec, spec.name)) names.push(spec.name);
    for (const subcommand of spec.subcommands ?? []) {
      const name = `${spec.name}|${subcommand.name}`;
      if (wanted(subcommand, name)) names.push(name);
    }
  }
  reply.array(names.length);
  for (const name of names) reply.bulk(name);
}

const OF_CONNECTIONS = { categories: ["connection"] };
const UNORDERED = { ...OF_CONNECTIONS, ...Tips.unordered };

export const COMMAND: Row<CommandContext> = container(
  "command",
  [
    local("count", 2, Flags.anyTime, count, OF_CONNECTIONS),
    local("getkeys", -4, Flags.anyTime, getkeys, OF_CONNECTIONS),
    local("getkeysandflags", -4, Flags.anyTime, getkeysandflags, OF_CONNECTIONS),
    local("info", -2, Flags.anyTime, info, UNORDERED),
    local("list", -2, Flags.anyTime, list, UNORDERED),
    local("docs", -2, Flags.anyTime, docs, UNORDERED),
  ],
  local("command", -1, Flags.anyTime, bare, UNORDERED),
);
