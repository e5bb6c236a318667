// ACL: the rows of its subcommands, and those that concern no user.
import { randomBytes } from "node:crypto";
import type { Steps } from "../../../../database/kv/index";
import { CATEGORIES, moduleCategoriesOf } from "../../../../database/access/index";
import { ERR_GENPASS_BITS, ERR_NOT_INTEGER, unknownCategory, wrongSubcommandWords } from "../../errors";
import { Flags, NO_KEYS, evaluated, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { onAllCores } from "../server/all-cores";
import { container } from "../introspection/containers";
import { writeReply } from "../nested-replies";
import { deluser, dryrun, getuser, list, load, names, save, setuser, whoami } from "./users";
import type { AclContext } from "./users";

/** CAT [category]: lists the categories, or the commands of one category. */
function cat({ args, reply, server }: AclContext): void {
  if (args.count > 3) return reply.error(wrongSubcommandWords("ACL", args.string(1)));
  const categories = CATEGORIES.concat(moduleCategoriesOf(server.table.all));
  if (args.count === 2) {
    writeReply(reply, categories);
    return;
  }
  const category = args.string(2).toLowerCase();
  if (!categories.includes(category)) return reply.error(unknownCategory(args.string(2)));
  const found = server.table.everyCommand.filter(({ spec }) => spec.categories.includes(category));
  reply.array(found.length);
  for (const { name } of found) reply.bulk(name);
}

const DEFAULT_PASSWORD_BITS = 256;
const MAX_PASSWORD_BITS = 4096;

/** GENPASS [bits]: a random password in hexadecimal digits. */
function genpass({ args, reply }: AclContext): void {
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
function log(context: AclContext): void | Steps {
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
      writeReply(reply, {
        count: entry.count,
        reason: entry.reason,
        context: entry.context,
        object: entry.object,
        username: entry.user,
        "age-seconds": () => reply.double((nowMs - entry.atMs) / 1000),
        "client-info": entry.client,
      });
    }
  });
}

export const ACL: Row<AclContext> = container("acl", [
  local("cat", -2, Flags.connection, cat),
  evaluated("deluser", -3, Flags.administration, NO_KEYS, deluser),
  local("dryrun", -4, Flags.administration, dryrun),
  local("genpass", -2, Flags.connection, genpass),
  local("getuser", 3, Flags.administration, getuser),
  local("list", 2, Flags.administration, list),
  evaluated("load", 2, Flags.administration, NO_KEYS, load),
  local("log", -2, Flags.administration, log),
  local("save", 2, Flags.administration, save),
  evaluated("setuser", -3, Flags.administration, NO_KEYS, setuser),
  local("users", 2, Flags.administration, names),
  local("whoami", 2, Flags.connection, whoami),
]);
