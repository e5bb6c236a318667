// Bounds the input that one connection holds. It decides when the socket is read, and refuses input for which there is no memory.
//
// The socket is not read while
// - the current command is suspended: it waits for a load, a long write or a pause, or takes several turns;
// - the current command may write, but the evaluator is congested because the disk is slow;
// - this node has lost a leadership, and earlier commands may have to run again;
// - many replies wait for their batches;
// - the client does not read its replies, and the node has no room for its pipeline (output-pace.ts).
import { ParseStatus } from "../../../../formats/resp/index";
import { ERR_PIPELINE_TOO_LONG } from "../../dispatch-errors";
import type { ClientSocket } from "../../sockets/socket-layer";
import type { ClientLoop } from "../client-loop";
import type { OutputPace } from "./output-pace";

/** The most bytes to read from a client that waits for data. */
const BLOCKED_INPUT_BYTES = 64 * 1024;
const NOTHING = Buffer.alloc(0);

export class InputPace {
  isPaused = false;
  /** After `refusePipeline`: the commands that have arrived, and still lack their errors. */
  private refusedCommands: number | undefined = undefined;

  constructor(
    private readonly client: ClientLoop,
    private readonly socket: ClientSocket,
    private readonly output: OutputPace,
  ) {}

  /** Starts or stops reading the socket. */
  adjust(): void {
    const { client, output } = this;
    const { parser } = client;
    const isWaiting = client.phase !== "ready";
    // A client that waits for data may leave, which only a reader learns. Most others send nothing before their reply, and need no pause.
    const holdsBack =
      (isWaiting && parser.pendingBytes > 0 && client.router.waits.blocked === undefined) ||
      ((isWaiting || client.recovery !== undefined) && parser.pendingBytes >= BLOCKED_INPUT_BYTES);
    // A closing connection still reads, and drops the bytes. Unread bytes would keep the socket from closing.
    const stop = !client.isClosing && (output.isBehind ? output.isFull : holdsBack || output.isOverLimit);
    if (stop === this.isPaused) return;
    this.isPaused = stop;
    if (stop) this.socket.pause?.();
    else this.socket.resume?.();
  }

  /** `Origin.refuseInput` explains this. */
  refuse(error: string): void {
    const { client } = this;
    // The first refusal has not freed enough.
    if (client.parser.hasFailed) return client.cutOff();
    client.parser.refuse(error);
    // The connection may linger until its client closes it.
    Object.assign(client, { name: "", libraryName: "", libraryVersion: "" });
    client.server.scheduler.atTurnEnd("evaluate", () => {
      client.router.waits.cancel();
      if (client.phase === "ready") client.transaction.discard();
      client.run();
    });
  }

  /** The client's commands that have not begun get errors, and then the connection ends. After a single error, clients would send all again. */
  refusePipeline(): void {
    const { client } = this;
    const mayUseParser = client.phase !== "ready" && client.forwardedCount === 0;
    if (mayUseParser || client.isRepeating || this.refusedCommands !== undefined)
      return this.refuse(ERR_PIPELINE_TOO_LONG);
    this.refusedCommands = 0;
    this.drop(NOTHING, 0, 0);
  }

  get isRefusing(): boolean {
    return this.refusedCommands !== undefined;
  }

  /** Takes further input of a refused pipeline. Only the number of its commands is kept. */
  drop(bytes: Buffer, start: number, end: number): void {
    const { client } = this;
    if (client.isClosing) return;
    client.parser.push(bytes, start, end);
    while (client.parser.next() === ParseStatus.command) this.refusedCommands!++;
    client.run();
  }

  /** Takes one step towards the errors of a refused pipeline. Returns false if none is due. */
  answersRefused(): boolean {
    const { client } = this;
    if (this.refusedCommands === 0) {
      if (client.parser.pendingBytes === 0 && client.forwardedCount === 0) client.closeAfterReply();
      return false;
    }
    client.replies.beginReply();
    if (client.refuseUnparsed(ERR_PIPELINE_TOO_LONG)) this.refusedCommands!--;
    client.replies.settle();
    return true;
  }
}
