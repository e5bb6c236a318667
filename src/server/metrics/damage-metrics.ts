// The metrics of the background check, and of damaged files.
import type { Metrics } from "../../observability/index";
import type { TableScrubber } from "../disks/table-scrubber";

export function addDamageMetrics(
  metrics: Metrics,
  scrubbed: TableScrubber["statistics"],
  isDamaged: () => boolean,
): void {
  metrics.gauge(
    "basalt_storage_damaged",
    "1 while this node has damaged files, or copies its data again",
    () => (isDamaged() ? 1 : 0),
  );
  metrics.total(
    "basalt_scrub_bytes_total",
    "Bytes that the background check has read",
    () => scrubbed.bytesTotal,
  );
  metrics.total(
    "basalt_scrub_passes_total",
    "Complete checks of all table files",
    () => scrubbed.passesTotal,
  );
  metrics.total(
    "basalt_scrub_damaged_total",
    "Checks of a file that found damage",
    () => scrubbed.damagedTotal,
  );
}
