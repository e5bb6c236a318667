// Compares the DynamoDB API with a bare HTTP server and with dynalite, and measures what indexes, large tables and shards cost.
import { CONNECTIONS, courseOptions, runCourse } from "../autocannon/index";
import { thousands } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { PARTITION_ITEMS, comparisons, loads } from "./loads";
import type { LoadName } from "./loads";
import { SMALL_ITEMS, Session } from "./session";

const ciLoads: readonly LoadName[] = ["get", "getBare", "put", "putIndexed", "putBare"];

export const SUMMARY = "Measures the DynamoDB API on one node. Takes about seven minutes.";
export const OPTIONS = {
  ...courseOptions(Object.keys(loads), ciLoads),
  items: { placeholder: "N", meaning: "items of 1 KB in the large table", fallback: "1000000" },
} as const;

export function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<number> {
  const largeItems = options.integer("items", SMALL_ITEMS, 1e9);
  const setting = `autocannon had ${CONNECTIONS} connections. Basalt had one node, and one shard unless a row says otherwise.
Items have ten attributes and 1 KB. The small table has ${thousands(SMALL_ITEMS)} items, and the large one ${thousands(largeItems)}. A query returns ${PARTITION_ITEMS} items.
The bare server is \`node:http\` with a constant reply. dynalite kept its data on the disk. No server checked signatures.`;
  const start = async (names: readonly LoadName[]): Promise<Session> => {
    const session = new Session(rig, largeItems);
    for (const name of names) await session.prepare(name);
    return session;
  };
  return runCourse({ setting, loads, comparisons, ciLoads, ciWarmUpSeconds: 1.5, start }, options, report);
}
