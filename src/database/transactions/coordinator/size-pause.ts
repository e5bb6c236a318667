// Each step of an attempt takes seconds for half a million keys. Without a pause between them, the node would count as hung
// (cluster/peers/README.md, "Busy nodes"), and retries would leave it no time to connect again.
import { rarely } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";

const MIN_ROWS = 20_000;
/** Half a million rows get 250 ms, in which a node can connect again. */
const ROWS_PER_MS = 2000;

/** Calls `next` at once if it has to handle few rows. Otherwise the node gets some turns first. */
export function afterSizePause(scheduler: Scheduler, rows: number, next: () => void): void {
  if (rows < MIN_ROWS && !rarely("an attempt pauses between its steps")) return next();
  scheduler.after(Math.max(rows, MIN_ROWS) / ROWS_PER_MS, next);
}
