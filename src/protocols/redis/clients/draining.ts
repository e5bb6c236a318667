// Ends the connections of a node that stops while its cluster goes on. A client that gets a reply to everything it has
// sent can reconnect to another node and continue.
//
// A connection ends directly behind a reply. If it ended at any other moment, the client's next command could already be on
// its way, and would never be answered. Silent clients are not waited for.
import type { Clock, Scheduler } from "../../../base/primitives/index";

const POLL_MS = 10;
const SILENCE_MS = 100;
const TIMEOUT_MS = 1000;

export interface DrainedConnection {
  /** A command is running or waits for its commit. */
  readonly isBusy: boolean;
  /** When the client last sent something; monotonic. */
  readonly lastInteractionMs: number;
  /** Ends the connection behind the next reply. */
  leave(): void;
  finishAndClose(): void;
}

/** Resolves when all clients have left, or when it is time to end the rest. */
export async function drain(
  connections: ReadonlyMap<number, DrainedConnection>,
  clock: Clock,
  scheduler: Scheduler,
): Promise<void> {
  const clients = (): DrainedConnection[] => [...connections.values()];
  const endMs = clock.monotonicMs() + TIMEOUT_MS;
  for (const each of clients()) each.leave();
  while (clients().length > 0 && clock.monotonicMs() < endMs) {
    await new Promise<void>((resolve) => void scheduler.after(POLL_MS, resolve));
    const silentSinceMs = clock.monotonicMs() - SILENCE_MS;
    for (const each of clients()) {
      if (!each.isBusy && each.lastInteractionMs < silentSinceMs) each.finishAndClose();
    }
  }
}
