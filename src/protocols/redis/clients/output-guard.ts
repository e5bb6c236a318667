// Decides when a client that does not read its output is disconnected: immediately above the hard limit, or after some
// time above the soft limit. Each connection has its own guard. Pure: the caller passes the time.
import type { LiveSettings, OutputBufferLimit } from "../../../database/facade/index";

export type OutputClass = "normal" | "pubsub" | "monitor";

export class OutputGuard {
  /** When the soft limit was exceeded; undefined while it is not. */
  private overSoftSinceMs: number | undefined;

  mustCutOff(
    pendingBytes: number,
    outputClass: OutputClass,
    settings: LiveSettings,
    monotonicMs: number,
  ): boolean {
    const { hardBytes, softBytes, softSeconds } = limitOf(outputClass, settings);
    if (hardBytes > 0 && pendingBytes > hardBytes) return true;
    if (softBytes === 0 || pendingBytes <= softBytes) {
      this.overSoftSinceMs = undefined;
      return false;
    }
    this.overSoftSinceMs ??= monotonicMs;
    return monotonicMs - this.overSoftSinceMs > softSeconds * 1000;
  }
}

/**
 * The limit for a class of clients. Normal clients need none: while they do not read their replies, Basalt does not run
 * their commands.
 *
 * Redis counts a monitor as a normal client, but its output comes from other clients' commands. If the normal class has
 * no hard limit, a monitor is disconnected at the size at which other clients' commands have to wait.
 */
function limitOf(outputClass: OutputClass, settings: LiveSettings): OutputBufferLimit {
  const { normal, pubsub } = settings.outputBufferLimits;
  if (outputClass === "pubsub") return pubsub;
  if (outputClass === "normal" || normal.hardBytes > 0) return normal;
  return { ...normal, hardBytes: settings.outputLimitBytes };
}
