// Expiry gives way to clients, but stays ahead of them.
import { FixedPacer } from "../../../../support/fixed-pacer";
import { SweptNode } from "./swept-node";

const KEYS = 3000;

function withDueKeys(restMs: number) {
  const pacer = new FixedPacer(restMs);
  const node = new SweptNode({ pacer });
  node.ask(...Array.from({ length: KEYS }, (_, at) => `SET due${at} 1 PX 10`));
  node.clock.wall += 20;
  /** Returns the keys that have expired in each step of 10 ms. */
  const live = (steps: number, during: (step: number) => void = () => undefined): number[] =>
    Array.from({ length: steps }, (_, step) => {
      const before = node.sweeper.statistics.expiredTotal;
      node.clock.monotonic += 10;
      node.scheduler.pass(10);
      node.loadAll();
      node.settle();
      during(step);
      return node.sweeper.statistics.expiredTotal - before;
    });
  return { node, pacer, live };
}

test("while there are clients, keys expire in short turns with rests between them", () => {
  const { node, pacer, live } = withDueKeys(20);
  expect(Math.max(...live(100))).toBe(125);
  expect(pacer.rests).toBeGreaterThanOrEqual(KEYS / 125 - 1);
  expect(node.spaces.headers).toBe(0);
});

test("the rests end if writers add keys with an expiry as fast as these are deleted", () => {
  const { node, live } = withDueKeys(50);
  const expired = live(80, (step) =>
    node.ask(...Array.from({ length: 40 }, (_, at) => `SET new${step}:${at} 1 EX 100`)),
  );
  expect(Math.max(...expired)).toBeGreaterThan(125);
  expect(node.sweeper.statistics.expiredTotal).toBe(KEYS);
});

describe("fields of a hash", () => {
  const FIELDS = 4000;
  const timed = (key: string, ms: number, count: number): string => {
    const pairs = Array.from({ length: count }, (_, at) => `f${at} value`);
    return `HSETEX ${key} PX ${ms} FIELDS ${count} ${pairs.join(" ")}`;
  };

  /** Lets 4 s pass. Returns the numbers of fields that the turns were allowed to delete. */
  function expireFields(during: (node: SweptNode, step: number) => void) {
    const node = new SweptNode({ pacer: new FixedPacer(50) });
    node.ask("HSET large stays 1", timed("large", 10, FIELDS));
    node.clock.wall += 20;
    const expire = jest.spyOn(node.evaluator.session, "expireFields");
    for (let step = 0; step < 400; step++) {
      node.clock.monotonic += 10;
      node.scheduler.pass(10);
      node.loadAll();
      node.settle();
      during(node, step);
    }
    return { node, limits: new Set(expire.mock.calls.map(([, maxFields]) => maxFields)) };
  }

  test("expire in short turns until the last one", () => {
    const { node, limits } = expireFields(() => undefined);
    expect(limits).toEqual(new Set([125]));
    expect(node.spaces.elements).toBe(1);
  });

  test("expire without rests if writers add fields as fast", () => {
    const { limits } = expireFields(
      (node, step) => step < 200 && node.ask(timed(`new${step}`, 100_000, 200)),
    );
    expect(limits).toEqual(new Set([125, 1000]));
  });
});
