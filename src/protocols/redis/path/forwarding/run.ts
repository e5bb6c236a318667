// Commands of one client that travel to one node together, and then their replies. Every forwarded command is part of a run.
import type { ForwardOutcome, Ticket, WatchedState } from "../../../../database/dispatch/index";
import type { Site } from "../../../../database/kv/index";
import { roomFor, writeArguments } from "../../../../formats/resp/index";
import type { Arguments, ReplyCounter, ReplyWriter } from "../../../../formats/resp/index";
import { ERR_LEADER_LOST } from "../../dispatch-errors";
import type { Command } from "../../table/command";
import { RECORD_HEAD_BYTES, recordEnd } from "./shared-messages";

/** After "done", the commands without a reply have not run. After "unknown", all may have. The others say why none has. */
export type RunOutcome = "done" | "unknown" | Extract<ForwardOutcome, { kind: "notRun" }>["reason"];

const NOTHING: Buffer = Buffer.alloc(0);

export class Run {
  commands: Command[] = [];
  /** The commands between MULTI and EXEC, if the run is an EXEC. */
  queued: readonly { readonly command: Command; readonly args: Arguments }[] | undefined = undefined;
  watched: WatchedState = "dropped";
  /** It leaves while an earlier request of its client to the same node is not answered. */
  isBehind = false;
  /** It travels in the shared request, so no other run of its client may follow before its answer. */
  isShared = false;
  ticket: Ticket | undefined = undefined;
  /** Undefined while it is under way. */
  outcome: RunOutcome | undefined = undefined;
  /** The number of commands whose replies are written. */
  replied = 0;
  length = 0;
  private bytes = NOTHING;
  /** Where each command ends in `bytes`. */
  private ends: number[] = [];
  /** The replies that are not written yet lie between two offsets of the answer. */
  private answer = NOTHING;
  private at = 0;
  private end = 0;
  /** The reply to all further commands. */
  private error: string | undefined = undefined;

  /** `site`: the group of its ticket. `database`: the client's, and after an EXEC the one that the client has then. */
  constructor(
    public site: Site,
    public node: number,
    public database: number,
    readonly protocol: 2 | 3,
    readonly startedMs: number,
    private readonly arrived: (run: Run, index: number) => void,
  ) {}

  /** `furtherBytes`: room for commands that will probably follow. */
  add(command: Command, args: Arguments, furtherBytes = 0): void {
    const { bytes, length } = this;
    const needed = length + roomFor(args);
    if (needed > bytes.length) {
      this.bytes = Buffer.allocUnsafe(Math.max(needed + furtherBytes, 2 * bytes.length));
      if (length > 0) bytes.copy(this.bytes, 0, 0, length);
    }
    this.length = writeArguments(args, this.bytes, length);
    this.ends.push(this.length);
    this.commands.push(command);
  }

  /** The encoded commands that have no reply yet. */
  get command(): Buffer {
    const { bytes, length, replied } = this;
    if (replied === 0 && length === bytes.length) return bytes;
    return bytes.subarray(replied === 0 ? 0 : this.ends[replied - 1], length);
  }

  get count(): number {
    return this.commands.length - this.replied;
  }

  /** For a run with commands that have not run. A missing leader says nothing about them, and would send all clients to stand-ins at once. */
  get needsStandIn(): boolean {
    return this.isShared && this.outcome !== "noLeader";
  }

  /** Prepares to send the commands without a reply again. */
  dropReplied(): void {
    const { command, length, replied } = this;
    this.ends = this.ends.slice(replied).map((end) => end - (length - command.length));
    this.commands = this.commands.slice(replied);
    this.bytes = command;
    this.length = command.length;
    this.replied = 0;
    this.outcome = undefined;
    this.isBehind = false;
  }

  /** A request of its own has ended. */
  ended(outcome: ForwardOutcome): void {
    if (outcome.kind !== "done") return this.endWith(outcome.kind === "unknown" ? "unknown" : outcome.reason);
    const { database, reply } = outcome.value;
    this.database = database;
    this.endWith("done", reply, 0, reply.length, outcome.index);
  }

  /** `index`: a committed entry with the effects, if the answer comes from receipts. */
  endWith(outcome: RunOutcome, answer = NOTHING, start = 0, end = 0, index = 0): void {
    this.outcome = outcome;
    this.answer = answer;
    this.at = start;
    this.end = end;
    if (outcome === "unknown") this.error = ERR_LEADER_LOST;
    this.arrived(this, index);
  }

  /** The replies that a request of its own has brought. */
  get replies(): Buffer {
    return this.answer;
  }

  /** The commands without a reply get this error. */
  fail(error: string): void {
    this.error = error;
  }

  /** Writes the next reply, and returns its command. Undefined if all are written, or that command has not run. */
  writeReply(writer: ReplyWriter, counter?: ReplyCounter): Command | undefined {
    const { answer, at, commands } = this;
    if (at < this.end) {
      if (this.isShared) this.at = recordEnd(answer, at);
      else this.at = commands.length === 1 ? this.end : counter!.next(answer, at);
      writer.bytesFrom(answer, this.isShared ? at + RECORD_HEAD_BYTES : at, this.at);
    } else if (this.error !== undefined && this.replied < commands.length) writer.error(this.error);
    else return undefined;
    return commands[this.replied++];
  }
}
