// What the benchmarks of the HTTP APIs share.
export {
  CI_SHARE_OF_FLOOR,
  LEAD_IN_SECONDS,
  WARM_UP_SECONDS,
  holdsInCi,
  measure,
  resultsText,
  whole,
} from "./comparison";
export type { Results } from "./comparison";
export { CONNECTIONS, QUIET_WINDOW_MS, acceptsConnections, bareServer, runHttpLoad } from "./http-load";
export type { LoadRun } from "./http-load";
