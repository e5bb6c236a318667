// Checks all clients once a second. It disconnects clients that were silent for too long, and clients that do not read
// their output. After a planned switch, it ends the waits of blocked clients, whose data will come only to the new primary.
import { Periodic } from "../../../base/primitives/index";
import type { PathServer } from "../path/client";
import type { Client } from "../path/client";

const PERIOD_MS = 1000;

export class ClientWatch extends Periodic {
  private wasSwitched = false;

  constructor(
    private readonly server: PathServer,
    private readonly limits: { checkOutputs(): void },
  ) {
    super(server.scheduler, PERIOD_MS);
  }

  protected poll(): void {
    const { clients, settings, clock } = this.server;
    const nowMs = clock.monotonicMs();
    const longestSilenceMs = settings.timeoutSeconds * 1000;
    const isSwitched = this.server.placement.readOnly?.isSwitched === true;
    if (isSwitched && !this.wasSwitched)
      for (const connection of clients.values()) connection.unblock?.(true);
    this.wasSwitched = isSwitched;
    this.limits.checkOutputs();
    for (const connection of clients.values()) {
      if (longestSilenceMs === 0 || !isMeasured(connection)) continue;
      if (nowMs - connection.lastInteractionMs > longestSilenceMs) connection.cutOff();
    }
  }
}

/** A client that waits for messages or for its own command is expected to be silent. */
function isMeasured(connection: Client): boolean {
  return !connection.isBlocked && !connection.isSubscribed && !connection.isMonitor && !connection.isBusy;
}
