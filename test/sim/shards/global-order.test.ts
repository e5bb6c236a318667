// The order that the checker tries first must be possible. Otherwise the search gives up on a correct history.
import type { Order } from "../checks/history";
import { Agenda } from "../cluster/agenda";
import { ClusterHistory } from "../cluster/clients/cluster-history";
import type { GroupRecords } from "../cluster/checks/run-records";
import { GlobalOrder } from "./global-order";

const BATCH: Order = {
  group: 1,
  epoch: 1,
  sequence: 1,
  committed: false,
  count: 0,
  wrote: false,
  survived: false,
};

test("a read behind a write is placed before its reply, although the write is committed later", () => {
  const agenda = { step: 10 };
  // The batch is entry 1 of the log.
  const proposals = { of: () => ({ index: 1 }), survived: () => true };
  const records = { proposals, raft: {} } as unknown as GroupRecords;
  const order = new GlobalOrder(new Map([[1, records]]), agenda);
  const read = { ...BATCH, count: order.next() };
  agenda.step = 30;
  const later = order.next();
  order.committed(1, 1);
  expect(order.placeOf(read, 20).sequence).toBeLessThan(later);
  expect(order.placeOf(read, 40).sequence).toBeGreaterThan(later);
});

test("the sweepers of two groups have no order, although their terms are equal", () => {
  const history = new ClusterHistory(new Agenda(), () => true, {
    maxEffectsBytes: 1,
  });
  for (const group of [1, 2, 1]) history.swept(0, "key", 0, { ...BATCH, group });
  const [first, other, second] = history.operations.map(({ process }) => process);
  expect(other).not.toBe(first);
  expect(second).toBe(first);
});
