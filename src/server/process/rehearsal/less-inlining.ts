// With the limits of `scripts/node`, V8 would need over twice the time for the code of a cluster (perf-reports/latency.md). A node that is
// never calm gains, too.
import { setFlagsFromString } from "node:v8";

/** The limit for a single function must stay. V8 reads it twice, on another thread, and aborts the process if it has fallen in between. */
export function inlineLess(): void {
  setFlagsFromString("--max-inlined-bytecode-size-cumulative=450");
}
