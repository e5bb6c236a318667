// The keys and the type of value for which a blocking command (BLPOP, BZPOPMIN, XREAD BLOCK) waits.
import type { ByteString } from "../../../base/primitives/index";

export interface KeyWait {
  /** The type of value that the command takes, as in a value header. */
  readonly type: number;
  readonly keys: readonly ByteString[];
  /** 0 means for ever. */
  readonly timeoutMs: number;
  /** The command's last words when it runs again. XREAD puts ids in the place of "$", which means another one each time. */
  readonly lastWords?: readonly ByteString[];
  /** For XREADGROUP: the group's name. Its clients share the entries of a stream, and each one gets others. */
  readonly consumerGroup?: ByteString;
  /** The command has changed something although it has found nothing. XREADGROUP makes its consumer, for example. */
  readonly hasWritten?: boolean;
}

// The leader answers a command of another node's client with this error if it has found nothing. The client's node then
// waits (blocked-command.ts). The answer has the timeout and the last words. Example: "NOTHING 1500 1526919030474-0".
const NOTHING = "NOTHING";
const NOTHING_REPLY = /^-NOTHING (\d+)((?: \d+-\d+)*)\r\n$/;

export type RemoteWait = Pick<KeyWait, "timeoutMs" | "lastWords">;

export function foundNothing({ timeoutMs, lastWords = [] }: KeyWait): string {
  return [NOTHING, timeoutMs, ...lastWords].join(" ");
}

/** Reads the leader's answer to a command that has to wait. Undefined if it is the reply to the command. */
export function waitOfReply(reply: Buffer): RemoteWait | undefined {
  if (reply.toString("latin1", 1, 1 + NOTHING.length) !== NOTHING) return undefined;
  const found = NOTHING_REPLY.exec(reply.toString("latin1"));
  if (found === null) return undefined;
  return { timeoutMs: Number(found[1]), lastWords: found[2]!.split(" ").slice(1) };
}
