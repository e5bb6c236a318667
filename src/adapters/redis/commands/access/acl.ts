// ACL: the rows of its subcommands, and those that concern no user.
import { randomBytes } from "node:crypto";
import type { Steps } from "../../../../kv/index";
import { onAllCores } from "../server/all-cores";
import { CATEGORIES } from "../../../../access/index";
import { ERR_GENPASS_BITS, ERR_NOT_INTEGER, unknownCategory, wrongSubcommandWords } from "../../errors";
import type { CommandContext, CommandSpec } from "../../table/context";
import { containerOf, helpOf } from "../introspection/containers";
import { deluser, dryrun, getuser, list, load, names, save, setuser, whoami } from "./users";

/** CAT [category]: lists the categories, or the commands of one category. */
function cat({ args, reply, server }: CommandContext): void {
  if (args.count > 3) return reply.error(wrongSubcommandWords("ACL", args.string(1)));
  if (args.count === 2) {
    reply.array(CATEGORIES.length);
    for (const category of CATEGORIES) reply.bulk(category);
    return;
  }
  const category = args.string(2).toLowerCase();
  if (!CATEGORIES.includes(category)) return reply.error(unknownCategory(args.string(2)));
  const found = server.table.everyCommand.filter(({ spec }) => spec.categories.includes(category));
  reply.array(found.length);
  for (const { name } of found) reply.bulk(name);
}

const DEFAULT_PASSWORD_BITS = 256;
const MAX_PASSWORD_BITS = 4096;

/** GENPASS [bits]: a random password in hexadecimal digits. */
function genpass({ args, reply }: CommandContext): void {
  if (args.count > 3) return reply.error(wrongSubcommandWords("ACL", args.string(1)));
  const bits = args.count === 3 ? (args.safeInteger(2) ?? args.bigInteger(2)) : DEFAULT_PASSWORD_BITS;
  if (bits === undefined) return reply.error(ERR_NOT_INTEGER);
  if (bits <= 0 || bits > MAX_PASSWORD_BITS) return reply.error(ERR_GENPASS_BITS);
  const digits = Math.ceil(Number(bits) / 4);
  reply.bulk(
    randomBytes(Math.ceil(digits / 2))
      .toString("hex")
      .slice(0, digits),
  );
}

const DEFAULT_LOG_ENTRIES = 10;

/** LOG [count | RESET]: what users were denied lately, the newest first. */
function log(context: CommandContext): void | Steps {
  const { args, reply, server } = context;
  if (args.count > 3) return reply.error(wrongSubcommandWords("ACL", args.string(1)));
  if (args.count === 3 && args.isWord(2, "RESET")) {
    return onAllCores(context, "clearDenials", undefined, () => reply.ok());
  }
  const count = args.count === 3 ? (args.safeInteger(2) ?? args.bigInteger(2)) : DEFAULT_LOG_ENTRIES;
  if (count === undefined) return reply.error(ERR_NOT_INTEGER);
  const most = Math.max(0, Number(count));
  return onAllCores(context, "denials", most, (logs) => {
    const nowMs = server.clock.wallMs();
    const entries = logs
      .flat()
      .sort((one, other) => other.atMs - one.atMs)
      .slice(0, most);
    reply.array(entries.length);
    for (const entry of entries) {
      reply.map(7);
      reply.bulk("count");
      reply.integer(entry.count);
      reply.bulk("reason");
      reply.bulk(entry.reason);
      reply.bulk("context");
      reply.bulk(entry.context);
      reply.bulk("object");
      reply.bulk(entry.object);
      reply.bulk("username");
      reply.bulk(entry.user);
      reply.bulk("age-seconds");
      reply.double((nowMs - entry.atMs) / 1000);
      reply.bulk("client-info");
      reply.bulk(entry.client);
    }
  });
}

const FOR_EVERYBODY = {
  keys: [0, 0, 0],
  flags: ["noscript", "loading", "stale"],
  categories: ["slow"],
  since: "6.0.0",
  group: "server",
} as const;
const ADMINISTRATIVE = {
  ...FOR_EVERYBODY,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
} as const;

const SUBCOMMANDS: readonly CommandSpec[] = [
  { name: "cat", arity: -2, ...FOR_EVERYBODY, function: { kind: "local", run: cat } },
  { name: "deluser", arity: -3, ...ADMINISTRATIVE, function: { kind: "evaluated", run: deluser } },
  {
    name: "dryrun",
    arity: -4,
    ...ADMINISTRATIVE,
    since: "7.0.0",
    function: { kind: "local", run: dryrun },
  },
  { name: "genpass", arity: -2, ...FOR_EVERYBODY, function: { kind: "local", run: genpass } },
  { name: "getuser", arity: 3, ...ADMINISTRATIVE, function: { kind: "local", run: getuser } },
  { name: "list", arity: 2, ...ADMINISTRATIVE, function: { kind: "local", run: list } },
  { name: "load", arity: 2, ...ADMINISTRATIVE, function: { kind: "evaluated", run: load } },
  { name: "log", arity: -2, ...ADMINISTRATIVE, function: { kind: "local", run: log } },
  { name: "save", arity: 2, ...ADMINISTRATIVE, function: { kind: "local", run: save } },
  { name: "setuser", arity: -3, ...ADMINISTRATIVE, function: { kind: "evaluated", run: setuser } },
  { name: "users", arity: 2, ...ADMINISTRATIVE, function: { kind: "local", run: names } },
  { name: "whoami", arity: 2, ...FOR_EVERYBODY, function: { kind: "local", run: whoami } },
];

export const ACL_COMMANDS: readonly CommandSpec[] = [
  {
    name: "acl",
    arity: -2,
    flags: [],
    keys: [0, 0, 0],
    categories: ["slow"],
    since: "6.0.0",
    group: "server",
    function: containerOf("acl"),
    subcommands: [...SUBCOMMANDS, helpOf("acl", SUBCOMMANDS, ["slow"], { since: "6.0.0" })],
  },
];
