// Plausible values for documented arguments. Most follow from the argument's type. The table below lists names whose
// values have a meaning: a bit is 0 or 1, a database has a low number, a timeout is short. A new command needs a row
// only if the hammer reports that one of its options never succeeds.
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { Argument, DocumentedCommand } from "./documentation";
import type { Payloads, Word } from "./payloads";
import type { ServerFacts } from "../server/server-facts";

export interface ValueContext {
  readonly random: SeededRandom;
  readonly payloads: Payloads;
  readonly facts: ServerFacts;
  /** The connection that will send the command. */
  readonly self: { readonly id: string; readonly address: string };
  readonly command: DocumentedCommand;
  /** Whether a very large value may come next. */
  readonly mayBeVeryLarge: boolean;
  /** The command so far. */
  readonly words: readonly Word[];
}

type Maker = (context: ValueContext) => Word;

const oneOf =
  (...words: string[]): Maker =>
  ({ random }) =>
    random.pick(words);
const between =
  (low: number, high: number): Maker =>
  ({ random }) =>
    String(random.between(low, high));

/** Databases that are used: few, so that keys meet. */
const DATABASES = 3;
/** The longest string that SETBIT, SETRANGE and BITFIELD create: 8 MB. */
const FAR_OFFSET = 8_000_000;

/** Few, so that messages meet subscribers. */
const CHANNELS = ["channel:0", "channel:1", "channel:2"];

const database = between(0, DATABASES - 1);
const secondsFromNow: Maker = ({ random }) => String(Math.floor(Date.now() / 1000) + random.between(1, 1000));
const offset: Maker = ({ mayBeVeryLarge, random }) =>
  String(mayBeVeryLarge && random.chance(0.02) ? random.below(FAR_OFFSET) : random.below(500));

/** A negative count allows repetition, which multiplies the size of large elements. */
const draws: Maker = ({ mayBeVeryLarge, random }) =>
  String(random.between(mayBeVeryLarge ? -10 : -2000, 1000));

/** An id above those of all entries. */
const newEntryId: Maker = () => String(Date.now());
/** There is one group, so that most commands find it. */
const group: Maker = () => "group:0";
const consumer = oneOf("consumer:0", "consumer:1");

/** For commands on streams. */
const OF_STREAMS: Readonly<Record<string, Maker>> = {
  consumer,
  consumername: consumer,
  group,
  groupname: group,
  id: oneOf("0", "5-1"),
  "last-id": newEntryId,
  max_deleted_entry_id: () => "0-1",
  "min-idle-time": between(0, 20),
  threshold: between(1, 100),
  "idmp-duration": between(1, 100),
  "idmp-maxsize": between(1, 100),
  iid: between(0, 200),
  pid: oneOf("producer:0", "producer:1"),
  "xadd:id": newEntryId,
  "xautoclaim:start": () => "0",
  "xpending:start": () => "-",
  "xpending:end": () => "+",
  "xrange:start": () => "-",
  "xrange:end": () => "+",
  "xread:milliseconds": between(1, 50),
  "xreadgroup:id": oneOf("0", ">"),
  "xreadgroup:milliseconds": between(1, 50),
  "xrevrange:start": () => "-",
  "xrevrange:end": () => "+",
};

/** A few names are longer than 64 KiB. */
const sometimesLong =
  (maker: Maker): Maker =>
  (context) =>
    context.random.chance(0.03) ? "n".repeat(70_000) + context.random.below(2) : maker(context);
const knownMember = sometimesLong(oneOf("member:0", "member:1", "member:2"));
const lowest: Maker = () => "-";
const highest: Maker = () => "+";

/** For commands on sets, sorted sets and places. */
const OF_SETS: Readonly<Record<string, Maker>> = {
  member: (context) =>
    context.random.chance(0.7) ? knownMember(context) : context.payloads.value(context.random, false),
  member1: knownMember,
  member2: knownMember,
  "zlexcount:min": lowest,
  "zlexcount:max": highest,
  "zrange:start": oneOf("0", "-"),
  "zrange:stop": oneOf("-1", "+"),
  "zrangebylex:min": lowest,
  "zrangebylex:max": highest,
  "zrangestore:min": oneOf("0", "-"),
  "zrangestore:max": oneOf("-1", "+"),
  "zremrangebylex:min": lowest,
  "zremrangebylex:max": highest,
  "zrevrangebylex:min": lowest,
  "zrevrangebylex:max": highest,
};

const SCRIPT = "return 1";
const LIBRARY = `#!lua name=library
redis.register_function{function_name='answer', callback=function() return 42 end, flags={'no-writes'}}`;

/** For scripts and functions. */
const OF_SCRIPTS: Readonly<Record<string, Maker>> = {
  script: () => SCRIPT,
  sha1: () => "e0e1f9fabfc9d4800c877a703b823ac0578ff8db",
  function: () => "answer",
  "function-code": () => LIBRARY,
  "library-name": () => "library",
  // FUNCTION DUMP of a server without functions.
  "function|restore:serialized-value": () => fromHex("0a005d9b5c400f7fa2da"),
};

/** For ACL. The default user stays as it is, because every client needs it. */
const OF_USERS: Readonly<Record<string, Maker>> = {
  "acl|deluser:username": () => "user:0",
  "acl|dryrun:arg": () => "string:0",
  "acl|dryrun:command": oneOf("get", "ping"),
  "acl|setuser:rule": oneOf("on", "off", "nopass", "+@all", "~*"),
  "acl|setuser:username": () => "user:0",
};

/** Each kind of value is at a path. The long array has rows of its own. */
export const DOCUMENTS = [100, 10_000].map((length) =>
  JSON.stringify({
    a: [1, "x", { a: [] }],
    n: 1,
    s: "x",
    t: true,
    o: { n: 2.5, a: [...Array(length).keys()] },
  }),
);
const jsonValue = oneOf("1", "2.5", '"x"', "null", "true", "[1,[2]]", '{"a":[],"n":null}', ...DOCUMENTS);
const fraction = oneOf("0.01", "0.25", "0.5");

/** By group and name, for documents, filters, sketches, time series and search. */
const OF_MODULES: Readonly<Record<string, Maker>> = {
  "json path": oneOf(
    "$",
    ".",
    "$.a",
    ".a",
    "$..a",
    "$.*",
    "$.n",
    "$.s",
    "$.t",
    "$.o.a[-3:]",
    "$.a[?(@ =~ 'x')]",
  ),
  "json value": (context) =>
    context.random.chance(0.05) ? context.payloads.value(context.random, false) : jsonValue(context),
  "json indent": () => " ",
  "json newline": () => "\n",
  "json space": () => " ",
  "bf capacity": between(1, 100_000),
  "bf error": fraction,
  "bf expansion": between(0, 4),
  "bf iterator": between(0, 3),
  "cf bucketsize": between(1, 8),
  "cf capacity": between(1, 100_000),
  "cf expansion": between(0, 4),
  "cf iterator": between(0, 3),
  "cf maxiterations": between(1, 50),
  // The same size as the next two give, so that sketches can be merged.
  "cms width": () => "200",
  "cms depth": () => "2",
  "cms error": () => "0.01",
  "cms probability": () => "0.25",
  "cms increment": between(0, 100),
  "cms weight": between(0, 2),
  "topk topk": between(1, 50),
  "topk width": between(1, 100),
  "topk depth": between(1, 8),
  "topk decay": fraction,
  "topk increment": between(1, 100),
  "tdigest compression": between(1, 500),
  "tdigest quantile": fraction,
  "tdigest low": () => "0.1",
  "tdigest high": fraction,
  "tdigest rank": between(0, 20),
  "timeseries aggregator": oneOf("avg", "twa", "countnan"),
  "timeseries aggregators": oneOf("avg", "min,max", "twa,last,std.s"),
  "timeseries align": between(0, 100),
  "timeseries alignTimestamp": between(0, 100),
  "timeseries bt": oneOf("-", "~", "+"),
  "timeseries bucketDuration": oneOf("10", "3600000"),
  "timeseries filterExpr": oneOf("label:0=one", "label:0=(one,two)"),
  "timeseries fromTimestamp": oneOf("-", "0", "500"),
  "timeseries ignoreMaxTimediff": between(0, 10),
  "timeseries ignoreMaxValDiff": fraction,
  "timeseries label": oneOf("label:0", "label:1"),
  "timeseries reducer": oneOf("sum", "max", "var.p"),
  "timeseries retentionPeriod": oneOf("0", "1000"),
  "timeseries size": oneOf("48", "4096"),
  "timeseries timestamp": between(2, 1000),
  "timeseries toTimestamp": oneOf("+", "700"),
  "timeseries value": between(-100, 100),
  // The index has the hashes of the other commands.
  "search index": () => "index:0",
  "search alias": () => "alias:0",
  "search query": oneOf("*", "a*", "-one", "%one% | ~two"),
  "search option": ({ command }) => (command.name === "ft.create" ? "MAXTEXTFIELDS" : "VERBATIM"),
  "search dictionary": () => "dictionary:0",
  "search distance": between(1, 4),
  "search word": oneOf("one", "two"),
};

/** The first chunk of a filter: its type, the format, and its facts. */
function firstChunk(type: number, ...facts: readonly number[]): Maker {
  const bytes = Buffer.alloc(2 + 8 * facts.length, Buffer.of(type, 1));
  facts.forEach((fact, at) => bytes.writeDoubleBE(fact, 2 + 8 * at));
  return () => bytes.toString("latin1");
}

function fromHex(hex: string): string {
  return Buffer.from(hex, "hex").toString("latin1");
}

/** By the argument's name; `command:argument` goes first. */
const BY_NAME: Readonly<Record<string, Maker>> = {
  ...Object.fromEntries(["create", "delete", "mark"].map((name) => [`feed|${name}:name`, oneOf("feed-0")])),
  "feed|create:milliseconds": oneOf("1000", "60000"),
  "feed|create:size": oneOf("1048576"),
  ...OF_STREAMS,
  ...OF_SETS,
  ...OF_SCRIPTS,
  ...OF_USERS,
  "bf.loadchunk:data": firstChunk(8, 0.01, 2, 100, 160, 8, 0),
  "cf.loadchunk:data": firstChunk(9, 64, 2, 20, 1, 1, 0, 0),
  "ft.hybrid:index": () => "vectors",
  "ft.hybrid:field": () => "@v",
  "ft.hybrid:vector": () => "$v",
  "ft.hybrid:count": () => "2",
  "ft.hybrid:name": () => "v",
  "ft.hybrid:value": () => "1234",
  "json.numincrby:value": between(-5, 5),
  "json.nummultby:value": oneOf("-1", "0.5"),
  "json.numpowby:value": oneOf("0", "1", "2"),
  "json.set:path": oneOf("$", "$.new", ".o.new", "$..a", "$.o.a[5]"),
  "json.strappend:value": () => '"y"',
  bit: between(0, 1),
  category: ({ facts, random }) => random.pick(facts.categories),
  categoryname: ({ facts, random }) => random.pick(facts.categories),
  channel: oneOf(...CHANNELS),
  "client-id": ({ self }) => self.id,
  "cluster|slot-stats:end-slot": between(100, 16_383),
  "cluster|slot-stats:limit": between(1, 100),
  "cluster|slot-stats:metric": () => "KEY-COUNT",
  "cluster|slot-stats:start-slot": between(0, 100),
  "command-name": ({ facts, random }) => random.pick(facts.commandNames),
  "config|set:value": ({ facts, words }) => facts.settings.get(String(words.at(-1))) ?? "",
  "ft.config|set:parameter": () => "TIMEOUT",
  "ft.config|set:value": oneOf("10000", "20000"),
  count: between(1, 1000),
  "hrandfield:count": draws,
  "srandmember:count": draws,
  "zrandmember:count": draws,
  cursor: () => "0",
  db: database,
  "destination-db": database,
  encoding: oneOf("u1", "u8", "i5", "i16", "u63", "i64"),
  event: () => "command",
  field: sometimesLong(oneOf("field:0", "field:1", "field:2", "field:3")),
  "hotkeys|start:count": ({ words }) => (words.at(-1) === "SLOTS" ? "1" : "2"),
  "hotkeys|start:k": between(1, 64),
  "hotkeys|start:ratio": between(1, 10),
  increment: between(-100, 100),
  "ifdeq-digest": () => "78af5f94892f3950",
  "ifdne-digest": () => "78af5f94892f3950",
  lowerbound: between(-100, 0),
  upperbound: between(0, 100),
  index: database,
  index1: database,
  index2: database,
  "ip:port": ({ self }) => self.address,
  milliseconds: between(1, 100_000),
  "node-id": ({ facts, random }) => random.pick(facts.nodeIds),
  numlocal: between(0, 1),
  numreplicas: between(0, 1),
  offset,
  parameter: ({ facts, random }) => random.pick([...facts.settings.keys()]),
  "pfdebug:subcommand": oneOf("GETREG", "DECODE", "ENCODING", "TODENSE"),
  protover: between(2, 3),
  "restore:frequency": between(0, 255),
  "restore:seconds": between(0, 1000),
  // DUMP of a string.
  "restore:serialized-value": () => fromHex("000576616c75650a0081f6c138c1aa9b6e"),
  "restore:ttl": between(0, 100_000),
  "scan:type": oneOf("string", "hash", "list", "set", "zset", "stream", "ReJSON-RL"),
  seconds: between(1, 1000),
  shardchannel: oneOf(...CHANNELS),
  section: oneOf("server", "clients", "memory", "stats", "keyspace", "all"),
  // The generator counts the keys that follow.
  numkeys: () => "0",
  // In milliseconds. 0 would mean for ever.
  timeout: between(1, 50),
  username: () => "default",
};

/** By the documented type. */
const BY_TYPE: Readonly<Record<string, Maker>> = {
  double: ({ random }) => String(random.between(-1000, 1000) / 8),
  integer: ({ random }) => {
    if (random.chance(0.4)) return String(random.below(2));
    if (random.chance(0.02)) return random.pick(["9223372036854775807", "-9223372036854775808"]);
    return String(random.between(-100, 1000));
  },
  // A long SORT in a transaction would hold gigabytes of very large strings in its reply.
  pattern: ({ mayBeVeryLarge, random }) =>
    random.pick(["*", mayBeVeryLarge ? "string:*" : "light:string:*", "*[0-3]", "c?annel:*", "nothing"]),
  string: ({ mayBeVeryLarge, payloads, random }) => payloads.value(random, mayBeVeryLarge),
  "unix-time": secondsFromNow,
};

/** Short words where a long value would only be refused or fill the logs. */
const SHORT_GROUPS: ReadonlySet<string> = new Set(["connection", "server"]);
const shortWord = oneOf("a", "b", "one", "two", "42");

export function valueOf(argument: Argument, context: ValueContext): Word {
  const { command } = context;
  if (argument.name.endsWith("milliseconds") && argument.type === "unix-time") {
    return `${String(secondsFromNow(context))}000`;
  }
  // In seconds.
  if (argument.name === "timeout" && argument.type === "double") return `0.0${context.random.between(1, 9)}`;
  const named =
    BY_NAME[`${command.name}:${argument.name}`] ??
    OF_MODULES[`${command.group} ${argument.name}`] ??
    BY_NAME[argument.name];
  if (named !== undefined) return named(context);
  if (argument.type === "string" && SHORT_GROUPS.has(command.group)) return shortWord(context);
  return (BY_TYPE[argument.type] ?? shortWord)(context);
}
