// COMMAND: shows the command table to clients.
import type { Steps } from "../../../../database/kv/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { CommandSpec, KeySpecification } from "../../table/context";
import { ERR_SYNTAX } from "../../errors";
import { Flags, Tips, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import type { KeyPlaces } from "../../table/command";
import { patternOf } from "../patterns";
import { eachArgument } from "../many-arguments";
import { setOf, wordSet, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { docs } from "./command-docs";
import { getkeys, getkeysandflags } from "./command-keys";
import { container, unknownTo } from "./containers";
import type { TableContext } from "./command-keys";

/** The ten elements with which Redis 7 describes a command. `name` is the full name, such as "config|get". */
function described(spec: CommandSpec, name: ByteString): NestedReply {
  const subcommands = (spec.subcommands ?? []).map((each) => described(each, `${name}|${each.name}`));
  return [
    name,
    spec.arity,
    wordSet(spec.flags),
    ...spec.keys,
    wordSet(spec.categories.map((category) => `@${category}`)),
    setOf(spec.tips ?? []),
    setOf(
      specificationsOf(spec).map(({ keys, access, notes }) => ({
        notes,
        flags: wordSet(access),
        ...searchOf(keys),
      })),
    ),
    subcommands.length === 0 ? setOf([]) : subcommands,
  ];
}

/** If the row has no key specifications, one is made from its key positions. */
function specificationsOf(spec: CommandSpec): readonly KeySpecification[] {
  const { keyCountAt, keyAccess: access = [] } = spec;
  const hasKeys = spec.keys[0] !== 0 || keyCountAt !== undefined;
  return (
    spec.keySpecifications ??
    (hasKeys ? [{ keys: keyCountAt ?? spec.keys, access, notes: spec.keyNotes }] : [])
  );
}

/** Where the keys begin, and where they end. */
function searchOf(keys: KeyPlaces): Record<"begin_search" | "find_keys", NestedReply> {
  const from = (index: number): NestedReply => ({ type: "index", spec: { index } });
  const range = (lastkey: number, keystep: number, limit: number): NestedReply => ({
    type: "range",
    spec: { lastkey, keystep, limit },
  });
  if (keys === "unknown")
    return { begin_search: { type: keys, spec: {} }, find_keys: { type: keys, spec: {} } };
  if (typeof keys === "number") return searchOf({ countAt: keys, step: 1 });
  if ("countAt" in keys) {
    const spec = { keynumidx: 0, firstkey: 1, keystep: keys.step };
    return { begin_search: from(keys.countAt), find_keys: { type: "keynum", spec } };
  }
  if ("keyword" in keys) {
    return {
      begin_search: { type: "keyword", spec: { keyword: keys.keyword, startfrom: keys.from } },
      find_keys: keys.isHalf === true ? range(-1, 1, 2) : range(0, 1, 0),
    };
  }
  const [first, last, step] = keys;
  return { begin_search: from(first), find_keys: range(last < 0 ? last : last - first, step, 0) };
}

function everything({ reply, server }: TableContext): void {
  const { all } = server.table;
  reply.array(all.length);
  for (const { spec } of all) writeReply(reply, described(spec, spec.name));
}

function bare(context: TableContext): void | Steps {
  return context.args.count === 1 ? everything(context) : unknownTo("command")(context);
}

function count({ reply, server }: TableContext): void {
  reply.integer(server.table.all.length);
}

function info(context: TableContext): void | Steps {
  const { args, reply, server } = context;
  if (args.count === 2) return everything(context);
  reply.array(args.count - 2);
  return eachArgument(context, 2, (at) => {
    const name = args.string(at).toLowerCase();
    const spec = server.table.byFullName(name)?.spec;
    if (spec === undefined) reply.null();
    else writeReply(reply, described(spec, name));
  });
}

/** COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern]: includes subcommands. */
function list({ args, reply, server }: TableContext): void {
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
  const found = server.table.everyCommand.filter(({ spec, name }) => wanted(spec, name));
  writeReply(
    reply,
    found.map(({ name }) => name),
  );
}

const OF_CONNECTIONS = { categories: ["connection"] };
const UNORDERED = { ...OF_CONNECTIONS, ...Tips.unordered };

export const COMMAND: Row<TableContext> = container(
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
