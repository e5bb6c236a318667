// A batch of SETs or of GETs, for a comparison of replicated writes. Only the latency of SETs counts.
import { encodeCommand } from "../../../src/formats/resp/index";
import type { RequestBatch } from "./request-batch";

/** Redis answers it when it has synced the connection's writes, and one replica has, too. */
const WAITAOF = encodeCommand(["WAITAOF", "1", "1", "0"]);
const WAITAOF_REPLY_BYTES = "*2\r\n:1\r\n:1\r\n".length;
const COMMAND_AT = "*3\r\n$3\r\n".length;
const GET = "G".charCodeAt(0);

export class WriteBatch implements RequestBatch {
  replyBytes = 0;
  extraReplies = 0;
  isUntimed = false;
  private joined = Buffer.alloc(0);

  constructor(
    private readonly requests: RequestBatch,
    private readonly addsWaitAof: boolean,
  ) {}

  compose(): Buffer {
    const bytes = this.requests.compose();
    this.isUntimed = bytes[COMMAND_AT] === GET;
    this.extraReplies = this.addsWaitAof && !this.isUntimed ? 1 : 0;
    this.replyBytes = this.requests.replyBytes + this.extraReplies * WAITAOF_REPLY_BYTES;
    if (this.extraReplies === 0) return bytes;
    if (this.joined.length === bytes.length + WAITAOF.length) this.joined.set(bytes);
    else this.joined = Buffer.concat([bytes, WAITAOF]);
    return this.joined;
  }
}
