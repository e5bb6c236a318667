// Connects to a Redis server as a replica. The server sends a dump file first, and then every command that changes its data:
//
//   we   PSYNC <id of its history> <first byte that we lack>
//   it   +FULLRESYNC <id> <offset>   $<length> or $EOF:<mark>   the file   commands …
//   or   +CONTINUE <id>                                                   commands …
//
// Each byte of the commands counts as one in the offset. A link that was interrupted can continue where it stopped, as long as
// the server still has these bytes. Otherwise it sends a new file.
import { BasaltError } from "../../../base/primitives/index";
import { ReplyError, encodeCommand } from "../../../formats/resp/index";
import { RedisConnection } from "../redis-connection";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import type { SpillQueue } from "../spill-queue";

/** A place in the history of a server's data. */
export interface Position {
  readonly history: string;
  /** The number of bytes before this place. */
  readonly offset: number;
}

const ACKNOWLEDGE_MS = 1000;
/** A server says something at least every ten seconds, unless it was configured otherwise. */
const SILENCE_MS = 60_000;
/** Valkey writes the dump for the version that its replica names. Those before 9 get none if a field of a hash expires. */
const VALKEY_VERSION = "9.1.0";

type Phase = "answer" | "length" | "counted file" | "marked file" | "commands";

/** A dump whose length is not known. It ends with the mark that its first line has named. */
export class MarkedFile {
  /** The last bytes, which may be the mark. */
  private tail: Buffer = Buffer.alloc(0);

  constructor(private readonly mark: string) {}

  get isComplete(): boolean {
    return this.tail.toString("latin1") === this.mark;
  }

  /** Returns the bytes that certainly belong to the file. */
  take(bytes: Buffer): Buffer {
    const all = Buffer.concat([this.tail, bytes]);
    const end = Math.max(0, all.length - this.mark.length);
    this.tail = all.subarray(end);
    return all.subarray(0, end);
  }
}

export class ReplicationLink {
  private phase: Phase = "answer";
  private line = "";
  private left = 0;
  private marked: MarkedFile | undefined;
  private lastHeardMs = Date.now();
  private timer: NodeJS.Timeout | undefined;
  private settle: ((error?: Error) => void) | undefined;
  /** Where the received commands end. */
  received: Position;
  /** How far the commands have been applied. The server is told of this. */
  appliedOffset = 0;
  /** Set if the server sends a file: the position at which its data were copied. */
  fileAt: Position | undefined;
  /** Why the link has ended; undefined while it works. */
  lostBecause: string | undefined;

  private constructor(
    private readonly connection: RedisConnection,
    private readonly queue: SpillQueue,
    from: Position,
  ) {
    this.received = from;
  }

  /**
   * Continues from a position, or begins with a file if there is none or the server no longer has it. Everything that is
   * received goes to `queue`, which is cleared before a file. Throws BasaltError NO_REPLICATION if the server takes no replicas.
   */
  static async open(
    address: RedisAddress,
    queue: SpillQueue,
    from: Position | undefined,
  ): Promise<ReplicationLink> {
    const connection = await RedisConnection.open(address, { timeoutMs: SILENCE_MS });
    const link = new ReplicationLink(connection, queue, from ?? { history: "?", offset: -2 });
    try {
      const reply = await connection.call("REPLCONF", "capa", "eof", "capa", "psync2");
      if (reply instanceof ReplyError) throw refusal(address, "REPLCONF", reply.message);
      // Redis does not know this option.
      await connection.call("REPLCONF", "version", VALKEY_VERSION);
      await link.begin();
    } catch (error) {
      link.close();
      throw error;
    }
    return link;
  }

  get isReceivingFile(): boolean {
    return this.phase !== "commands";
  }

  /** Tells the server how far its commands are applied. */
  acknowledge(): void {
    if (this.phase !== "commands") return;
    this.connection.write(encodeCommand(["REPLCONF", "ACK", Math.max(0, this.appliedOffset)]));
  }

  close(): void {
    clearInterval(this.timer);
    this.connection.close();
  }

  private begin(): Promise<void> {
    const { connection, received } = this;
    return new Promise((resolve, reject) => {
      this.settle = (error) => (error === undefined ? resolve() : reject(error));
      connection.onLost = (reason) => this.lose(reason);
      connection.receiveRaw((bytes) => this.receive(bytes));
      const words = ["PSYNC", received.history, String(received.offset + 1)];
      connection.write(Buffer.from(`${words.join(" ")}\r\n`, "latin1"));
      this.timer = setInterval(() => {
        if (Date.now() - this.lastHeardMs > SILENCE_MS) this.lose("it is silent");
        else this.acknowledge();
      }, ACKNOWLEDGE_MS);
    });
  }

  /** Ends the link, and notes why. */
  lose(reason: string): void {
    if (this.lostBecause !== undefined) return;
    this.lostBecause = reason;
    this.close();
    const place = shownAddress(this.connection.address);
    this.settle?.(
      new BasaltError("UNREACHABLE", `${place} has ended the connection: ${reason}.`, { retryable: true }),
    );
    this.queue.wakeUp();
  }

  private receive(bytes: Buffer): void {
    this.lastHeardMs = Date.now();
    let rest = bytes;
    while (rest.length > 0) rest = this.receivePart(rest);
  }

  /** Returns the bytes that belong to the next phase. */
  private receivePart(bytes: Buffer): Buffer {
    switch (this.phase) {
      case "answer":
      case "length":
        return this.receiveLine(bytes);
      case "counted file": {
        const part = bytes.subarray(0, this.left);
        this.queue.push(part);
        this.left -= part.length;
        if (this.left === 0) this.beginCommands();
        return bytes.subarray(part.length);
      }
      case "marked file":
        // The server sends nothing behind the mark until it gets the first acknowledgement.
        this.queue.push(this.marked!.take(bytes));
        if (this.marked!.isComplete) this.beginCommands();
        return bytes.subarray(bytes.length);
      case "commands":
        this.queue.push(bytes);
        this.received = { history: this.received.history, offset: this.received.offset + bytes.length };
        return bytes.subarray(bytes.length);
    }
  }

  private receiveLine(bytes: Buffer): Buffer {
    const end = bytes.indexOf("\n");
    this.line += bytes.toString("latin1", 0, end < 0 ? bytes.length : end);
    if (end < 0) return bytes.subarray(bytes.length);
    const line = this.line.trim();
    this.line = "";
    // Empty lines only show that the server is still at work.
    if (line !== "") this.understand(line);
    return bytes.subarray(end + 1);
  }

  private understand(line: string): void {
    const words = line.split(" ");
    if (this.phase === "length") {
      const mark = /^\$EOF:(.{40})$/.exec(line);
      const length = /^\$(\d+)$/.exec(line);
      if (mark !== null) [this.phase, this.marked] = ["marked file", new MarkedFile(mark[1]!)];
      else if (length !== null) [this.phase, this.left] = ["counted file", Number(length[1])];
      else return this.lose(`it has sent \`${line}\` instead of its data`);
      this.queue.clear();
      this.settle?.();
    } else if (words[0] === "+FULLRESYNC") {
      this.received = { history: words[1] ?? "?", offset: Number(words[2]) };
      this.fileAt = this.received;
      this.appliedOffset = this.received.offset;
      this.phase = "length";
    } else if (words[0] === "+CONTINUE") {
      this.received = { history: words[1] ?? this.received.history, offset: this.received.offset };
      this.phase = "commands";
      this.settle?.();
    } else this.settle?.(refusal(this.connection.address, "PSYNC", line.slice(1)));
  }

  private beginCommands(): void {
    this.phase = "commands";
    this.acknowledge();
  }
}

function refusal(address: RedisAddress, command: string, error: string): BasaltError {
  const sentence = `${shownAddress(address)} refuses ${command}: ${error.replace(/, with args.*|[. ]+$/, "")}.`;
  const isPassing = /^(LOADING|NOMASTERLINK|MASTERDOWN|BUSY)/.test(error);
  return new BasaltError(isPassing ? "REFUSED" : "NO_REPLICATION", sentence, { retryable: isPassing });
}
