// Ports for servers whose addresses must be known before they start.
import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import type { EventEmitter } from "node:events";
import { once } from "node:events";
import { createServer } from "node:net";

/** Linux hands out ports from 32,768 on, so the connections of other tests cannot take these meanwhile. */
const PORTS = [12_000, 32_768] as const;

async function opens(socket: EventEmitter): Promise<boolean> {
  try {
    await once(socket, "listening");
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return false;
    throw error;
  }
}

/**
 * A free TCP port that no other test gets, also while its server is down.
 * For that, the UDP port with the same number stays open until this process ends.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(...PORTS);
    const claim = createSocket("udp4").unref();
    const probe = createServer();
    if ((await opens(claim.bind(port, "127.0.0.1"))) && (await opens(probe.listen(port, "127.0.0.1")))) {
      await once(probe.close(), "close");
      return port;
    }
    claim.close();
  }
}

export function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, freePort));
}
