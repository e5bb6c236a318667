// Commands of Redis 7.0 that Basalt does not have. Rules for users may still name them, so that the users of
// a Redis server can be loaded unchanged. A common example is "+psync +replconf +ping" for replicas.
//
// Once a command is in the command table, its entry here has no effect.
import { Level } from "../../base/primitives/index";

/** The names of commands by their categories. */
const NAMES: Readonly<Record<string, string>> = {
  // The rights of other protocols are those of these commands and CONFIG SET, also on a node without Redis.
  "read string fast": "get",
  "write string slow": "set",
  "keyspace write slow": "del",
  "keyspace read slow": "scan",
  slow: "config module cluster",
  "keyspace write slow dangerous": "migrate restore-asking",
  "admin slow dangerous":
    "config|set psync module|load module|loadex module|unload cluster|addslots cluster|addslotsrange " +
    "cluster|bumpepoch cluster|delslots cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget cluster|meet " +
    "cluster|replicate cluster|reset cluster|set-config-epoch cluster|setslot",
};

/** Commands that nodes below `Level.currentCommands` do not know. Such a node cannot read a user whose rules name one. */
const CURRENT = String.raw`hp?expire(?:at|time)?|hp?ttl|hpersist|hgetdel|hgetex|hsetex|msetex|cluster\|slot-stats`;

/** The same for `Level.deletingCommands` and `Level.feeds`. */
const DELETING = String.raw`xackdel|xdelex|cf\.compact|ft\.drop|feed(?:\|[a-z]+)?`;

/** The same for `Level.conditionalCommands`. */
const CONDITIONAL = String.raw`delex|digest|increx|xnack|xcfgset|hotkeys(?:\|[a-z]+)?`;

/** The commands of modules have a dot in their names. Nodes below `Level.documents` know none of them. */
const OF_MODULES = String.raw`[a-z]+\.[\w|]+`;

/** Commands of Basalt that Redis 7.0 does not have. */
export const LATER_COMMANDS = new RegExp(
  String.raw`^(?:client\|(?:setinfo|no-touch)|cluster\|myshardid|waitaof|sentinel.*|${CURRENT}|${OF_MODULES}|${DELETING}|${CONDITIONAL})$`,
);

/** The level from which all nodes know a command or category of a module, by its name in a rule: "topk.add" or "@topk". */
export type ModuleLevels = ReadonlyMap<string, number>;

/** The result drops the rules that name a command which the nodes of a level do not know. Its categories then decide about it. */
export function rulesOfLevel(level: number, moduleLevels: ModuleLevels): (rules: string) => string {
  const unknown = [...moduleLevels]
    .filter(([, needed]) => level < needed)
    .map(([name]) => name.replace(/\W/g, "\\$&"));
  if (level < Level.conditionalCommands) unknown.push(CONDITIONAL);
  if (level < Level.deletingCommands) unknown.push(DELETING);
  if (level < Level.documents) unknown.push(OF_MODULES);
  if (level < Level.currentCommands) unknown.push(CURRENT);
  if (unknown.length === 0) return (rules) => rules;
  const named = new RegExp(
    String.raw`(?:^| |(?<=\())[+-](?:${unknown.join("|")})(?:\|[^ )]*)?(?=[ )]|$)`,
    "gi",
  );
  return (rules) => rules.replace(named, "");
}

export interface AbsentCommand {
  /** The full name: "module|load". */
  readonly name: string;
  readonly categories: readonly string[];
}

export const ABSENT_COMMANDS: readonly AbsentCommand[] = Object.entries(NAMES).flatMap(
  ([categories, names]) => names.split(" ").map((name) => ({ name, categories: categories.split(" ") })),
);
