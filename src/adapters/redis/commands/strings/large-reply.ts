// The reply to a GET of a large string. If nothing can hold it back, the kernel copies it straight from the hot rows.
import type { DataContext } from "../../table/data-context";

/** Shorter replies gain more from sharing a system call. */
export const LARGE_REPLY_BYTES = 12 * 1024;
const LINE_BREAK = Buffer.from("\r\n", "latin1");

/** The command must not fail or start again afterwards. */
export function replyWithLarge({ connection, reply }: DataContext, chunks: readonly Buffer[]): void {
  const length = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  const head = Buffer.from(`$${length}\r\n`, "latin1");
  const parts = [head, ...chunks, LINE_BREAK];
  if (connection.sendsDirectly(parts)) return;
  reply.makeRoom(head.length + length + LINE_BREAK.length);
  for (const part of parts) reply.bytesFrom(part, 0, part.length);
}
