// Checks all clients once a second. It disconnects clients that were silent for too long, and clients that do not read
// their output.
import type { ClientContext, ServerContext } from "../table/context";

const PERIOD_MS = 1000;

export class ClientWatch {
  private readonly server: ServerContext;
  private cancel: (() => void) | undefined;

  constructor(server: ServerContext) {
    this.server = server;
  }

  start(): void {
    this.cancel = this.server.scheduler.after(PERIOD_MS, () => {
      this.look();
      this.start();
    });
  }

  stop(): void {
    this.cancel?.();
  }

  look(): void {
    const { clients, settings, clock } = this.server;
    const nowMs = clock.monotonicMs();
    const longestSilenceMs = settings.timeoutSeconds * 1000;
    for (const connection of clients.values()) {
      connection.checkOutput();
      if (longestSilenceMs === 0 || !isMeasured(connection)) continue;
      if (nowMs - connection.lastInteractionMs > longestSilenceMs) connection.cutOff();
    }
  }
}

/** A client that waits for messages or for its own command is expected to be silent. */
function isMeasured(connection: ClientContext): boolean {
  return !connection.isBlocked && !connection.isSubscribed && !connection.isMonitor && !connection.isBusy;
}
