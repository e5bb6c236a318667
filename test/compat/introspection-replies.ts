// Compares the replies in which a server describes itself: COMMAND and CONFIG GET. Basalt must show everything that Redis shows,
// except the names that are listed here.
import type { TypedReply } from "../../src/formats/resp/index";
import { ADDED_COMMANDS, ALLOWED_IN_SCRIPTS, isNewer } from "./newer-commands";
import { fieldsOf, itemsOf, render } from "./typed-client";

/** Commands of Redis 7.0 that Basalt does not have. */
const ABSENT: ReadonlySet<string> = new Set([
  "migrate",
  "psync",
  "restore-asking",
  ...["load", "loadex", "unload"].map((name) => `module|${name}`),
  ...[
    "addslots",
    "addslotsrange",
    "bumpepoch",
    "delslots",
    "delslotsrange",
    "failover",
    "flushslots",
    "forget",
    "meet",
    "replicate",
    "reset",
    "set-config-epoch",
    "setslot",
  ].map((name) => `cluster|${name}`),
]);

/** CONFIG GET: Basalt may show further parameters of its own. */
export function sameOptions(redis: TypedReply, basalt: TypedReply): boolean {
  const mine = fieldsOf(basalt);
  return (
    redis.type === basalt.type &&
    [...fieldsOf(redis)].every(([name, value]) => {
      const own = mine.get(name);
      return own !== undefined && render(own) === render(value);
    })
  );
}

export function countsTheSame(redis: TypedReply, basalt: TypedReply): boolean {
  const absent = [...ABSENT].filter((name) => !name.includes("|")).length;
  const added = ADDED_COMMANDS.filter((name) => !name.includes("|")).length;
  return redis.type === basalt.type && basalt.value === Number(redis.value) - absent + added;
}

/** Both have the same commands, in any order, apart from the known exceptions. */
function sameNames(theirs: readonly string[], mine: readonly string[]): boolean {
  const expected = theirs.filter((name) => !ABSENT.has(name));
  const found = mine.filter((name) => !isNewer(name) || theirs.includes(name));
  return expected.sort().join() === found.sort().join();
}

/** COMMAND LIST. */
export function listsTheSame(redis: TypedReply, basalt: TypedReply): boolean {
  const names = (reply: TypedReply): string[] => itemsOf(reply).map(({ value }) => String(value));
  return redis.type === basalt.type && sameNames(names(redis), names(basalt));
}

/** COMMAND and COMMAND INFO, including the subcommands. */
export function describesTheSame(redis: TypedReply, basalt: TypedReply): boolean {
  const described = (reply: TypedReply): TypedReply[] => itemsOf(reply).filter(({ value }) => value !== null);
  const [theirs, mine] = [described(redis), described(basalt)];
  // Only a request with names has gaps. Its reply has one item for each name.
  const hasGaps = theirs.length < itemsOf(redis).length || mine.length < itemsOf(basalt).length;
  if (hasGaps && itemsOf(redis).length !== itemsOf(basalt).length) return false;
  if (redis.type !== basalt.type || !sameNames(theirs.map(nameOf), mine.map(nameOf))) return false;
  const originals = new Map(theirs.map((item) => [nameOf(item), item]));
  return mine.every((own) => {
    if (isNewer(nameOf(own))) return true;
    const original = originals.get(nameOf(own))!;
    const [mySubcommands, theirSubcommands] = [itemsOf(own)[9], itemsOf(original)[9]];
    if (mySubcommands === undefined || theirSubcommands === undefined) return false;
    return factsOf(own) === factsOf(original) && describesTheSame(theirSubcommands, mySubcommands);
  });
}

function nameOf(description: TypedReply): string {
  return String(itemsOf(description)[0]?.value);
}

/** The first nine elements of a description. */
function factsOf(description: TypedReply): string {
  const facts = itemsOf(description).slice(0, 9).map(render).join(" ");
  return ALLOWED_IN_SCRIPTS.includes(nameOf(description)) ? facts.replace(/ ?\+"noscript"/, "") : facts;
}

/** COMMAND DOCS: the facts must be those of Redis. The texts are Basalt's own. */
export function documentsTheSame(redis: TypedReply, basalt: TypedReply): boolean {
  const theirs = fieldsOf(redis);
  return (
    redis.type === basalt.type &&
    sameNames([...theirs.keys()], [...fieldsOf(basalt).keys()]) &&
    [...fieldsOf(basalt)].every(([name, document]) => {
      if (isNewer(name)) return true;
      const original = theirs.get(name);
      return original !== undefined && documentsAlike(fieldsOf(original), fieldsOf(document));
    })
  );
}

function documentsAlike(theirs: Map<string, TypedReply>, mine: Map<string, TypedReply>): boolean {
  const facts = ["since", "group", "arguments", "deprecated_since"];
  const shown = (fields: Map<string, TypedReply>, name: string): string => {
    const value = fields.get(name);
    return value === undefined ? "none" : render(value);
  };
  const [original, own] = [theirs.get("subcommands"), mine.get("subcommands")];
  return (
    facts.every((fact) => shown(theirs, fact) === shown(mine, fact)) &&
    ["summary", "complexity"].every((text) => String(mine.get(text)?.value ?? "") !== "") &&
    (own === undefined ? original === undefined : original !== undefined && documentsTheSame(original, own))
  );
}
