// How the samples of several nodes are added up.
import { sumOfSamples } from "../../../../src/cluster/control/management/traffic";

const IDLE = {
  second: 1,
  requests: 0,
  p50Us: 0,
  p99Us: 0,
  diskBytes: 100,
  usedBytes: 10,
  dataBytes: 1,
  errors: 0,
  waitMs: 0,
  busyPercent: 0,
  memoryBytes: 0,
  disk: "a",
};

test("a disk counts once", () => {
  const samples = [{ ...IDLE, disk: "b" }, IDLE, IDLE];
  expect(sumOfSamples(samples)).toMatchObject({ diskBytes: 200, usedBytes: 20, dataBytes: 3, nodes: 3 });
});

test("only nodes on which a request has ended have a latency", () => {
  expect(sumOfSamples([IDLE, IDLE]).latency).toBeUndefined();
  expect(sumOfSamples([IDLE, { ...IDLE, p50Us: 512, p99Us: 900 }]).latency).toEqual({
    p50Us: 512,
    p99Us: 900,
  });
});
