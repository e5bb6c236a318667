// One row of the command table: a command as data (name, arity, flags, keys, ACL categories) and the function that runs
// it. The table drives arity checks, routing, the choice of the session's view, the replies of COMMAND, and metrics.
//
// rows.ts builds the rows.
//
// A command has one form. `run` is usually a generator (src/database/kv/steps.ts): it yields "load" when rows are not in memory,
// and "pause" after about a millisecond of work. The execution decides whether it takes one turn or a thousand, not
// the command:
//
//   first turn            run as an ordinary evaluation; most commands end here
//   rows are missing      take back the effects, load the rows, run again from the start
//   too long for a turn   take back the effects, run again as a long read or a long write
//
// Rules for a command function:
// - Nothing outside the session and the reply may change before the last "load" or "pause" of the first turn.
// - An error is replied before any other part of the reply. A long read may already have sent that part.
// - After effects that a client can see (a header, a deletion), a command has to reach its end.
import type { CommandModule } from "../../../database/access/index";
import type { ByteString } from "../../../base/primitives/index";
import { LatencyHistogram } from "../../../base/primitives/index";
import type { NotReady, Steps } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import type { KeyWait } from "../blocking/key-wait";
import type { GroupView } from "../keyspace/group-view";

/** The short form of a command leaves the work to `run`. */
export const useSteps: unique symbol = Symbol("use steps");
export type UseSteps = typeof useSteps;

export type Sharing = "at any pause" | "at stages";

/** A command with `preparesWrite` yields this between its reads and its writes, if it reads a snapshot. */
export const BEFORE_WRITING = (resume: () => void): void => resume();

/** Reads or writes data through the evaluator. A node that does not lead forwards the command. */
export interface Evaluation<Context> {
  /**
   * A command that touches only a few rows may be a plain function. It returns `notReady` if they are not in memory.
   */
  readonly run: (context: Context) => void | NotReady | Steps;
  /** A second, faster form of the usual case. Written only where a benchmark justifies it (perf-reports/README.md). */
  readonly short?: (context: Context) => void | NotReady | UseSteps;
  /** The command uses many keys, and usually the same ones as its last call. So their headers stay decoded (kv/batches/held-changes.ts). */
  readonly holdsHeaders?: boolean;
  /** The command may call `reaches`, so it never runs beside other commands of its client. */
  readonly usesUnnamedKeys?: boolean;
  /** Whether a write command changes nothing with these arguments. Then it can be a long read, whose reply is sent in parts. */
  readonly onlyReads?: (args: Arguments) => boolean;
  /**
   * The command may compute for long, so it should do that without holding its group (path/execution/prepared-writes.ts). It reads only
   * its own keys, through `reader`. It touches `session` only after `beforeWriting`, and then reads nothing through the former reader.
   * Others may write at each "stage" after that, so it keeps no header of the session beyond one.
   */
  readonly preparesWrite?: boolean;
  /**
   * When others may write during a long command with these arguments (path/execution/prepared-writes.ts). It must read only its own keys.
   * - `"at any pause"`: before its last pause, it writes nothing but rows of new incarnations.
   * - `"at stages"`: at each "stage", and while it has written nothing.
   */
  readonly sharesGroup?: (args: Arguments) => Sharing | undefined;
  /** Where a command with `sharesGroup` writes, if that is not in the client's database. */
  readonly targetDatabase?: (args: Arguments) => number | undefined;
  /** For a blocking command that waits only with certain arguments. */
  readonly mayWait?: (args: Arguments) => boolean;
  /** For a blocking command that uses only the first of its keys that exists: its wait. Undefined if the arguments are wrong. */
  readonly popWait?: (args: Arguments) => KeyWait | undefined;
  /** Is tried first, on any node. Returns true if it has run the command, which then needs no evaluation. */
  readonly withoutLeader?: (context: Context) => boolean;
  /** Is tried first, on the client's node. If it gives a reply, the command needs no evaluation. */
  readonly askFirst?: (context: Context, answered: (reply: ByteString | undefined) => void) => void;
  /** Is tried first outside a transaction, on the client's node. The steps that it may return replace the evaluation, and send commands of their own. */
  readonly inParts?: (context: Context) => Steps | undefined;
  /** For commands over all keys. Replaces `run` if the keys belong to several groups, and receives a view of each group. */
  readonly runOverGroups?: (context: Context, views: readonly GroupView[]) => Steps;
  /** Clients in cluster mode send this command to one node only, so `runOverGroups` receives all groups there, too. */
  readonly coversCluster?: boolean;
}

export interface EvaluatedFunction<Context> extends Evaluation<Context> {
  readonly kind: "evaluated";
}

/** Concerns this node or this client, and needs no leader. Its steps may wait, but never yield "load". */
export interface LocalFunction<Context> {
  readonly kind: "local";
  readonly run: LocalRun<Context>;
}

export type LocalRun<Context> = (context: Context) => void | Steps;

export type CommandFunction<Context> = EvaluatedFunction<Context> | LocalFunction<Context>;

/** Redis's command flags, by the words COMMAND INFO uses. */
export type CommandFlag =
  | "write"
  | "readonly"
  | "denyoom"
  | "admin"
  | "pubsub"
  | "noscript"
  | "blocking"
  | "loading"
  | "stale"
  | "no_auth"
  | "fast"
  | "movablekeys"
  | "no_mandatory_keys"
  | "allow_busy"
  | "no_multi"
  | "skip_monitor"
  | "skip_slowlog"
  | "no_async_loading";

/**
 * Where a command has keys: at fixed positions, behind the position of a word that says how many they are, or behind a
 * keyword that is searched for from a position on. With `isHalf`, keys are the first half of the words behind it. They are
 * unknown if they depend on the data.
 */
export type KeyPlaces =
  | readonly [first: number, last: number, step: number]
  | number
  | CountedKeys
  | KeysBehindWord
  | "unknown";

/** Counted keys with other words between them. */
export interface CountedKeys {
  readonly countAt: number;
  readonly step: number;
}

export interface KeysBehindWord {
  readonly keyword: string;
  readonly from: number;
  readonly isHalf?: boolean;
}

/** One of several ways in which a command names keys. */
export interface KeySpecification {
  readonly keys: KeyPlaces;
  readonly access: readonly string[];
  readonly notes?: string | undefined;
}

/**
 * `Context` is the argument of the command's function. Code that calls no function, such as the accounting, leaves it out and so
 * depends on neither connections nor the server.
 */
export interface CommandSpec<Context = never> {
  /** Lower case. */
  readonly name: string;
  /** The number of words, with the name. -3 means at least 3. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  /** The positions of the keys among the words. [0, 0, 0] means none, and a last position of -1 is the last word. */
  readonly keys: readonly [first: number, last: number, step: number];
  /**
   * Finds the keys where fixed positions cannot (EVAL, XREAD, DEBUG OBJECT). `nameAt` is the position of the command's
   * name; the result lists positions in `args`. Then `keys` is only what COMMAND INFO shows.
   */
  readonly findKeys?: (args: Arguments, nameAt: number) => readonly number[];
  /** The position of a word that says how many keys follow it (LMPOP). They come in addition to those of `keys`. */
  readonly keyCountAt?: number;
  /** How the command uses its keys, in the terms of COMMAND INFO's key specifications. Absent if it has no keys. */
  readonly keyAccess?: readonly string[];
  readonly keyNotes?: string;
  /** For a blocking command that may find data without any write: how often it runs again while it waits. */
  readonly pollMs?: (args: Arguments) => number | undefined;
  /**
   * Replaces `keyAccess` if the command uses its keys in different ways. `keys` then covers as many of them as it can.
   */
  readonly keySpecifications?: readonly KeySpecification[];
  /** COMMAND INFO's tips for clients and proxies. */
  readonly tips?: readonly string[];
  /** ACL categories without the at sign, including those that follow from flags. */
  readonly categories: readonly string[];
  readonly group: string;
  /** Only for a command that Redis has in a module. */
  readonly module?: CommandModule;
  readonly function: CommandFunction<Context>;
  /** The container's own function answers if a request names none of them. */
  readonly subcommands?: readonly CommandSpec<Context>[];
}

/** Commands that change the state of their client: its database, protocol, subscriptions, queue … */
const CHANGING_THE_CLIENT: ReadonlySet<string> = new Set([
  "select",
  "hello",
  "auth",
  "reset",
  "multi",
  "discard",
  "monitor",
  "subscribe",
  "unsubscribe",
  "psubscribe",
  "punsubscribe",
  "ssubscribe",
  "sunsubscribe",
  "client|setname",
  "client|setinfo",
  "client|reply",
  "client|no-evict",
  "client|no-touch",
]);
/** These commands also count as writes, because Redis sends them to its replicas. */
const REPLICATED_BESIDE_WRITES: ReadonlySet<string> = new Set([
  "publish",
  "spublish",
  "pfcount",
  "eval",
  "evalsha",
  "fcall",
  "script|load",
]);
const RUNNING_SCRIPTS: ReadonlySet<string> = new Set(["eval", "evalsha", "fcall"]);
/** These usually replace a value without reading it. */
const BLIND_WRITES: ReadonlySet<string> = new Set(["set", "setex", "psetex", "mset"]);
/** These add data only in Basalt: they copy the rows of a value before they delete the old ones. */
const COPYING_ROWS: ReadonlySet<string> = new Set(["rename", "renamenx", "move"]);

/** Each group has its own map of databases, and its own copies of libraries, scripts and the definitions of indexes and feeds. */
const CHANGING_ALL_GROUPS: ReadonlySet<string> = new Set([
  "flushall",
  "flushdb",
  "swapdb",
  "script|load",
  "script|flush",
  "function|load",
  "function|delete",
  "function|flush",
  "function|restore",
  "ft.create",
  "ft.alter",
  "ft.drop",
  "ft.dropindex",
  "ft.synupdate",
  "ft.dictadd",
  "ft.dictdel",
  "ft.aliasadd",
  "ft.aliasupdate",
  "ft.aliasdel",
  "feed|create",
  "feed|delete",
  "feed|mark",
]);

/** Users and settings are rows of group 1. */
const CHANGING_FIRST_GROUP: ReadonlySet<string> = new Set([
  "acl|setuser",
  "acl|deluser",
  "acl|load",
  "config|set",
  "ft.config|set",
]);

/** A command or subcommand of a running server: its row of the table, and its statistics. */
export class Command<Context = never> {
  readonly spec: CommandSpec<Context>;
  /** Its full name: "client|id". */
  readonly name: string;
  /** The word that names it, in upper case. For a subcommand this is the second word of the request. */
  readonly word: string;
  /** Names its changes in feeds. */
  readonly event: string;
  readonly subcommands: readonly Command<Context>[];
  /** May read from committed state, if no earlier reply to the client waits for a commit. */
  readonly isRead: boolean;
  /** Reads or writes data. */
  readonly touchesKeys: boolean;
  /** Reads or writes the key in argument 1, and names no other. */
  readonly hasOneKey: boolean;
  /** Scripts, SORT and the rules of time series do. */
  readonly mayUseUnnamedKeys: boolean;
  /** Uses nothing but the keys that it names, in its client's database. */
  readonly usesOnlyItsKeys: boolean;
  /** Reads the keys of all groups. */
  readonly readsAllKeys: boolean;
  /** Usually reads the headers of its keys. */
  readonly readsKeys: boolean;
  /** CLIENT PAUSE WRITE holds it back. */
  readonly mayReplicate: boolean;
  readonly changesClient: boolean;
  /** Changes all groups together, although it names no keys. */
  readonly changesAllGroups: boolean;
  /** May change rows of group 1, although it names no keys. */
  readonly changesFirstGroup: boolean;
  /** Concerns the audit log. MULTI and EXEC do, because of the commands between them. */
  readonly isAudited: boolean;
  /** Is refused while the disk is short of space. */
  readonly addsData: boolean;
  /** The same without the commands that only move a value. */
  readonly growsData: boolean;
  /** PUBLISH and SPUBLISH. */
  readonly publishes: boolean;
  /** Replies with one message for each of its arguments. */
  readonly answersByMessages: boolean;
  /** May run before its client has authenticated. */
  readonly needsNoAuthentication: boolean;
  /** Changes the server itself: CONFIG SET, BGSAVE. */
  readonly isAdministrative: boolean;
  /** MONITOR does not show administrative commands. */
  readonly isHiddenFromMonitors: boolean;
  readonly isBarredFromScripts: boolean;
  readonly isFast: boolean;
  /** May wait for data. */
  readonly mayBlock: boolean;
  /** Usually takes microseconds, so several calls may be timed together. */
  readonly isShort: boolean;
  /** May be sent to the leader before the client's earlier commands are answered. */
  readonly isPipelined: boolean;
  /** Is pipelined, has a key in argument 1, and uses only keys that it names at fixed positions. */
  readonly hasFixedKeys: boolean;
  /** Represents requests that are not in the table, such as unknown commands. */
  readonly isUnlisted: boolean;
  /** From the arrival of its bytes to the release of its reply. */
  readonly latencyUs = new LatencyHistogram();
  /** From the beginning of its execution to its written reply. Empty while latency-tracking is off. */
  readonly executionUs = new LatencyHistogram();
  /** The sum of all execution times, counted even if latency-tracking is off. */
  executionUsTotal = 0;
  /** Calls that ran. */
  callsTotal = 0;
  /** Calls that were refused before they ran, such as those of wrong arity. */
  rejectedTotal = 0;
  /** Calls that ran and replied with an error. */
  failedTotal = 0;
  /** Calls by scripts, also those that were taken back. */
  scriptCallsTotal = 0;

  constructor(spec: CommandSpec<Context>, container?: string, isUnlisted = false) {
    this.spec = inOneShape(spec);
    const name = container === undefined ? spec.name : `${container}|${spec.name}`;
    this.name = name;
    this.word = spec.name.toUpperCase();
    this.event = BLIND_WRITES.has(name) ? "set" : name === "unlink" ? "del" : name.replace("|", "-");
    this.subcommands = (spec.subcommands ?? []).map((each) => new Command(each, spec.name));
    const { flags } = spec;
    const isWrite = flags.includes("write");
    this.isRead = flags.includes("readonly");
    this.touchesKeys = this.isRead || isWrite;
    const evaluation = spec.function.kind === "evaluated" ? spec.function : undefined;
    this.mayUseUnnamedKeys =
      spec.group === "scripting" ||
      spec.keySpecifications?.some(({ keys }) => keys === "unknown") === true ||
      evaluation?.usesUnnamedKeys === true;
    this.hasOneKey = this.touchesKeys && spec.function.kind === "evaluated" && namesOneKey(spec);
    this.readsAllKeys = spec.function.kind === "evaluated" && spec.function.runOverGroups !== undefined;
    this.readsKeys = this.touchesKeys && spec.function.kind === "evaluated" && !BLIND_WRITES.has(name);
    this.mayReplicate = isWrite || REPLICATED_BESIDE_WRITES.has(name);
    this.changesAllGroups = CHANGING_ALL_GROUPS.has(name);
    this.changesFirstGroup = CHANGING_FIRST_GROUP.has(name);
    this.changesClient = CHANGING_THE_CLIENT.has(name);
    this.isAudited = /^(?:acl\||config\||flush|swapdb$|multi$|exec$)|failover$/.test(name);
    this.growsData = flags.includes("denyoom");
    this.addsData = this.growsData || COPYING_ROWS.has(name);
    this.publishes = flags.includes("pubsub") && name.endsWith("publish");
    this.answersByMessages = flags.includes("pubsub") && name.endsWith("subscribe");
    this.needsNoAuthentication = flags.includes("no_auth");
    this.isAdministrative = flags.includes("admin");
    this.isHiddenFromMonitors = this.isAdministrative || flags.includes("skip_monitor");
    this.isBarredFromScripts = flags.includes("noscript");
    this.isFast = flags.includes("fast");
    this.mayBlock = flags.includes("blocking");
    this.isShort = spec.function.kind === "evaluated" && (this.isFast || name === "set");
    // The replies of a pipeline pass the audit log by.
    this.isPipelined =
      (this.touchesKeys || RUNNING_SCRIPTS.has(name)) &&
      spec.function.kind === "evaluated" &&
      spec.function.inParts === undefined &&
      !this.mayBlock &&
      !this.isAudited;
    this.hasFixedKeys =
      this.isPipelined && spec.keys[0] === 1 && spec.findKeys === undefined && !flags.includes("movablekeys");
    this.usesOnlyItsKeys =
      this.touchesKeys &&
      evaluation?.targetDatabase === undefined &&
      !(this.mayUseUnnamedKeys || this.readsAllKeys || this.changesAllGroups);
    this.isUnlisted = isUnlisted;
  }

  /** `isPipelined` for one call. XREAD and XREADGROUP without BLOCK are ordinary commands. */
  isPipelinedWith(args: Arguments): boolean {
    const definition = this.spec.function;
    return this.isPipelined || (definition.kind === "evaluated" && definition.mayWait?.(args) === false);
  }

  /** The wait of a blocking pop with valid arguments. Otherwise undefined. */
  popWaitOf(args: Arguments): KeyWait | undefined {
    const definition = this.spec.function;
    return definition.kind === "evaluated" ? definition.popWait?.(args) : undefined;
  }

  resetFigures(): void {
    this.latencyUs.reset();
    this.executionUs.reset();
    this.executionUsTotal = 0;
    this.callsTotal = 0;
    this.rejectedTotal = 0;
    this.failedTotal = 0;
    this.scriptCallsTotal = 0;
  }
}

/**
 * Rows and their functions have dozens of shapes. Under a mixed load, V8 would search a table for each field that is read. Only a literal
 * always has the same shape: that of a spread changes after a few calls.
 */
function inOneShape<Context>(spec: CommandSpec<Context>): CommandSpec<Context> {
  const blankFunction: Record<keyof EvaluatedFunction<Context>, unknown> = {
    kind: undefined,
    run: undefined,
    short: undefined,
    holdsHeaders: undefined,
    usesUnnamedKeys: undefined,
    onlyReads: undefined,
    preparesWrite: undefined,
    sharesGroup: undefined,
    targetDatabase: undefined,
    mayWait: undefined,
    popWait: undefined,
    withoutLeader: undefined,
    askFirst: undefined,
    inParts: undefined,
    runOverGroups: undefined,
    coversCluster: undefined,
  };
  const blankSpec: Record<keyof CommandSpec, unknown> = {
    name: undefined,
    arity: undefined,
    flags: undefined,
    keys: undefined,
    findKeys: undefined,
    keyCountAt: undefined,
    keyAccess: undefined,
    keyNotes: undefined,
    keySpecifications: undefined,
    tips: undefined,
    categories: undefined,
    group: undefined,
    module: undefined,
    function: undefined,
    subcommands: undefined,
    pollMs: undefined,
  };
  return Object.assign(blankSpec, spec, { function: Object.assign(blankFunction, spec.function) });
}

function namesOneKey({
  keys: [first, last],
  findKeys,
  keyCountAt,
}: Omit<CommandSpec, "function" | "subcommands">): boolean {
  return first === 1 && last === 1 && findKeys === undefined && keyCountAt === undefined;
}
