// Commands of Redis 7.0 that Basalt does not have. Rules for users may still name them, so that the users of
// a Redis server can be loaded unchanged. A common example is "+psync +replconf +ping" for replicas.
//
// Once a command is in the command table, its entry here has no effect.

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

const LATER_NAMES = [
  String.raw`client\|(?:setinfo|no-touch)|cluster\|(?:myshardid|slot-stats)|waitaof|sentinel.*|(?:feed|hotkeys)(?:\|[a-z]+)?`,
  "hp?expire(?:at|time)?|hp?ttl|hpersist|hgetdel|hgetex|hsetex",
  "msetex|delex|digest|increx",
  "xackdel|xdelex|xnack|xcfgset",
  // The commands of modules have a dot in their names.
  String.raw`[a-z]+\..+`,
];

/** Commands of Basalt that Redis 7.0 does not have. */
export const LATER_COMMANDS = new RegExp(`^(?:${LATER_NAMES.join("|")})$`);

export interface AbsentCommand {
  /** The full name: "module|load". */
  readonly name: string;
  readonly categories: readonly string[];
}

export const ABSENT_COMMANDS: readonly AbsentCommand[] = Object.entries(NAMES).flatMap(
  ([categories, names]) => names.split(" ").map((name) => ({ name, categories: categories.split(" ") })),
);
