// Tests the reports of nodes: their format, the leaders that follow from them, and the figures that a leader measures.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Arrivals } from "../../../../../src/cluster/control/reports/arrivals";
import { ClusterReports } from "../../../../../src/cluster/control/reports/cluster-reports";
import type { MeteredGroup } from "../../../../../src/cluster/control/reports/group-meter";
import {
  cachingReportLayout,
  decodeReport,
  encodeReport,
} from "../../../../../src/cluster/control/reports/report-format";
import type { NodeReport } from "../../../../../src/cluster/control/reports/report-format";
import { Reporter } from "../../../../../src/cluster/control/reports/reporter";
import { vectorsFolder } from "../../../vectors";
import { ManualTime } from "../manual-time";

const VECTORS = JSON.parse(readFileSync(join(vectorsFolder(), "reports.json"), "utf8")) as {
  message: string;
  report: NodeReport;
}[];

test.each(VECTORS)("the report of node $report.node is as in its vector", ({ message, report }) => {
  const bytes = Buffer.from(message, "hex");
  expect(encodeReport(report)).toEqual(bytes);
  expect(decodeReport(bytes)).toEqual(report);
  expect(decodeReport(Buffer.concat([bytes, Buffer.of(9)]))).toEqual(report);
  for (let end = 0; end < bytes.length; end++) expect(decodeReport(bytes.subarray(0, end))).toBeUndefined();
});

test("the highest term leads, until its node gives the group up or falls silent", () => {
  const time = new ManualTime();
  const reports = new ClusterReports(time);
  const leaders: number[] = [];
  reports.watch(() => leaders.push(reports.groupOf(7)!.leader));
  const tell = (node: number, ...terms: number[]): void => {
    const groups = terms.map((term) => ({
      group: 7,
      term,
      bytes: 0,
      rowsPerSecond: 0,
      leaderlessMs: 0,
      replicas: [],
    }));
    expect(reports.receive(encodeReport({ ...VECTORS[0]!.report, node, groups }))).toBe(true);
  };
  tell(2, 4);
  tell(3, 5);
  tell(2, 4);
  tell(2);
  tell(3, 5);
  expect(leaders).toEqual([2, 3]);
  tell(3);
  tell(2, 4);
  tell(3, 5);
  time.pass(4000);
  reports.expire();
  expect(leaders).toEqual([2, 3, 0, 3, 0]);
  // The same groups as before the silence count again.
  tell(3, 5);
  expect(leaders.at(-1)).toBe(3);
  expect(reports.receive(Buffer.of(2, 0))).toBe(false);
});

test.each(VECTORS)(
  "the groups of node $report.node are decoded once, also after a cut message",
  ({ message, report }) => {
    const [bytes, layout] = [Buffer.from(message, "hex"), cachingReportLayout()];
    for (let end = 0; end < bytes.length; end++)
      expect(decodeReport(bytes.subarray(0, end), layout)).toBeUndefined();
    expect(decodeReport(bytes, layout)).toEqual(report);
    expect(decodeReport(bytes, layout)!.groups).toBe(decodeReport(bytes, layout)!.groups);
    expect(encodeReport(report, layout)).toEqual(bytes);
  },
);

function leader() {
  const time = new ManualTime();
  const status = { leading: false, term: 3, commitIndex: 10 };
  const progress = new Map(
    [1, 2, 3].map((node) => [node, { match: 10, isLearner: false, isAnswering: true }]),
  );
  const evaluator = { rowsTotal: 0 };
  const arrivals = new Arrivals();
  const sent: NodeReport[] = [];
  const reporter = new Reporter({
    diskDelays: () => undefined,
    arrivals,
    self: 1,
    zone: "a",
    troubles: () => [],
    replicas: [
      {
        raft: { id: 7, status, progress, elections: {}, report: () => ({ lastContactMs: 640 }) },
        evaluator,
      } as unknown as MeteredGroup,
    ],
    disk: { isShort: false, freeBytes: 30, totalBytes: 100 },
    storage: {
      measureGroup: (_, done) => done(5000),
      readTallies: () => [],
      loadScan: (_, __, done) => done({ keys: [], values: [], done: true }),
      memory: () => ({ blockCacheBytes: 0, memtableBytes: 0, tableReaderBytes: 0, heldLogBytes: 0 }),
    },
    processor: { busyMs: () => time.monotonicMs() / 4, spareCores: () => 2 },
    commandCounts: () => ({ all: time.monotonicMs(), multiKey: time.monotonicMs() / 10 }),
    isConnected: () => true,
    reports: new ClusterReports(time),
    tell: (message) => sent.push(decodeReport(message)!),
    clock: time,
    scheduler: time,
  });
  reporter.start();
  return { time, status, progress, evaluator, sent, reporter, arrivals };
}

test("a report has the arrivals of the last second, with the busiest groups by name", () => {
  const { arrivals, time, sent } = leader();
  for (let group = 0; group <= 70; group++) for (let count = 0; count <= group; count++) arrivals.add(group);
  arrivals.addSpanning();
  time.pass(1000);
  const { groups, ...rates } = sent.at(-1)!.arrivals!;
  expect(rates).toEqual({
    perSecond: 71 * 36,
    spanningPerSecond: 1,
    routedPerSecond: 0,
    unlistedPerSecond: 5,
  });
  expect([groups.length, groups[0]]).toEqual([64, { group: 70, perSecond: 71 }]);
  time.pass(1000);
  expect(sent.at(-1)).not.toHaveProperty("arrivals");
});

test("a leader reports right after its election, and then with size, load and lag", () => {
  const { time, status, progress, evaluator, sent, reporter } = leader();
  time.pass(1000);
  status.leading = true;
  reporter.soon();
  time.pass(2);
  expect(sent.at(-1)!.groups).toMatchObject([{ group: 7, term: 3, leaderlessMs: 640 }]);
  time.pass(998);
  for (let second = 0; second < 5; second++) {
    evaluator.rowsTotal += 700;
    status.commitIndex++;
    for (const node of [1, 2]) progress.get(node)!.match = status.commitIndex;
    time.pass(1000);
  }
  const replicas = [{ lagMs: 0 }, { lagMs: 0 }, { node: 3, lagMs: 5000 }];
  const groups = [{ bytes: 5000, rowsPerSecond: 700, replicas }];
  expect(sent.at(-1)).toMatchObject({
    zone: "a",
    diskBytes: 100,
    freeBytes: 30,
    busyPercent: 25,
    multiKeyPercent: 10,
    groups,
  });
});
