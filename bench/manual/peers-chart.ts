// The chart at the top of the manual's page on performance. Each bar is a comparison of a part, found by its title.
import { ratioChart } from "../charts/index";
import type { PartName } from "./parts";

type Bar = readonly [label: string, part: PartName, comparison: string];

function againstRedis(pipeline: number): Bar[] {
  const bar = (label: string, part: PartName, title: string, values = ", 64 B"): Bar => [
    label,
    part,
    `${title}, pipeline ${pipeline}, 50 clients${values}: basalt / redis`,
  ];
  return [
    bar("GET", "strings", "GET"),
    bar("SET", "strings", "SET"),
    bar("INCR", "strings", "INCR of spread keys", ""),
    bar("HSET", "writes", "HSET"),
    bar("ZADD", "writes", "ZADD", ""),
  ];
}

export const GROUPS: Readonly<Record<string, readonly Bar[]>> = {
  "One node against Redis that syncs every write": [
    ...againstRedis(1),
    ["BullMQ", "apps", "BullMQ, a job: one node / Redis"],
  ],
  "The same with 16 requests in a pipeline": againstRedis(16),
  "Data beyond memory, against Kvrocks that syncs": [
    ["GET from the page cache", "disk", "GET, against Kvrocks"],
    ["GET from the disk", "disk", "cold GET, against Kvrocks"],
    ["SET", "disk", "cold SET, against Kvrocks"],
  ],
  "Three nodes against Redis with two replicas that sync": [
    ["SET", "cluster", "SET, against Redis"],
    ["90 % reads", "cluster", "90 % reads, against Redis"],
  ],
  "Three nodes against etcd, both over gRPC": [
    ["put", "ordered", "RawPut against etcd"],
    ["linearizable get", "ordered", "RawGet against etcd"],
  ],
  "The DynamoDB API against dynalite, which does not sync": [
    ["GetItem", "dynamodb", "GetItem against dynalite"],
    ["PutItem", "dynamodb", "PutItem, synced, against dynalite, which does not sync"],
  ],
};

/** Returns the SVG, and the comparisons that it lacks. */
export function peersChart(
  ratioOf: (part: PartName, comparison: string) => number | undefined,
  footnote: string,
) {
  const groups = Object.entries(GROUPS).flatMap(([title, all]) => {
    const bars = all.flatMap(([label, part, comparison]) => {
      const ratio = ratioOf(part, comparison);
      return ratio === undefined ? [] : [[label, ratio] as const];
    });
    return bars.length === 0 ? [] : { title, bars };
  });
  const missing = Object.values(GROUPS)
    .flat()
    .filter(([, part, comparison]) => ratioOf(part, comparison) === undefined);
  return {
    svg: ratioChart({ title: "Basalt's throughput, divided by that of a peer", footnote, groups }),
    missing,
  };
}
