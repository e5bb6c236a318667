// Bounds the input that one connection holds. It decides when the socket is read, and refuses input for which there is no memory.
//
// The socket is not read while
// - the current command is suspended: it waits for a load, a long write or a pause, or takes several turns;
// - the current command may write, but the evaluator is congested because the disk is slow;
// - this node has lost a leadership, and earlier commands may have to run again;
// - many replies wait for their batches;
// - the client does not read its replies, and the node has no room for its pipeline (replies/output-pace.ts).
import { ParseStatus } from "../../../resp/index";
import { ERR_PIPELINE_TOO_LONG } from "../dispatch-errors";
import type { OutputPace, PacedClient } from "./replies/output-pace";

/** The most bytes to read from a client that waits for data. */
const BLOCKED_INPUT_BYTES = 64 * 1024;

export interface ReadingClient extends PacedClient {
  /** The current command has not ended, so no later one may run. */
  readonly isWaiting: boolean;
  /** The next commands come from a repetition, not from the socket. */
  readonly isRepeating: boolean;
  run(): void;
}

export class InputPace {
  isPaused = false;
  /** After `refusePipeline`: the commands that have arrived, and still lack their errors. */
  private refusedCommands: number | undefined = undefined;

  constructor(
    private readonly client: ReadingClient,
    private readonly output: OutputPace,
  ) {}

  /** Starts or stops reading the socket. */
  adjust(): void {
    const { client, output } = this;
    const { execution, isWaiting, parser } = client;
    // A client that waits for data may leave, which only a reader learns. Most others send nothing before their reply, and need no pause.
    const holdsBack =
      (isWaiting && execution.waits.blocked === undefined && parser.pendingBytes > 0) ||
      ((isWaiting || client.recovery !== undefined) && parser.pendingBytes >= BLOCKED_INPUT_BYTES);
    // A closing connection still reads, and drops the bytes. Unread bytes would keep the socket from closing.
    const stop = !client.isClosing && (output.isBehind ? output.isFull : holdsBack || output.isOverLimit);
    if (stop === this.isPaused) return;
    this.isPaused = stop;
    if (stop) client.socket.pause?.();
    else client.socket.resume?.();
  }

  /** `ClientContext.refuseInput` explains this. */
  refuse(error: string): void {
    const { client } = this;
    // The first refusal has not freed enough.
    if (client.parser.hasFailed) return client.cutOff();
    client.parser.refuse(error);
    // The connection may linger until its client closes it.
    Object.assign(client, { name: "", libraryName: "", libraryVersion: "" });
    client.server.scheduler.atTurnEnd("evaluate", () => {
      client.execution.waits.cancel();
      if (!client.isWaiting) client.transaction.discard();
      client.run();
    });
  }

  /** The client's commands that have not begun get errors, and then the connection ends. After a single error, clients would send all again. */
  refusePipeline(): void {
    const { client } = this;
    const mayUseParser = client.isWaiting && client.execution.pipeline?.isEmpty !== false;
    if (mayUseParser || client.isRepeating || this.refusedCommands !== undefined)
      return this.refuse(ERR_PIPELINE_TOO_LONG);
    this.refusedCommands = 0;
    client.run();
  }

  /** Drops the commands of a refused pipeline that have arrived. Only their number is kept. */
  dropRefused(): void {
    if (this.refusedCommands === undefined) return;
    while (this.client.parser.next() === ParseStatus.command) this.refusedCommands++;
  }

  /** Takes one step towards the errors of a refused pipeline. Returns false if none is due. */
  answersRefused(): boolean {
    const { client, refusedCommands } = this;
    if (refusedCommands === undefined) return false;
    const { execution, replies } = client;
    if (execution.pipeline?.isEmpty === false) execution.pipeline.hold();
    else if (refusedCommands === 0) {
      if (client.parser.pendingBytes === 0) client.closeAfterReply();
      return false;
    } else {
      this.refusedCommands = refusedCommands - 1;
      replies.beginReply();
      client.reply.error(`ERR ${ERR_PIPELINE_TOO_LONG}`);
      execution.answered(client.server.protocolErrors, 0);
      replies.settle();
    }
    return true;
  }
}
