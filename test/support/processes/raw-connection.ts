// A plain socket. Tests send any bytes on it, and read the replies or refuse to.
import { connect } from "node:net";
import type { Socket } from "node:net";

export class RawConnection {
  private readonly socket: Socket;
  private waiting: (() => void) | undefined;
  /** Everything that has arrived, as a ByteString. */
  received = "";
  isClosed = false;

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.on("data", (bytes: Buffer) => {
      this.received += bytes.toString("latin1");
      this.waiting?.();
    });
    // A reset also ends the connection. The bytes that arrived before it count.
    socket.on("error", () => undefined);
    socket.on("close", () => {
      this.isClosed = true;
      this.waiting?.();
    });
  }

  static open(port: number): Promise<RawConnection> {
    return new Promise((resolve, reject) => {
      const socket = connect({ port, host: "127.0.0.1", noDelay: true });
      socket.once("error", reject);
      socket.once("connect", () => {
        socket.off("error", reject);
        resolve(new RawConnection(socket));
      });
    });
  }

  /**
   * Sends these bytes on a new connection. Returns everything that arrives until the server closes it, or until the
   * text ends with `end`.
   */
  static async exchange(port: number, bytes: string | Buffer, end?: string): Promise<string> {
    const connection = await RawConnection.open(port);
    connection.send(bytes);
    await connection.until((received) => end !== undefined && received.endsWith(end));
    connection.close();
    return connection.received;
  }

  /** Returns true if the kernel has taken the bytes at once. */
  send(bytes: string | Buffer): boolean {
    return this.socket.write(typeof bytes === "string" ? Buffer.from(bytes, "latin1") : bytes);
  }

  /** Stops reading. Replies then pile up in the kernel, and after that in the server. */
  stopReading(): void {
    this.socket.pause();
  }

  goOnReading(): void {
    this.socket.resume();
  }

  get unsentBytes(): number {
    return this.socket.writableLength;
  }

  /** Resolves when the received text is as wanted, or when the connection has ended. */
  async until(isWanted: (received: string) => boolean): Promise<void> {
    while (!this.isClosed && !isWanted(this.received)) {
      await new Promise<void>((resolve) => {
        this.waiting = resolve;
      });
    }
  }

  close(): void {
    this.socket.destroy();
  }
}
