// Compares the router's API with a bare HTTP server, and `basalt router` with a node's own port.
import { CONNECTIONS, courseOptions, runCourse } from "../autocannon/index";
import { thousands } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { KEYS, Session, VALUE_BYTES, comparisons, loads } from "./session";
import type { LoadName } from "./session";

const ciLoads = (Object.keys(loads) as LoadName[]).filter((name) => name !== "setRouted");

export const SUMMARY =
  "Measures the router's HTTP API on one node, and what traces and the console cost. Takes about five minutes.";
export const OPTIONS = courseOptions(Object.keys(loads), ciLoads);

const setting = `autocannon had ${CONNECTIONS} connections and sent a token. Basalt had one node, one shard, and ${thousands(KEYS)} keys with values of ${VALUE_BYTES} bytes.
The bare server is \`node:http\` with a constant reply. For \`basalt router\`, the CPU time is that of the router alone.
The Redis loads have as many clients. "The console" makes the calls of its first page, without a browser.`;

export function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<number> {
  // Only one load warms up the process of `basalt router`.
  const course = {
    setting,
    loads,
    comparisons,
    ciLoads,
    ciWarmUpSeconds: 3,
    start: () => Session.start(rig),
  };
  return runCourse(course, options, report);
}
