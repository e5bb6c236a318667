// Asks the Redis server how far its history is: every second to show the lag, and at the end to know what Basalt must have.
import { errorText } from "../../../base/primitives/index";
import { RedisConnection } from "../redis-connection";
import type { RedisAddress } from "../redis-address";
import type { Position } from "./replication-link";

const ASK_MS = 1000;
const ANSWER_TIMEOUT_MS = 5000;

export class SourceWatch {
  private connection: RedisConnection | undefined;
  private readonly timer: NodeJS.Timeout;
  private question: Promise<unknown> = Promise.resolve();
  private isAsking = false;
  private isClosed = false;
  /** The last answer. Undefined while the server cannot be asked. */
  offset: number | undefined;

  constructor(
    /** Another server may become the master. */
    private readonly address: () => RedisAddress,
  ) {
    this.timer = setInterval(() => {
      if (!this.isAsking) void this.newest();
    }, ASK_MS);
  }

  /** The position of the server at a moment after this call, or a sentence that says why it is not known. */
  newest(): Promise<Position | string> {
    const answer = this.question.then(() => this.ask());
    this.question = answer;
    return answer;
  }

  private async ask(): Promise<Position | string> {
    this.isAsking = true;
    try {
      const address = this.address();
      if (this.connection?.address !== address) {
        this.connection?.close();
        this.connection = await RedisConnection.open(address, {
          timeoutMs: ANSWER_TIMEOUT_MS,
        });
      }
      const { connection } = this;
      const info = await connection.demandText("INFO", "replication");
      const offset = /^master_repl_offset:(\d+)/m.exec(info)?.[1];
      // Before version 4, Redis names its history after the process, and not here.
      const history = /^master_replid:(\w+)/m.exec(info)?.[1] ?? "";
      this.offset = offset === undefined ? undefined : Number(offset);
      return this.offset === undefined
        ? "INFO does not show master_repl_offset."
        : { history, offset: this.offset };
    } catch (error) {
      // The next question uses a new connection.
      this.connection?.close();
      this.connection = undefined;
      this.offset = undefined;
      return errorText(error);
    } finally {
      this.isAsking = false;
      if (this.isClosed) this.connection?.close();
    }
  }

  close(): void {
    this.isClosed = true;
    clearInterval(this.timer);
    this.connection?.close();
  }
}
