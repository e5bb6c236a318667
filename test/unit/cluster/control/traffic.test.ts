// How the samples of several nodes are added up.
import { sumOfSamples } from "../../../../src/cluster/control/management/traffic";

const IDLE = { second: 1, requests: 0, p50Us: 0, p99Us: 0, diskBytes: 100, usedBytes: 10, dataBytes: 1 };

test("a disk counts once, but each node of an earlier release has its own", () => {
  const samples = [{ ...IDLE, disk: "a" }, { ...IDLE, disk: "a" }, { ...IDLE, disk: "b" }, IDLE, IDLE];
  expect(sumOfSamples(samples)).toMatchObject({ diskBytes: 400, usedBytes: 40, dataBytes: 5, nodes: 5 });
});

test("only nodes on which a request has ended have a latency", () => {
  expect(sumOfSamples([IDLE, IDLE]).latency).toBeUndefined();
  expect(sumOfSamples([IDLE, { ...IDLE, p50Us: 512, p99Us: 900 }]).latency).toEqual({
    p50Us: 512,
    p99Us: 900,
  });
});
