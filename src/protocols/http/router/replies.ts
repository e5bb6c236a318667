// Sends replies that may be large, and limits the memory of those that clients have not read yet.
import type { Socket } from "node:net";
import { TurnEndReplies, fitsInto } from "../../listeners/index";
import type { HeldLimit } from "../../listeners/index";
import { outcomeUnknown, tooManyRequests } from "../server/index";
import type { Call } from "../server/index";

type AnyCall = Pick<Call, "request" | "response" | "send" | "fail">;

const MAX_UNREAD_BYTES = 256 * 1024 * 1024;
/** Smaller replies always pass. */
const SMALL_BYTES = 16 * 1024;
const RETRY_MS = 1000;
const UNREAD = "This port holds too many large replies that clients have not read.";

/** Node does not tell a pipelined request of the end of its connection. */
const watchers = new WeakMap<Socket, Set<() => void>>();

/** Calls `ended` once: when the reply has left, or when the connection has closed. */
export function whenEnded({ request: { socket }, response }: AnyCall, ended: () => void): void {
  if (socket.destroyed) return ended();
  const all = watchers.get(socket) ?? watch(socket);
  all.add(ended);
  response.once("finish", () => all.delete(ended) && ended());
}

function watch(socket: Socket): Set<() => void> {
  const all = new Set<() => void>();
  watchers.set(socket, all);
  socket.once("close", () => all.forEach((ended) => all.delete(ended) && ended()));
  return all;
}

export class Replies {
  private unreadBytes = 0;
  private readonly unsent = new TurnEndReplies();

  constructor(private readonly limit: HeldLimit = { heldBytes: MAX_UNREAD_BYTES }) {}

  /** Call this before a request runs, so that a write seldom loses its reply. Throws a 429. */
  admit(): void {
    if (this.unreadBytes > this.limit.heldBytes / 2) throw tooManyRequests(UNREAD, RETRY_MS);
  }

  send(call: AnyCall, json: string | Buffer, isRead: boolean, status = 200): void {
    const { length } = json;
    if (length <= SMALL_BYTES) return this.unsent.add(() => call.send(status, json));
    if (!fitsInto(this.limit, this.unreadBytes + length, length)) {
      const lost = `${UNREAD} The request has taken effect. Do not send it again.`;
      return call.fail(isRead ? tooManyRequests(UNREAD, RETRY_MS) : outcomeUnknown(lost));
    }
    this.unreadBytes += length;
    whenEnded(call, () => {
      this.unreadBytes -= length;
    });
    call.send(status, json);
  }
}
