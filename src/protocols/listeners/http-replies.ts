// The replies that several HTTP servers write in the same way.
import type { ServerResponse } from "node:http";

/** A whole reply, for a connection that has no request to answer and is about to close. `body` must be ASCII. */
export function rawReply(status: string, body: object): string {
  const json = JSON.stringify(body);
  return `HTTP/1.1 ${status}\r\nconnection: close\r\ncontent-type: application/json\r\ncontent-length: ${json.length}\r\n\r\n${json}`;
}

/** For probes and scrapers, which must never get an old answer. */
export function sendUncached(response: ServerResponse, status: number, type: string, body: string): void {
  const headers = {
    "Content-Type": type,
    "Content-Length": Buffer.byteLength(body),
    "Cache-Control": "no-store",
  };
  response.writeHead(status, headers).end(body);
}

/** Replies that leave together wake their clients less often. */
export class TurnEndReplies {
  private readonly unsent: (() => void)[] = [];

  add(send: () => void): void {
    if (this.unsent.push(send) === 1) setImmediate(this.sendAll);
  }

  private readonly sendAll = (): void => {
    for (const send of this.unsent.splice(0)) send();
  };
}
