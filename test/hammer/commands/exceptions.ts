// Commands that the hammer does not send, or does not expect to succeed, each with the reason. Every other command
// and option must succeed at least once in a run. Names are those of COMMAND DOCS and of `options.ts`.

/** Commands that are never sent. */
export const NEVER_SENT: Readonly<Record<string, string>> = {
  shutdown: "it ends the server; the driver does that by signals",
  sync: "it answers with a copy of all data, and no other command can follow",
};

const ONLY_WHILE_TRACKING = "it needs CLIENT TRACKING with OPTIN or OPTOUT before it";

const NO_SLOW_SCRIPT = "no script runs for long";

const NO_DEBUGGER = "the server has no debugger for scripts";

const NO_ACL_FILE = "the server has no file of users";

const NO_LFU = "only the round with a size limit selects an LFU policy";

const BY_RAFT = "Raft replicates the data, so a server cannot follow any other one";

const NO_OTHER = "a server without others has nobody to hand over to";

const NO_CURSOR = "the id of a cursor cannot be guessed";

/** Commands and options that are sent, but may always be refused. */
export const MAY_NEVER_SUCCEED: Readonly<Record<string, string>> = {
  "acl|load": NO_ACL_FILE,
  "acl|save": NO_ACL_FILE,
  "client|caching": ONLY_WHILE_TRACKING,
  "client|caching YES": ONLY_WHILE_TRACKING,
  "client|caching NO": ONLY_WHILE_TRACKING,
  "ft.cursor": NO_CURSOR,
  "ft.cursor READ": NO_CURSOR,
  "ft.cursor DEL": NO_CURSOR,
  "ft.cursor COUNT": NO_CURSOR,
  "function|kill": NO_SLOW_SCRIPT,
  "script|kill": NO_SLOW_SCRIPT,
  "script|debug YES": NO_DEBUGGER,
  "script|debug SYNC": NO_DEBUGGER,
  "object|freq": NO_LFU,
  "hotkeys|start SLOTS": "it needs cluster mode",
  failover: NO_OTHER,
  "failover TO": NO_OTHER,
  "failover FORCE": NO_OTHER,
  "failover ABORT": NO_OTHER,
  "failover TIMEOUT": NO_OTHER,
  "replicaof host-port": BY_RAFT,
  "slaveof host-port": BY_RAFT,
};

const FOLLOWS = "a node that does not lead follows the leader and cannot stop that";

/** In a cluster, these succeed only if a client of the leader happens to try them. */
export const ONLY_ON_LEADER: Readonly<Record<string, string>> = {
  replicaof: FOLLOWS,
  "replicaof no-one": FOLLOWS,
  slaveof: FOLLOWS,
  "slaveof no-one": FOLLOWS,
};

/** A server with several cores makes no checkpoints. */
export const NEEDS_ONE_CORE = /^(?:bg)?save\b/;
