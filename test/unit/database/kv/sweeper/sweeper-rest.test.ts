// Tests when the sweeper rests. It skips passes that would find nothing, but new garbage must be reclaimed as if it
// never rested: within a second plus the length of a pass.
import type { ExpiringPage } from "../../../../../src/storage/engine/index";
import { PACKED_MAX_BYTES } from "../../../../../src/storage/engine/index";
import { SweptNode } from "./swept-node";

/** A hash with such a value does not fit in its header row, so each of its fields has a row of its own. */
const LONG = "x".repeat(PACKED_MAX_BYTES);
/** The time within which a necessary pass begins and, with few rows, also ends. */
const SOON_MS = 1200;
const RESTS_AT_MOST_MS = 60_000;

/** A node with some keys that never expire, whose sweeper has found nothing to do and rests. */
function resting(options: ConstructorParameters<typeof SweptNode>[0] = {}): SweptNode {
  const node = new SweptNode(options);
  node.ask(...Array.from({ length: 100 }, (_, i) => `SET k${i} 1`), `HSET h a ${LONG} b 2`);
  expect(node.sweeper.isResting).toBe(false);
  node.live(3000);
  expect(node.sweeper.isResting).toBe(true);
  return node;
}

const figures = ({ sweeper }: SweptNode): { passes: number; rows: number } => ({
  passes: sweeper.statistics.passesTotal,
  rows: sweeper.statistics.rowsExaminedTotal,
});

test("a resting sweeper examines no rows for up to a minute and then makes a single pass", () => {
  const node = resting();
  const before = figures(node);
  node.live(RESTS_AT_MOST_MS - 5000);
  expect(figures(node)).toEqual(before);
  node.live(5000 + SOON_MS);
  expect(figures(node)).toEqual({ passes: before.passes + 1, rows: before.rows + 2 });
  // The next rest ends in the same way.
  node.live(RESTS_AT_MOST_MS - 5000);
  expect(figures(node).passes).toBe(before.passes + 1);
  node.live(5000 + SOON_MS);
  expect(figures(node).passes).toBe(before.passes + 2);
});

test("a pass that takes several steps also allows a rest", () => {
  const node = new SweptNode({ rowsPerSecond: 50 });
  node.ask(...Array.from({ length: 60 }, (_, i) => `HSET k${i} a ${LONG}`));
  node.live(600);
  expect([node.sweeper.isResting, figures(node).passes]).toEqual([false, 0]);
  node.live(2400);
  expect(figures(node)).toEqual({ passes: 1, rows: 61 });
  node.live(RESTS_AT_MOST_MS - 10_000);
  expect(figures(node)).toEqual({ passes: 1, rows: 61 });
});

describe("a long pass", () => {
  function searching(): SweptNode {
    const node = new SweptNode({ rowsPerSecond: 20_000 });
    for (let i = 0; i < 1000; i++) node.ask(`HSET k${i} a ${LONG}`);
    node.live(700);
    return node;
  }

  test("goes slowly while it finds nothing, and still reclaims a deleted key at once", () => {
    const node = searching();
    node.ask(`DEL ${node.keyAt(999)}`);
    node.live(SOON_MS);
    expect(node.spaces).toMatchObject({ elements: 999, tombstones: 0 });
    expect(figures(node).passes).toBe(0);
    expect(figures(node).rows).toBeLessThanOrEqual(400);
  });

  test("uses the whole rate while it finds garbage", () => {
    const node = searching();
    node.ask(...Array.from({ length: 1000 }, (_, i) => `SET k${i} blind`));
    node.live(SOON_MS);
    expect(node.spaces.elements).toBe(0);
  });
});

test("keys and fields go at their time, and other keys are not examined", () => {
  const node = resting({ rowsPerSecond: 10 });
  node.ask(...Array.from({ length: 500 }, (_, i) => `SET long${i} 1 EX 86400`));
  node.ask(
    "SET first 1 PX 2000",
    "SET renewed 1 PX 2000",
    "PEXPIRE renewed 4000",
    "HPEXPIRE h 3000 FIELDS 1 b",
  );
  const before = node.spaces;
  node.live(1900);
  expect(node.spaces).toEqual(before);
  node.live(200);
  expect(node.spaces).toEqual({ ...before, headers: before.headers - 1 });
  node.live(1000);
  expect(node.spaces).toMatchObject({ headers: before.headers - 1, elements: 1 });
  node.live(1000);
  expect(node.spaces.headers).toBe(before.headers - 2);
  expect(figures(node).rows).toBeLessThan(50);
});

test("the sweep rate does not limit expiry", () => {
  const node = resting({ rowsPerSecond: 10 });
  node.ask(...Array.from({ length: 2500 }, (_, i) => `SET short${i} 1 PX 1000`));
  node.live(1400);
  expect([node.spaces.headers, node.sweeper.statistics.expiredTotal]).toEqual([101, 2500]);
});

test("a key that gets its expiry during a rest is removed as soon as it expires", () => {
  const node = resting();
  const { headers } = node.spaces;
  node.live(10_000);
  node.ask("SET short 1 PX 200");
  node.live(200 + SOON_MS);
  expect(node.spaces.headers).toBe(headers);
  // An existing key can get an expiry, too.
  node.live(10_000);
  node.ask("PEXPIRE k1 300");
  node.live(300 + SOON_MS);
  expect(node.spaces.headers).toBe(headers - 1);
  expect(node.sweeper.statistics.expiredTotal).toBe(2);
});

test("a wall clock that jumps ahead ends the rest", () => {
  const node = resting();
  node.ask("SET k1 1 PX 3600000");
  const { headers } = node.spaces;
  node.live(5000);
  expect(node.sweeper.isResting).toBe(true);
  node.clock.wall += 3_600_000;
  node.live(SOON_MS);
  expect(node.spaces.headers).toBe(headers - 1);
});

test("a write that leaves garbage ends the rest", () => {
  const node = resting();
  for (const commands of [
    ["DEL h"],
    [`HSET h a ${LONG}`, "SET h blind"],
    ["SELECT 1", "SET x 1", "FLUSHDB"],
  ]) {
    node.live(10_000);
    expect(node.sweeper.isResting).toBe(true);
    node.ask(...commands);
    node.live(SOON_MS);
    expect(node.spaces).toMatchObject({ elements: 0, tombstones: 0 });
  }
  expect(node.sweeper.statistics.databasesTotal).toBe(1);
});

test("a flush ends the rest before it is applied", () => {
  const node = resting();
  const client = node.client();
  client.send("FLUSHALL");
  expect(node.sweeper.isResting).toBe(false);
  node.settle();
  node.live(SOON_MS);
  expect(node.spaces).toEqual({ headers: 0, elements: 0, tombstones: 0 });
});

test("a pass does not allow a rest if an entry was applied meanwhile, because it may have missed garbage", () => {
  const node = new SweptNode({ rowsPerSecond: 50 });
  node.ask(...Array.from({ length: 60 }, (_, i) => `HSET k${i} a ${LONG}`));
  node.live(800);
  expect(figures(node).passes).toBe(0);
  node.ask(`SET ${node.keyAt(8)} blind`);
  node.live(600);
  expect([figures(node).passes, node.spaces.elements]).toEqual([1, 60]);
  node.live(SOON_MS + 1200);
  expect(node.spaces.elements).toBe(59);
});

describe("an expired key that the sweeper could not delete", () => {
  /** Lets a key expire and storage name it, and calls `before` just before the sweeper gets the answer. */
  function named(before: (node: SweptNode) => void): SweptNode {
    const node = resting();
    node.ask("SET gone 1 PX 1000");
    node.live(900);
    node.clock.wall += 100;
    let page: ExpiringPage | undefined;
    const { storage } = node;
    const findExpiring = storage.findExpiring.bind(storage);
    storage.findExpiring = (group, request, done): void => {
      findExpiring(group, request, (answer) => {
        page = answer;
        before(node);
        done(answer);
      });
    };
    for (let tenth = 0; tenth < 20 && page === undefined; tenth++) node.live(100);
    storage.findExpiring = findExpiring;
    expect(page?.rows).toHaveLength(1);
    expect(node.spaces.headers).toBe(102);
    return node;
  }

  function expectReclaimed(node: SweptNode): void {
    node.live(SOON_MS);
    expect(node.spaces.headers).toBe(101);
  }

  test("a key is deleted later if writes were held", () => {
    const node = named((it) => {
      it.isHeld = true;
    });
    node.live(5000);
    expect([node.spaces.headers, node.sweeper.isResting]).toEqual([102, false]);
    node.isHeld = false;
    expectReclaimed(node);
  });

  test("a key is deleted later if a long write was running", () => {
    let resume: (() => void) | undefined;
    const node = named(({ evaluator }) => {
      evaluator.longWrites.run(
        function* () {
          yield (then) => {
            resume = then;
          };
        },
        () => undefined,
      );
    });
    node.live(5000);
    expect([node.spaces.headers, node.sweeper.isResting]).toEqual([102, false]);
    resume!();
    expectReclaimed(node);
  });

  test("a key is deleted later if leadership was being handed over", () => {
    const node = named(({ evaluator }) => evaluator.leadership.yielding());
    node.live(5000);
    expect([node.spaces.headers, node.sweeper.isResting]).toEqual([102, false]);
    // The handover fails, so this node still leads. No entry has been applied since.
    node.evaluator.leadership.leading(node.group.term);
    expectReclaimed(node);
  });

  test("a key is deleted in the next term if its deletion was lost with the leadership", () => {
    const node = named(({ group }) => {
      group.refuses = true;
    });
    expect(node.evaluator.available).toBe(false);
    node.group.refuses = false;
    node.lead(2);
    expectReclaimed(node);
  });

  test("a key is deleted later if expiry was switched off", () => {
    const node = named(({ sweeper }) => {
      sweeper.expires = false;
    });
    node.live(5000);
    expect([node.spaces.headers, node.sweeper.isResting]).toEqual([102, false]);
    node.sweeper.expires = true;
    expectReclaimed(node);
  });
});

test("a new term begins with a pass", () => {
  const node = resting();
  const { passes } = figures(node);
  node.evaluator.leadership.following();
  node.live(5000);
  node.lead(2);
  expect(node.sweeper.isResting).toBe(false);
  node.live(SOON_MS);
  expect(figures(node).passes).toBe(passes + 1);
});
