// Ports for the nodes of a cluster. These must know one another's ports before they start, and keep them while they are down.
//
// So the ports lie below the range that Linux gives to outgoing connections. Other programs with a cluster leave them
// alone, because each is reserved by the name of an abstract socket, which the kernel frees when this program ends.
import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import type { ListenOptions, Server } from "node:net";
import { failure } from "./messages";

const FIRST = 10_000;
const END = 20_000;
const MAX_TRIES = 1000;
/** The size of an address. Some versions of Node.js pad a shorter name, and others do not. */
const NAME_BYTES = 107;

export class ReservedPorts {
  private readonly names: Server[] = [];

  async take(host: string): Promise<number> {
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const port = randomInt(FIRST, END);
      const name = await listen({ path: `\0basalt-port-${port}`.padEnd(NAME_BYTES, "-") });
      if (name === undefined) continue;
      this.names.push(name.unref());
      const probe = await listen({ host, port });
      if (probe === undefined) continue;
      probe.close();
      return port;
    }
    throw failure("LISTEN_FAILED", `No port from ${FIRST} to ${END} is free.`);
  }

  release(): void {
    for (const name of this.names.splice(0)) name.close();
  }
}

/** Resolves with undefined if the address is taken. */
function listen(address: ListenOptions): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.on("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(undefined) : reject(failure("LISTEN_FAILED", error.message)),
    );
    server.listen({ ...address, exclusive: true }, () => resolve(server));
  });
}
