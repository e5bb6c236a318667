// After a power cut, the proof that a member has an old copy may lie in entries that are not applied yet.
import { BasaltError } from "../../../../../src/base/primitives/index";
import { Disputes } from "../../../../../src/cluster/control/membership/disputes";
import { BareCluster } from "../../../../sim/recovery/bare-cluster";

test("a hello is judged again when the log is applied, and an objection may stay unanswered", () => {
  const cluster = new BareCluster();
  return cluster.run(async () => {
    const { storage, life: scheduler } = cluster.member(1).open();
    const status = { commitIndex: 9, appliedIndex: 0 };
    const evidence = { group: 1, lastIndex: 3, acknowledgedIndex: 8 };
    const object = jest.fn(() => Promise.reject(new BasaltError("NODE_UNREACHABLE", "silent")));
    const logger = { debug: jest.fn() };
    const disputes = new Disputes({
      storage,
      scheduler,
      clock: cluster.member(1).clock,
      logger,
      object,
      replicas: [{ group: 1, raft: { status, history: { latest: [], restore: () => undefined } } }],
      memberLogs: { forgotten: () => (status.appliedIndex === 9 ? evidence : undefined) },
    } as never);
    expect(
      disputes.whyOldCopy({ from: 2, address: "n2", lastIndex: 3, otherLogs: [] } as never),
    ).toBeUndefined();
    await cluster.sleep(500);
    expect(object).not.toHaveBeenCalled();
    status.appliedIndex = 9;
    await cluster.sleep(500);
    expect(object.mock.calls).toMatchObject([["n2", evidence]]);
    expect(logger.debug).toHaveBeenCalledTimes(1);
  });
});
