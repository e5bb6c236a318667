// Error replies that do not come from a command function, in Redis's words where Redis has them. TRYAGAIN means that
// the command was certainly not run, so the client may repeat it. UNKNOWN means that it may or may not have taken
// effect.
import type { ByteString } from "../../base/primitives/index";
import type { Arguments } from "../../formats/resp/index";

export const ERR_NOT_PROPOSED =
  "TRYAGAIN This node is not the leader at present. The command was not run, so send it again";
export const ERR_UNKNOWN_OUTCOME =
  "UNKNOWN outcome unknown: leadership was lost or the disk failed before the command was committed. It may or may not take effect, so check the data before you send it again";
export const ERR_LEADER_LOST =
  "UNKNOWN outcome unknown: the command was forwarded to the leader, but no answer came. It may or may not take effect, so check the data before you send it again";
export const ERR_REPLY_LOST =
  "UNKNOWN reply lost: the command has taken effect, but its leader was lost, and replies of more than 1 MiB are not kept. Do not send it again";
export const ERR_FORWARD_CHANGES_CLIENT =
  "ERR A transaction that subscribes or changes the state of its connection cannot be forwarded. Nothing was changed. Connect to the leader and send it again";
export const ERR_SEVERAL_GROUPS =
  "ERR The keys of this command belong to several shards of the cluster. Send a command for each key";
export const ERR_TRANSACTION_OUTCOME =
  "UNKNOWN outcome unknown: the keys belong to several shards of the cluster, and one of them has lost its leader. The command may or may not take effect, so check the data before you send it again";
export const ERR_TRANSACTION_CONTENDED =
  "TRYAGAIN The keys of this command belong to several shards of the cluster, and it has not got them all for 30 seconds. The command was not run, so send it again";
export const ERR_TRANSACTION_TOO_LARGE =
  "ERR The keys of this command belong to several shards of the cluster, and their values exceed a limit for such commands (64 MiB for one, 256 MiB for all clients of a node). Nothing was changed";
export const ERR_ALL_GROUPS =
  "ERR This command reads all keys. In a cluster of several shards, it cannot be part of a transaction";
/** Redis's words. */
export const ERR_FOREIGN_KEY = "ERR Script attempted to access a non local key in a cluster node";
export const ERR_TOO_LARGE =
  "ERR The effects of this command exceed a limit (16 MiB for one value, 1 GiB for all of them). Nothing was changed. Split it into smaller commands";
export const ERR_REPLY_TOO_LARGE =
  "ERR The reply of a write, a script or a transaction waits in memory, and this one exceeds the limit of 2 GiB. Nothing was changed. Read large values with commands of their own";
/** Redis's code for a full memory. Clients know it, and it stands for the same commands: those that add data. */
export const ERR_DISK_IS_SHORT =
  "OOM command not allowed when the leader has less free disk space than 'min-free-disk'. Delete data or enlarge the disk";
export const ERR_DATA_IS_FULL = "OOM command not allowed when used memory > 'maxmemory'.";
export const ERR_DISKS_ARE_SHORT =
  "OOM command not allowed when too few nodes of the cluster have as much free disk space as 'min-free-disk'. Delete data or enlarge the disks";
/** Redis's own text, by which clients know that they must find the primary. */
export const ERR_READ_ONLY_REPLICA = "READONLY You can't write against a read only replica.";
export const ERR_READ_ONLY_SHARD = "READONLY You can't write against a read only shard.";
export const ERR_MAX_CLIENTS = "ERR max number of clients reached";

export const ERR_DENIED =
  "DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. In this mode connections are only accepted from the loopback interface. If you want to connect from external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode by editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting the server. 3) If you started the server manually just for testing, restart it with the '--protected-mode no' option. 4) Setup a an authentication password for the default user. NOTE: You only need to do one of the above things in order for the server to start accepting connections from the outside.";

/** The error for an unknown command repeats this many bytes of its arguments. */
const ECHO_MAX_BYTES = 128;

/** The commands of the types of Redis 8 that Basalt lacks. */
const ABSENT_TYPES = Object.entries({
  arrays:
    /^ar(count|del|delrange|get|getrange|grep|info|insert|lastitems|len|mget|mset|next|op|ring|scan|seek|set)$/i,
  "vector sets": /^v(add|card|dim|emb|getattr|info|ismember|links|randmember|range|rem|setattr|sim)$/i,
});

export function unknownCommand(args: Arguments): string {
  const absent = ABSENT_TYPES.find(([, names]) => names.test(beginningOf(args, 0)));
  if (absent !== undefined)
    return `ERR ${args.string(0).toUpperCase()} is not supported: Basalt has no ${absent[0]}`;
  let words = "";
  for (let i = 1; i < args.count && words.length < ECHO_MAX_BYTES; i++) {
    words += `'${shown(beginningOf(args, i), ECHO_MAX_BYTES - words.length)}' `;
  }
  const name = shown(beginningOf(args, 0));
  return oneLine(`ERR unknown command '${name}', with args beginning with: ${words}`);
}

/** The beginning of an argument, as far as an error may repeat it. The whole argument may be too long for a string. */
function beginningOf(args: Arguments, index: number): ByteString {
  const start = args.start(index);
  return args.buffer.toString("latin1", start, Math.min(args.end(index), start + ECHO_MAX_BYTES));
}

/** A client's argument as an error repeats it. Like Redis, which prints C strings, it ends at a zero byte. */
export function shown(word: ByteString, maxBytes = ECHO_MAX_BYTES): ByteString {
  const zero = word.indexOf("\0");
  return word.slice(0, zero < 0 ? maxBytes : Math.min(zero, maxBytes));
}

/**
 * Whether a request is a line of an HTTP request. A page in a browser can send one with commands in its body. Like
 * Redis, the server then ends the connection without a reply.
 */
export function speaksHttp(args: Arguments): boolean {
  return args.isWord(0, "POST") || args.isWord(0, "HOST:");
}

export function wrongArity(name: string): string {
  return `ERR wrong number of arguments for '${name}' command`;
}

/** An error reply is one line: Redis turns line breaks into spaces. */
function oneLine(text: string): string {
  return text.replace(/[\r\n]/g, " ");
}

export const ERR_CORE_SILENT =
  "UNKNOWN A core did not answer, so the command may have taken effect only on the others";

/** Like a protocol error, these follow "ERR ", and end the connection. */
export const ERR_EVICTED =
  "clients hold more memory than maxmemory-clients, and this one holds most. Its commands without a reply have not run";
export const ERR_PIPELINE_TOO_LONG =
  "this pipeline exceeds maxmemory-clients or client-query-buffer-limit, so the rest of it has not run. Read replies earlier";
