// Error replies of commands, in Redis's words. Those at the end concern limits that only Basalt has. dispatch-errors.ts
// has the errors that do not come from a command function: unknown command, wrong arity, lost leadership.
import type { ByteString } from "../../base/primitives/index";
import { MAX_KEY_BYTES, MAX_NAME_BYTES } from "../../storage/engine/index";
import { shown } from "./dispatch-errors";

export const ERR_SYNTAX = "ERR syntax error";
export const ERR_WRONG_TYPE = "WRONGTYPE Operation against a key holding the wrong kind of value";
export const ERR_BUSY_KEY = "BUSYKEY Target key name already exists.";
export const ERR_TTL_NEGATIVE = "ERR Invalid TTL value, must be >= 0";
export const ERR_IDLE_TIME = "ERR Invalid IDLETIME value, must be >= 0";
export const ERR_FREQUENCY = "ERR Invalid FREQ value, must be >= 0 and <= 255";
export const ERR_PAYLOAD = "ERR DUMP payload version or checksum are wrong";
export const ERR_RESTORE_POLICY =
  "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.";
export const ERR_NOT_FUNCTION = "ERR given type is not a function";
export const ERR_LIBRARY_CODE = "ERR Failed loading library payload";
export const ERR_BAD_DATA = "ERR Bad data format";
export const ERR_NO_REPLICAS =
  "ERR Basalt has no Redis replicas. To get a copy of the data, use basalt export or redis-cli --rdb";
export const ERR_NOT_INTEGER = "ERR value is not an integer or out of range";
export const ERR_NOT_INT32 = "ERR value is out of range, value must between -2147483648 and 2147483647";
export const ERR_NOT_NEGATABLE =
  "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
export const ERR_INDEX = "ERR index out of range";
export const ERR_RANK_ZERO =
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list";
export const ERR_COUNT_NEGATIVE = "ERR COUNT can't be negative";
export const ERR_MAXLEN_NEGATIVE = "ERR MAXLEN can't be negative";
export const ERR_KEY_COUNT = "ERR numkeys should be greater than 0";
export const ERR_COUNT_ZERO = "ERR count should be greater than 0";
export const ERR_KEY_COUNT_TOO_HIGH = "ERR Number of keys can't be greater than number of args";
export const ERR_INCREMENT_OVERFLOW = "ERR increment or decrement would overflow";
export const ERR_DECREMENT_OVERFLOW = "ERR decrement would overflow";
export const ERR_OFFSET = "ERR offset is out of range";
export const ERR_STRING_TOO_LONG = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
export const ERR_DATABASE = "ERR DB index is out of range";
export const ERR_FIRST_DATABASE = "ERR invalid first DB index";
export const ERR_SECOND_DATABASE = "ERR invalid second DB index";
export const ERR_SAME_OBJECT = "ERR source and destination objects are the same";
export const ERR_NO_SUCH_KEY = "ERR no such key";
export const ERR_NO_FREQUENCY =
  "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.";
export const ERR_NO_IDLE_TIME =
  "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.";
export const ERR_CURSOR = "ERR invalid cursor";
export const ERR_EXPIRE_NX = "ERR NX and XX, GT or LT options at the same time are not compatible";
export const ERR_EXPIRE_GT_LT = "ERR GT and LT options at the same time are not compatible";
export const ERR_CLIENT_NAME = "ERR Client names cannot contain spaces, newlines or special characters.";
export const ERR_PROTOCOL_INTEGER = "ERR Protocol version is not an integer or out of range";
export const ERR_PROTOCOL_VERSION = "NOPROTO unsupported protocol version";
export const ERR_WRONG_PASSWORD = "WRONGPASS invalid username-password pair or user is disabled.";
export const ERR_NO_SHUTDOWN = "ERR No shutdown in progress.";
export const ERR_INVALID_COMMAND = "ERR Invalid command specified";
export const ERR_INVALID_ARGUMENTS = "ERR Invalid number of arguments specified for command";
export const ERR_INVALID_KEYS = "ERR Invalid arguments specified for command";
export const ERR_NOT_FLOAT = "ERR value is not a valid float";
export const ERR_NOT_FINITE = "ERR increment would produce NaN or Infinity";
export const ERR_INCREMENT_NOT_FINITE = "ERR value is NaN or Infinity";
export const ERR_HASH_VALUE_NOT_INTEGER = "ERR hash value is not an integer";
export const ERR_HASH_VALUE_NOT_FLOAT = "ERR hash value is not a float";
export const ERR_PAIR_COUNT = "ERR invalid numkeys value";
export const ERR_PAIRS_TOO_FEW = "ERR wrong number of key-value pairs";
export const ERR_NO_VALUES = "ERR NOVALUES option can only be used in HSCAN";
export const ERR_FIELDS_MISPLACED = "ERR Mandatory argument FIELDS is missing or not at the right position";
export const ERR_FIELDS_MISSING = "ERR missing FIELDS argument";
export const ERR_FIELDS_TWICE = "ERR FIELDS keyword specified multiple times";
export const ERR_FIELDS_EMPTY = "ERR FIELDS requires at least numfields and one field argument";
export const ERR_FIELDS_TOO_FEW = "ERR wrong number of arguments";
export const ERR_FIELD_COUNT_MISMATCH = "ERR The `numfields` parameter must match the number of arguments";
export const ERR_FIELD_COUNT_NOT_POSITIVE = "ERR Number of fields must be a positive integer";
export const ERR_FIELD_COUNT_ZERO = "ERR Parameter `numFields` should be greater than 0";
export const ERR_FIELD_COUNT_INVALID = "ERR invalid number of fields";
export const ERR_FIELD_TIME_NEGATIVE = "ERR invalid expire time, must be >= 0";
export const ERR_FIELD_TIME_MISSING = "ERR missing expire time";
export const ERR_FIELD_CONDITIONS = "ERR Multiple condition flags specified";
export const ERR_FXX_FNX = "ERR Only one of FXX or FNX arguments can be specified";

export function onlyOneExpiry(alternative: string): string {
  return `ERR Only one of EX, PX, EXAT, PXAT or ${alternative} arguments can be specified`;
}

export function unknownArgument(word: ByteString): string {
  return `ERR unknown argument: ${shown(word, Infinity)}`;
}

export const ERR_OUT_OF_RANGE = "ERR value is out of range";
export const ERR_LCS_NO_STRINGS = "ERR The specified keys must contain string values";
export const ERR_LCS_LENGTH_AND_INDEXES = "ERR If you want both the length and indexes, please just use IDX.";
export const ERR_LCS_TOO_LARGE =
  "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len";
export const ERR_BIT_OFFSET = "ERR bit offset is not an integer or out of range";
export const ERR_BIT_VALUE = "ERR bit is not an integer or out of range";
export const ERR_BIT_ARGUMENT = "ERR The bit argument must be 1 or 0.";
export const ERR_BITOP_NOT = "ERR BITOP NOT must be called with a single source key.";
export const ERR_BITFIELD_TYPE =
  "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
export const ERR_BITFIELD_OVERFLOW = "ERR Invalid OVERFLOW type specified";
export const ERR_BITFIELD_RO = "ERR BITFIELD_RO only supports the GET subcommand";
export const ERR_NOT_SKETCH = "WRONGTYPE Key is not a valid HyperLogLog string value.";
export const ERR_CORRUPT_SKETCH = "INVALIDOBJ Corrupted HLL object detected";
export const ERR_SKETCH_ABSENT = "ERR The specified key does not exist";
export const ERR_SKETCH_NOT_SPARSE = "ERR HLL encoding is not sparse";
export const ERR_SCORE_NAN = "ERR resulting score is not a number (NaN)";
export const ERR_ZADD_NX_XX = "ERR XX and NX options at the same time are not compatible";
export const ERR_ZADD_GT_LT = "ERR GT, LT, and/or NX options at the same time are not compatible";
export const ERR_ZADD_INCR = "ERR INCR option supports a single increment-element pair";
export const ERR_RANGE_SCORE = "ERR min or max is not a float";
export const ERR_RANGE_MEMBER = "ERR min or max not valid string range item";
export const ERR_RANK_LIMIT =
  "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX";
export const ERR_BYLEX_SCORES = "ERR syntax error, WITHSCORES not supported in combination with BYLEX";
export const ERR_WEIGHT = "ERR weight value is not a float";
export const ERR_SORT_NUMBERS = "ERR One or more scores can't be converted into double";
export const ERR_SORT_BY_IN_CLUSTER = "ERR BY option of SORT denied in cluster mode.";
export const ERR_SORT_BY_DENIED = "ERR BY option of SORT denied due to insufficient ACL permissions.";
export const ERR_SORT_GET_DENIED = "ERR GET option of SORT denied due to insufficient ACL permissions.";
export const ERR_SORT_GET_IN_CLUSTER = "ERR GET option of SORT denied in cluster mode.";
export const ERR_LIMIT_NEGATIVE = "ERR LIMIT can't be negative";
export const ERR_UNIT = "ERR unsupported unit provided. please use M, KM, FT, MI";
export const ERR_RADIUS = "ERR need numeric radius";
export const ERR_RADIUS_NEGATIVE = "ERR radius cannot be negative";
export const ERR_BOX_WIDTH = "ERR need numeric width";
export const ERR_BOX_HEIGHT = "ERR need numeric height";
export const ERR_BOX_NEGATIVE = "ERR height or width cannot be negative";
export const ERR_COUNT_POSITIVE = "ERR COUNT must be > 0";
export const ERR_ANY_WITHOUT_COUNT = "ERR the ANY argument requires COUNT argument";
export const ERR_NO_SUCH_PLACE = "ERR could not decode requested zset member";
export const ERR_ID_COUNT = "ERR Number of IDs must be a positive integer";
export const ERR_ID_COUNT_DIFFERS = "ERR The `numids` parameter must match the number of arguments";
export const ERR_STREAM_ID = "ERR Invalid stream ID specified as stream command argument";
export const ERR_STREAM_ID_ZERO = "ERR The ID specified in XADD must be greater than 0-0";
export const ERR_STREAM_ID_NOT_ABOVE =
  "ERR The ID specified in XADD is equal or smaller than the target stream top item";
export const ERR_STREAM_FULL = "ERR The stream has exhausted the last possible ID, unable to add more items";
export const ERR_STREAM_RANGE_START = "ERR invalid start ID for the interval";
export const ERR_STREAM_RANGE_END = "ERR invalid end ID for the interval";
export const ERR_STREAM_SETID_BELOW_TOP =
  "ERR The ID specified in XSETID is smaller than the target stream top item";
export const ERR_STREAM_SETID_BELOW_DELETED =
  "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id";
export const ERR_STREAM_ADDED_NEGATIVE = "ERR entries_added must be positive";
export const ERR_STREAM_ADDED_BELOW_LENGTH =
  "ERR The entries_added specified in XSETID is smaller than the target stream length";
export const ERR_TRIM_STRATEGIES =
  "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
export const ERR_TRIM_LENGTH = "ERR The MAXLEN argument must be >= 0.";
export const ERR_TRIM_LIMIT = "ERR The LIMIT argument must be >= 0.";
export const ERR_TRIM_WITHOUT_STRATEGY = "ERR syntax error, XTRIM must be called with a trimming strategy";
export const ERR_LIMIT_NEEDS_STRATEGY =
  "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy";
export const ERR_LIMIT_NEEDS_APPROXIMATION =
  "ERR syntax error, LIMIT cannot be used without the special ~ option";
export const ERR_XREAD_UNBALANCED =
  "ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified.";
export const ERR_XREADGROUP_UNBALANCED =
  "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified.";
export const ERR_GREATER_WITHOUT_GROUP =
  "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";
export const ERR_GROUP_MISSING = "ERR Missing GROUP option for XREADGROUP";
export const ERR_GROUP_EXISTS = "BUSYGROUP Consumer Group name already exists";
export const ERR_GROUP_NEEDS_STREAM =
  "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.";
export const ERR_ENTRIES_READ = "ERR value for ENTRIESREAD must be positive or -1";
export const ERR_AWAITED_GROUP_GONE =
  "NOGROUP the consumer group this client was blocked on no longer exists";
export const ERR_AWAITED_STREAM_GONE = "UNBLOCKED the stream key no longer exists";
export const ERR_NO_KEYS = "ERR The command has no key arguments";
export const ERR_NESTED_MULTI = "ERR MULTI calls can not be nested";
export const ERR_WATCH_IN_MULTI = "ERR WATCH inside MULTI is not allowed";
export const ERR_EXEC_WITHOUT_MULTI = "ERR EXEC without MULTI";
export const ERR_DISCARD_WITHOUT_MULTI = "ERR DISCARD without MULTI";
export const ERR_EXEC_ABORTED = "EXECABORT Transaction discarded because of previous errors.";
export const ERR_NOT_IN_TRANSACTION = "ERR Command not allowed inside a transaction";

export const ERR_KEYS_ABOVE_ARGUMENTS = "ERR Number of keys can't be greater than number of args";
export const ERR_KEYS_NEGATIVE = "ERR Number of keys can't be negative";
export const ERR_KEYS_NOT_INTEGER = "ERR Bad number of keys provided";
export const ERR_NO_SCRIPT = "NOSCRIPT No matching script. Please use EVAL.";
export const ERR_SCRIPT_MAY_WRITE = "ERR Can not execute a script with write flag using *_ro command.";
export const ERR_SCRIPT_UNKNOWN_COMMAND = "ERR Unknown Redis command called from script";
export const ERR_SCRIPT_ARITY = "ERR Wrong number of args calling Redis command from script";
export const ERR_SCRIPT_NOT_ALLOWED = "ERR This Redis command is not allowed from script";
export const ERR_SCRIPT_READ_ONLY = "ERR Write commands are not allowed from read-only scripts.";
export const ERR_SCRIPT_FLUSH = "ERR SCRIPT FLUSH only support SYNC|ASYNC option";
export const ERR_SCRIPT_DEBUG = "ERR Use SCRIPT DEBUG YES/SYNC/NO";
export const ERR_NO_SCRIPT_RUNS = "NOTBUSY No scripts in execution right now.";

/** For clients that would wait for a script that has run for too long. */
export function busyWith(kind: "script" | "function"): string {
  return `BUSY Redis is busy running a script. You can only call ${kind.toUpperCase()} KILL or SHUTDOWN NOSAVE.`;
}
export const ERR_SCRIPT_KILLED = "ERR Script killed by user with SCRIPT KILL.";
export const ERR_FUNCTION_LOAD_TIMEOUT = "ERR FUNCTION LOAD timeout";
export const ERR_FUNCTION_KILLED = "ERR Script killed by user with FUNCTION KILL.";
export const ERR_NO_FUNCTION = "ERR Function not found";
export const ERR_NO_LIBRARY = "ERR Library not found";
export const ERR_FUNCTION_FLUSH = "ERR FUNCTION FLUSH only supports SYNC|ASYNC option";

export const ERR_NO_AUTHENTICATION = "NOAUTH Authentication required.";
export const ERR_GENPASS_BITS =
  "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096";
export const ERR_USER_NAME = "ERR Usernames can't contain spaces or null characters";
export const ERR_DEFAULT_USER = "ERR The 'default' user cannot be removed";
export const ERR_NO_USER_FILE =
  "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration.";
export const ERR_SAVING_USERS =
  "ERR There was an error trying to save the ACLs. Please check the server logs for more information";
export const ERR_HELLO_NO_AUTHENTICATION =
  "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time";
export const ERR_NO_PASSWORD =
  "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?";
export const ERR_MONITOR_KEYSPACE = "ERR Replica can't interact with the keyspace";
export const ERR_MONITOR_IN_MULTI = "ERR MONITOR isn't allowed for DENY BLOCKING client";
export const ERR_TIMEOUT_NOT_INTEGER = "ERR timeout is not an integer or out of range";
export const ERR_TIMEOUT_NEGATIVE = "ERR timeout is negative";
export const ERR_PAUSE_MODE = "ERR CLIENT PAUSE mode must be WRITE or ALL";
export const ERR_NO_SUCH_CLIENT = "ERR No such client";
export const ERR_KILL_ID = "ERR client-id should be greater than 0";
export const ERR_AGE_NOT_INTEGER = "ERR maxage is not an integer or out of range";
export const ERR_AGE_NOT_POSITIVE = "ERR maxage should be greater than 0";
export const ERR_CLIENT_ID = "ERR Invalid client ID";
export const ERR_UNBLOCK_REASON = "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR";
export const ERR_CACHING_WITHOUT_TRACKING =
  "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled";

export const ERR_REDIRECTED_TWICE = "ERR A client can only redirect to a single other client";
export const ERR_REDIRECT_ABSENT = "ERR The client ID you want redirect to does not exist";
export const ERR_TRACKING_PREFIX = "ERR PREFIX option requires BCAST mode to be enabled";
export const ERR_TRACKING_BROADCAST = "ERR OPTIN and OPTOUT are not compatible with BCAST";
export const ERR_TRACKING_SWITCHES_BROADCAST =
  "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a different mode.";
export const ERR_TRACKING_SWITCHES_OPTION =
  "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a different mode.";
export const ERR_CACHING_YES = "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.";
export const ERR_CACHING_NO = "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.";
export const ERR_TRACKING_MODES = "ERR You can't specify both OPTIN mode and OPTOUT mode";

// Of Redis Cluster.
export const ERR_CLUSTER_DOWN = "CLUSTERDOWN The cluster is down";
export const ERR_CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";
export const ERR_NO_CLUSTER = "ERR This instance has cluster support disabled";
export const ERR_SELECT_IN_CLUSTER = "ERR SELECT is not allowed in cluster mode";
export const ERR_SWAPDB_IN_CLUSTER = "ERR SWAPDB is not allowed in cluster mode";
export const ERR_MOVE_IN_CLUSTER = "ERR MOVE is not allowed in cluster mode";
export const ERR_COPY_IN_CLUSTER = "ERR Copying to another database is not allowed in cluster mode";
export const ERR_SLOT = "ERR Invalid slot";
export const ERR_SLOT_OR_COUNT = "ERR Invalid slot or number of keys";
export const ERR_SLOT_RANGE = "ERR Invalid or out of range slot";
export const ERR_SLOT_METRIC = "ERR Unrecognized sort metric for ORDERBY.";
export const ERR_SLOT_LIMIT = "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).";
export const ERR_SLOT_FILTERS = "ERR Multiple filters of the same type are disallowed.";
export const ERR_NOT_A_MASTER = "ERR The specified node is not a master";
export const ERR_FOLLOWS_LEADER =
  "ERR This node follows the leader of its cluster. Use `basalt raft transfer` to make it the leader";
export const ERR_NO_FAILOVER = "ERR No failover in progress.";
export const ERR_FAILOVER_RUNS = "ERR FAILOVER already in progress.";
export const ERR_FAILOVER_IN_CLUSTER_MODE = "ERR FAILOVER not allowed in cluster mode.";
export const ERR_FAILOVER_ON_REPLICA = "ERR FAILOVER is not valid when server is a replica.";
export const ERR_FAILOVER_WITHOUT_REPLICAS = "ERR FAILOVER requires connected replicas.";
export const ERR_FAILOVER_TIMEOUT = "ERR FAILOVER timeout must be greater than 0";
export const ERR_FAILOVER_FORCE =
  "ERR FAILOVER with force option requires both a timeout and target HOST and IP.";
export const ERR_FAILOVER_TARGET_UNKNOWN = "ERR FAILOVER target HOST and PORT is not a replica.";
export const ERR_FAILOVER_TARGET_OFFLINE = "ERR FAILOVER target replica is not online.";
export const ERR_TIMEOUT_NOT_FLOAT = "ERR timeout is not a float or out of range";
export const ERR_TIMEOUT_TOO_LONG = "ERR timeout is out of range";
export const ERR_SWITCHED = "UNBLOCKED this cluster has stopped its writes for a switch to its standby";
export const ERR_UNBLOCKED = "UNBLOCKED client unblocked via CLIENT UNBLOCK";
export const ERR_NO_SUCH_MASTER = "ERR No such master with that name";

export const ERR_NO_FILE = "ERR The server is running without a config file";
export const ERR_DEBUG_NOT_ALLOWED =
  'ERR DEBUG command not allowed. If the enable-debug-command option is set to "local", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.';
export const ERR_SAVE_CORES =
  "ERR a checkpoint would have the data of only one core. Use basalt backup or basalt export";
export const ERR_SAVE_RUNS = "ERR Background save already in progress";
export const ERR_SAVE_LAGS =
  "TRYAGAIN This node cannot catch up with the leaders, so its checkpoint would lack acknowledged writes. Use another node, or send READONLY first to save what this node has";
export const ERR_SHUTDOWN = "ERR Errors trying to SHUTDOWN. Check logs.";
export const ERR_WAITAOF_LOCAL = "ERR value is out of range, value must between 0 and 1";
export const ERR_NOT_POSITIVE = "ERR value is out of range, must be positive";
export const ERR_SLOWLOG_COUNT = "ERR count should be greater than or equal to -1";

export function overlappingPrefixes(prefix: ByteString, other: ByteString): string {
  return `ERR Prefix '${shown(prefix, Infinity)}' overlaps with another provided prefix '${shown(other, Infinity)}'. Prefixes for a single client must not overlap.`;
}

export function onlyInReadGroup(option: string): string {
  return `ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`;
}

export function noGroup(group: ByteString, key: ByteString): string {
  return `NOGROUP No such consumer group '${shown(group, Infinity)}' for key name '${shown(key, Infinity)}'`;
}

export function noKeyOrGroup(key: ByteString, group: ByteString): string {
  return `NOGROUP No such key '${shown(key, Infinity)}' or consumer group '${shown(group, Infinity)}'`;
}

export function noGroupToRead(key: ByteString, group: ByteString): string {
  return `${noKeyOrGroup(key, group)} in XREADGROUP with GROUP option`;
}

export function invalidClaim(option: string, command: string): string {
  return `ERR Invalid ${option} argument for ${command}`;
}

export function unknownClaimOption(option: ByteString): string {
  return `ERR Unrecognized XCLAIM option '${shown(option, Infinity)}'`;
}

export function unknownReleaseOption(option: ByteString): string {
  return `ERR Unrecognized XNACK option '${shown(option, Infinity)}'`;
}

export function overlapsExistingPrefix(prefix: ByteString, known: ByteString): string {
  return `ERR Prefix '${shown(prefix, Infinity)}' overlaps with an existing prefix '${shown(known, Infinity)}'. Prefixes for a single client must not overlap.`;
}

export function noInputKeys(command: string): string {
  return `ERR at least 1 input key is needed for '${command}' command`;
}

export function invalidPosition(longitude: number, latitude: number): string {
  return `ERR invalid longitude,latitude pair ${fixed(longitude)},${fixed(latitude)}`;
}

/** The number as C's "%f" writes it. */
function fixed(value: number): string {
  if (!Number.isFinite(value)) return value < 0 ? "-inf" : "inf";
  return Math.abs(value) < 1e21 ? value.toFixed(6) : `${BigInt(value)}.000000`;
}

export function centerMissing(command: ByteString): string {
  return `ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${command}`;
}

export function shapeMissing(command: ByteString): string {
  return `ERR exactly one of BYRADIUS and BYBOX can be specified for ${command}`;
}

export function storesNoFields(form: string): string {
  return `ERR ${form} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`;
}

export function unknownParameter(name: ByteString): string {
  return `ERR Unknown option or number of arguments for CONFIG SET - '${shown(name, Infinity)}'`;
}

export function refusedParameter(name: ByteString, problem: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${shown(name, Infinity)}') - ${problem}`;
}

export function failedRewrite(problem: string): string {
  return `ERR Rewriting config file: ${problem}`;
}

export function noSamples(event: ByteString): string {
  return `ERR No samples available for event '${shown(event, Infinity)}'`;
}

/** For a known subcommand with a wrong number of arguments, and for DEBUG, which parses its arguments itself. */
export function wrongSubcommandWords(container: string, word: ByteString): string {
  return `ERR unknown subcommand or wrong number of arguments for '${shown(word)}'. Try ${container} HELP.`;
}

export function lastIdInGroup(id: string): string {
  return `ERR The ${id} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The ${id} ID would just return an empty result set.`;
}

export function slotsReversed(first: number, last: number): string {
  return `ERR Start slot number ${first} is greater than end slot number ${last}`;
}

export function notWhileSubscribed(command: string): string {
  return `ERR Can't execute '${command}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`;
}

export function unknownNode(id: ByteString): string {
  return `ERR Unknown node ${shown(id, Infinity)}`;
}

export function noQuorum(usable: number): string {
  return `NOQUORUM ${usable} usable Sentinels. Not enough available Sentinels to reach the majority and authorize a failover`;
}

/** For commands of Redis that have no meaning here. The reason says what to do instead. */
export function unsupportedCommand(command: string, reason: string): string {
  return `ERR ${command} is not supported: ${reason}`;
}

export function unknownClientType(type: ByteString): string {
  return `ERR Unknown client type '${shown(type, Infinity)}'`;
}

export function noSuchUser(user: ByteString): string {
  return `ERR No such user '${shown(user, Infinity)}'`;
}

export function refusedRule(rule: ByteString, reason: string): string {
  return `ERR Error in ACL SETUSER modifier '${shown(rule, Infinity)}': ${reason}`;
}

export function unclosedSelector(word: ByteString): string {
  return `ERR Unmatched parenthesis in acl selector starting at '${shown(word, Infinity)}'.`;
}

export function unreadableUserFile(path: string, reason: string): string {
  return `ERR Error loading ACLs, opening file '${path}': ${reason}`;
}

export function userNotFound(user: ByteString): string {
  return `ERR User '${shown(user, Infinity)}' not found`;
}

export function commandNotFound(command: ByteString): string {
  return `ERR Command '${shown(command, Infinity)}' not found`;
}

export function unknownCategory(category: ByteString): string {
  return `ERR Unknown category '${shown(category, Infinity)}'`;
}

export function execAborted(reason: string): string {
  return `EXECABORT Transaction discarded because of: ${reason.replace(/^ERR /, "")}`;
}

export function invalidExpireTime(command: ByteString): string {
  return `ERR invalid expire time in '${command}' command`;
}

export function unsupportedOption(option: ByteString): string {
  return `ERR Unsupported option ${shown(option, Infinity)}`;
}

export function helloSyntaxError(option: ByteString): string {
  return `ERR Syntax error in HELLO option '${shown(option, Infinity)}'`;
}

export function unknownSubcommand(container: ByteString, word: ByteString): string {
  return `ERR unknown subcommand '${shown(word)}'. Try ${container.toUpperCase()} HELP.`;
}

export function unrecognizedOption(option: ByteString): string {
  return `ERR Unrecognized option '${shown(option, Infinity)}'`;
}

export function unrecognizedReplconf(option: ByteString): string {
  return `ERR Unrecognized REPLCONF option: ${shown(option, Infinity)}`;
}

export function unsupportedDumpPart(part: ByteString): string {
  return `ERR Unsupported rdb-filter-only option: ${shown(part, Infinity)}`;
}

export function invalidLibraryText(option: ByteString): string {
  return `ERR ${shown(option, Infinity)} cannot contain spaces, newlines or special characters.`;
}

export function unknownPfdebug(word: ByteString): string {
  return `ERR Unknown PFDEBUG subcommand '${shown(word, Infinity)}'`;
}

// Basalt's own limits (docs/redis.md, "Limits").
export const ERR_KEY_TOO_LONG = `ERR a key is longer than ${MAX_KEY_BYTES} bytes`;
export const ERR_NO_DATABASE_IDS = "ERR databases were flushed four billion times, so no database ID is left";
export const ERR_WORD_TOO_LONG = "ERR an argument is longer than 536870888 bytes";
export const ERR_FIELD_TOO_LONG = `ERR a field is longer than ${MAX_NAME_BYTES} bytes`;
export function resultTooLarge(maxBytes: number): string {
  return `ERR the result takes more than ${maxBytes / 2 ** 20} MiB of memory`;
}
export const ERR_TRANSACTION_TOO_LARGE =
  "ERR the commands queued by MULTI exceed 1 GiB. This one was not queued, and EXEC will run none of them";
export const ERR_CHANNEL_TOO_LONG = `ERR a channel or a pattern is longer than ${MAX_KEY_BYTES} bytes`;
export const ERR_PATTERN_TOO_COMPLEX =
  "ERR a pattern has more than 256 characters between two stars, and a ? or a class among them";
export const ERR_CHANNEL_TOO_COSTLY =
  "ERR this channel is too long for so many subscribed patterns with several stars";
export const ERR_RESULTS_TOO_LARGE = "ERR other commands hold too many large results in memory. Try again";
export const ERR_LONG_NAMES =
  "ERR more than 256 names of 16 KiB or more cannot be watched, awaited or subscribed to";
