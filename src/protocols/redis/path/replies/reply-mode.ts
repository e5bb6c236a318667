// CLIENT REPLY: which replies a client wants.
import type { Command } from "../../table/command";

export class ReplyMode {
  /** OFF, SKIP for the present command, SKIP for the next one. */
  private isOff = false;
  private skips = false;
  private skipsNext = false;

  get isOn(): boolean {
    return !this.isOff && !this.skips;
  }

  set(mode: "on" | "off" | "skip"): void {
    if (mode === "skip") this.skipsNext = !this.isOff;
    else {
      this.isOff = mode === "off";
      this.skips = false;
      this.skipsNext = false;
    }
  }

  /** Whether the present reply is suppressed. The replies to SUBSCRIBE and its kin are messages, which are always sent. */
  mutes(command: Command): boolean {
    return (this.isOff || this.skips) && !command.answersByMessages;
  }

  /** The present command is answered. */
  next(): void {
    this.skips = this.skipsNext;
    this.skipsNext = false;
  }
}
