// A client of the scratch cluster. It only counts replies, so that the time goes to the server's code.
import { connect } from "node:net";
import type { Socket } from "node:net";
import { BasaltError } from "../../../base/primitives/index";
import { ReplyCounter, encodeCommand } from "../../../formats/resp/index";
import { LOOPBACK } from "../cores/core-config";

export class ScratchClient {
  private readonly socket: Socket;
  private readonly counter = new ReplyCounter();
  private sent = 0;
  private problem = "The connection was closed.";
  private wake = (): void => undefined;

  constructor(port: number) {
    this.socket = connect({ host: LOOPBACK, port, noDelay: true })
      .on("data", (chunk: Buffer) => {
        this.counter.push(chunk);
        if (this.counter.replies === this.sent) this.wake();
      })
      .on("error", ({ message }) => {
        this.problem = message;
      })
      .on("close", () => this.wake());
  }

  /** Sends a pipeline. Spaces separate the words of a command. Rejects if a reply is an error. */
  async send(commands: readonly string[]): Promise<void> {
    const { socket, counter } = this;
    this.sent += commands.length;
    socket.write(Buffer.concat(commands.map((command) => encodeCommand(command.split(" ")))));
    if (!socket.closed)
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    if (socket.closed || counter.errors > 0)
      throw new BasaltError("REHEARSAL_FAILED", counter.firstError || this.problem);
  }

  close(): void {
    this.socket.destroy();
  }
}
