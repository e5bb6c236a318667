// Ports for nodes that must know each other's addresses before they start.
import { randomInt } from "node:crypto";
import { createServer } from "node:net";

/** Linux gives ports above this range to outgoing connections, so a port in it stays free while its node is down. */
const FIRST = 20_000;
const END = 32_000;

/** A port that was free a moment ago, and that no earlier call has returned. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(FIRST, END);
    if (!given.has(port) && (await isFree(port))) {
      given.add(port);
      return port;
    }
  }
}

const given = new Set<number>();

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
