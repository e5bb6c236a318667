// The figures that a cluster is judged by, each with its floor and its aim.
import { against } from "../harness/index";
import type { Comparison, Figure, Sample } from "../harness/index";
import type { LoadName } from "./loads";

const AGAINST_REDIS = [
  ["SET", "set", 1.3],
  ["SET at pipeline 16", "setP16", 1.3],
  ["90 % reads", "mixed", 1.3],
  ["SET of 4 KiB", "setLarge", 1.2],
] as const;

export const comparisons: readonly Comparison<LoadName>[] = [
  ...AGAINST_REDIS.map(([title, name, floor]) =>
    against(`${title}, against Redis`, [name, `${name}Redis`], floor, 2),
  ),
  against("SET, 50 clients, against etcd", ["set", "setEtcd"], 3, 5),
  against("SET, 1,000 clients, against etcd", ["setMany", "setManyEtcd"], 4, 6),
  against(
    "SET, 50 clients at pipeline 16, against etcd with 1,000 clients",
    ["setP16", "setManyEtcd"],
    6,
    10,
  ),
  against("SET, 50 clients, against one node", ["set", "setOne"], 0.35, 0.5),
  against("SET, 50 clients at pipeline 16, against one node", ["setP16", "setOneP16"], 0.4, 0.7),
  against("GET on the leader, against one node", ["get", "getOne"], 0.9, 1),
  against("SET through a follower, against the leader", ["setFollower", "set"], 0.5, 0.7),
  against("GET through a follower, against the leader", ["getFollower", "get"], 0.55, 0.75),
  ...AGAINST_REDIS.map(([title, name]) =>
    against(`${title}: p99 of writes, against Redis's`, [name, `${name}Redis`], 1.1, 0.7, "p99Ms"),
  ),
  against("p99 of SET, 50 clients, against etcd's", ["set", "setEtcd"], 0.4, 0.25, "p99Ms"),
];

/** The waits are in ms, one for each change of the leader. */
export function waits(
  sets: readonly Sample[],
  afterKill: readonly number[],
  afterStop: readonly number[],
): Figure[] {
  const worst = (values: readonly number[]): number[] => values.toSorted((a, b) => b - a).slice(0, 1);
  return [
    { title: "p99 of SET, 50 clients, ms", values: sets.map(({ p99Ms }) => p99Ms!), floor: 15, aim: 8 },
    { title: "`kill -9` of the leader to the next write, ms", values: afterKill, floor: 1500, aim: 1000 },
    { title: "the same, worst", values: worst(afterKill), floor: 2500, aim: 2000 },
    { title: "gap for writers at a clean stop of the leader, ms", values: afterStop, floor: 200, aim: 50 },
    { title: "the same, worst", values: worst(afterStop), floor: 200, aim: 50 },
  ];
}
