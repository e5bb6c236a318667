// The course of a run: its current step, and the events beside the clients' operations.
import type { WorldEvent } from "./checks/history";

export class Trace {
  step = 0;
  readonly events: WorldEvent[] = [];

  note(text: string): void {
    this.events.push({ step: this.step, text });
  }
}
