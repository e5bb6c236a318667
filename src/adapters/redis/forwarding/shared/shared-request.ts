// One shared request, while its runs are collected and until they are answered.
import type { Site } from "../../../../kv/index";
import { CONTEXT_BYTES, FORMAT, MAX_RUNS, Message, NO_TICKET } from "./messages";

/** A request of this size takes no further run. */
const ENOUGH_BYTES = 256 * 1024;

/** A client with a run in a shared request. One of its methods is called, once. */
export interface Sharer {
  readonly database: number;
  readonly protocol: 2 | 3;
  /** The commands of the run. MULTI and the queued ones count. */
  readonly commandCount: number;
  /** The records of the commands that have run. The commands after them have not. */
  replied(answer: Buffer, start: number, end: number, elapsedUs: number): void;
  /** `isDeclined`: the leader has answered, but a command would have had to wait. */
  notRun(commands: Buffer, elapsedUs: number, isDeclined: boolean): void;
  /** The outcome is unknown. */
  lost(elapsedUs: number): void;
}

export class SharedRequest {
  readonly sharers: Sharer[] = [];
  /** The groups that are written, in the order of their tickets. */
  readonly sites: Site[] = [];
  hasReads = false;
  /** For each run: the number of its ticket, from 1 on. */
  private readonly tickets: number[] = [];
  /** Where each run begins, and where the last one ends. */
  private readonly offsets: number[] = [1];
  private readonly message = new Message();

  constructor(
    readonly node: number,
    private readonly format: number,
    readonly startedMs: number,
  ) {
    this.message.extend(1);
    this.message.bytes[0] = format;
  }

  /** Whether a further run fits. */
  takes({ database, protocol }: Sharer, written: Site | undefined): boolean {
    const { sharers, sites } = this;
    // The number of a ticket is one byte, too.
    if (sharers.length === MAX_RUNS - 1 || this.message.length >= ENOUGH_BYTES) return false;
    if (this.format === FORMAT) return true;
    return written === sites[0] && database === sharers[0]!.database && protocol === sharers[0]!.protocol;
  }

  add(sharer: Sharer, written: Site | undefined, source: Buffer, start: number, end: number): void {
    const { message, sites } = this;
    this.sharers.push(sharer);
    this.hasReads ||= written === undefined;
    this.tickets.push(written === undefined ? NO_TICKET : sites.indexOf(written) + 1 || sites.push(written));
    message.append(source, start, end);
    this.offsets.push(message.length);
  }

  encode(): Buffer {
    const { message, sharers, tickets } = this;
    for (let position = 0; this.format === FORMAT && position < sharers.length; position++) {
      const { commandCount, database, protocol } = sharers[position]!;
      const at = message.extend(CONTEXT_BYTES);
      const { bytes } = message;
      bytes[at] = tickets[position]!;
      bytes[at + 1] = database;
      bytes[at + 2] = protocol;
      bytes[at + 3] = commandCount >> 8;
      bytes[at + 4] = commandCount & 0xff;
    }
    return message.filled;
  }

  /** Undefined for a run that only reads. */
  siteOf(position: number): Site | undefined {
    const ticket = this.tickets[position]!;
    return ticket === NO_TICKET ? undefined : this.sites[ticket - 1];
  }

  commandsAt(position: number): Buffer {
    return this.message.bytes.subarray(this.offsets[position], this.offsets[position + 1]);
  }
}
