// The order in which KeyWaits serves clients.
import { KeyWaits } from "../../../../../src/database/kv/key-events/key-waits";
import type { KeyWaiter } from "../../../../../src/database/kv/key-events/key-waits";
import { ValueType } from "../../../../../src/storage/engine/index";

const KEY = "queue";

test("after a change of leadership, clients come back in any order and are served in that of their waiting", () => {
  let length = 0;
  const served: number[] = [];
  const waits = new KeyWaits(() => ({ type: ValueType.list, length }));
  const wait = (sinceMs: number): void => {
    const waiter: KeyWaiter = {
      database: 0,
      keys: [KEY],
      type: ValueType.list,
      consumerGroup: undefined,
      sinceMs,
      isInvited: false,
      holdsOthersBack: false,
      isWaiting: true,
      keyIsReady: () => {
        length--;
        served.push(sinceMs);
        waits.delete(waiter);
      },
      leadershipLost: () => undefined,
    };
    waits.add(waiter, 0);
  };
  const push = (count: number): void => {
    length = count;
    waits.touch(0, KEY);
    waits.serve();
  };
  for (const sinceMs of [3, 1, 5, 2, 4]) wait(sinceMs);
  push(2);
  for (const sinceMs of [0, 6]) wait(sinceMs);
  push(5);
  expect(served).toEqual([1, 2, 0, 3, 4, 5, 6]);
  expect(waits.isEmpty).toBe(true);
});
