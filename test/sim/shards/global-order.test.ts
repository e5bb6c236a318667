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

/** Each batch is the entry of the log with its own number. */
function orderOf(agenda: { step: number }): GlobalOrder {
  const proposals = { of: ({ sequence }: Order) => ({ index: sequence }), survived: () => true };
  return new GlobalOrder(new Map([[1, { proposals, raft: {} } as unknown as GroupRecords]]), agenda);
}

test("a long read follows all writes of the batch that it shows, also those after its beginning", () => {
  const order = orderOf({ step: 10 });
  const read = { ...BATCH, committed: true, count: order.next() };
  const write = { ...BATCH, wrote: true, count: order.next() };
  order.committed(1, 1);
  expect(order.placeOf(read, 20).sequence).toBeGreaterThan(order.placeOf(write, 20).sequence);
});

test("a read behind a write is placed before its reply, although the write is committed later", () => {
  const agenda = { step: 10 };
  const order = orderOf(agenda);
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
