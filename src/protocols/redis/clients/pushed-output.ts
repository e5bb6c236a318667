// Sends the messages that clients get from others, such as published ones: at the end of the turn, in one write for each client.
import type { Scheduler } from "../../../base/primitives/index";

interface Flushed {
  flush(): void;
}

export class PushedOutput {
  /** Clients with new messages. */
  private readonly clients = new Set<Flushed>();

  constructor(private readonly scheduler: Scheduler) {}

  flushAtTurnEnd(client: Flushed): void {
    if (this.clients.size === 0) {
      this.scheduler.atTurnEnd("evaluate", () => {
        const clients = [...this.clients];
        this.clients.clear();
        for (const each of clients) each.flush();
      });
    }
    this.clients.add(client);
  }
}
