// A TCP proxy in front of a node. It can stop passing bytes on, like a network that is cut without closing its
// connections, and it can break them. This file is shared by the tests of this folder and holds no test.
import { connect, createServer } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";

export class StallingProxy {
  private readonly sockets = new Set<Socket>();
  private readonly server: Server;

  private constructor(to: number) {
    this.server = createServer((near) => {
      const far = connect(to, "127.0.0.1");
      near.pipe(far).pipe(near);
      for (const socket of [near, far]) {
        this.sockets.add(socket);
        socket.on("error", () => socket.destroy());
        socket.on("close", () => {
          this.sockets.delete(socket);
          near.destroy();
          far.destroy();
        });
      }
    });
  }

  static async before(port: number): Promise<StallingProxy> {
    const proxy = new StallingProxy(port);
    await new Promise<void>((resolve) => proxy.server.listen(0, "127.0.0.1", resolve));
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  stall(): void {
    for (const socket of this.sockets) socket.unpipe().pause();
  }

  /** Breaks all connections. New ones are accepted. */
  break(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    this.break();
    await closed;
  }
}
