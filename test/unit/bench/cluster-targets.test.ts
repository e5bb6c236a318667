// Tests how the figures of a cluster are judged.
import type { LoadRun } from "../../../bench/cluster/session";
import { targets, verdictOf } from "../../../bench/cluster/targets";
import type { Measured } from "../../../bench/cluster/targets";

/** A run of one second. */
function run(operations: number): LoadRun {
  const latency = { count: operations, percentilesUs: {} } as LoadRun["latency"];
  return { operations, elapsedUs: 1e6, sentBytes: 0, receivedBytes: 0, latency, cpuUs: 0, othersCpuUs: 0 };
}

function verdict(title: string, measured: Partial<Measured>): string | undefined {
  const target = targets.find((each) => each.title === title)!;
  const figure = target.figure({ results: new Map(), afterKill: [], afterStop: [], ...measured });
  return figure === undefined ? undefined : verdictOf(target, figure);
}

test("a ratio is formed within each repetition, and must reach its floor or its aim", () => {
  const title = "SET, 50 clients, against one node";
  const results = (cluster: readonly number[]): Measured["results"] =>
    new Map([
      ["set", new Map(cluster.map((operations, repetition) => [repetition, run(operations)]))],
      ["setOne", new Map([100, 1000, 10].map((operations, repetition) => [repetition, run(operations)]))],
    ]);
  expect(verdict(title, { results: results([50, 500, 9]) })).toBe("aim");
  expect(verdict(title, { results: results([40, 400, 9]) })).toBe("floor");
  expect(verdict(title, { results: results([30, 300, 9]) })).toBe("missed");
  expect(verdict(title, {})).toBeUndefined();
});

test("of the times until the next write, both the median and the worst are judged", () => {
  const afterKill = [900, 950, 2400];
  expect(verdict("`kill -9` of the leader to the next write, median", { afterKill })).toBe("aim");
  expect(verdict("the same, worst", { afterKill })).toBe("floor");
  expect(verdict("the same, worst", { afterKill: [900, 2600] })).toBe("missed");
});

test("a ratio of latencies is better the lower it is", () => {
  const withP99 = (us: number): Map<number, LoadRun> =>
    new Map([[1, { ...run(1), latency: { ...run(1).latency, percentilesUs: { 99: us } } }]]);
  const verdicts = [200, 300, 500].map((us) => {
    const results: Measured["results"] = new Map([
      ["set", withP99(us)],
      ["setEtcd", withP99(1000)],
    ]);
    return verdict("p99 of SET, 50 clients, against etcd's", { results });
  });
  expect(verdicts).toEqual(["aim", "floor", "missed"]);
});
