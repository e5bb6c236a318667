// The governor with a model of a process, whose caches fill whatever they are allowed.
import { MemoryGovernor } from "../../../../src/server/process/memory/memory-governor";

const MIB = 2 ** 20;

function governed({ memory = 256, isFixed = false, collectionMs = 20 } = {}) {
  const model = { others: 60, free: 0, garbage: 0, rows: 0, blocks: 0, wantedRows: 1e6, collections: 0 };
  /** Buffers of sockets, which die at once. */
  const young = { garbage: 0, perMs: 0, collections: 0, peak: 0 };
  let [nowMs, dueMs, poll] = [0, 0, () => {}];
  const own = () => model.others + model.free + model.garbage + young.garbage + model.rows + model.blocks;
  const cache = { bytes: ((memory - 24) / 2) * MIB, isFixed };
  const logged: string[] = [];
  new MemoryGovernor({
    logger: { warn: () => logged.push("over"), info: () => logged.push("within") },
    memoryBytes: memory * MIB,
    hotRows: cache,
    blockCache: cache,
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    scheduler: {
      after: (ms: number, run: () => void) => {
        [dueMs, poll] = [nowMs + ms, run];
        return () => {};
      },
    } as never,
    process: {
      ownBytes: () => own() * MIB,
      freeBytes: () => model.free * MIB,
      releaseFree: (done) => {
        model.free = 0;
        done();
      },
      collectGarbage: () => {
        model.garbage = 0;
        young.garbage = 0;
        model.collections++;
        nowMs += collectionMs;
      },
      collectYoungGarbage: () => {
        young.garbage = 0;
        young.collections++;
      },
      hotRowsBytes: () => model.rows * MIB,
      limitHotRows: (bytes) => {
        limits.rows = bytes / MIB;
      },
      limitBlockCache: (bytes) => {
        limits.blocks = bytes / MIB;
        model.blocks = Math.min(model.blocks, limits.blocks);
        return model.blocks * MIB;
      },
    },
  }).start();
  const limits = { rows: 0, blocks: 0 };
  const pass = (ms: number) => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      young.garbage += young.perMs * (dueMs - nowMs);
      young.peak = Math.max(young.peak, own());
      nowMs = dueMs;
      poll();
      model.rows = Math.min(model.rows + 4, limits.rows, model.wantedRows);
      model.blocks = Math.min(model.blocks + 4, limits.blocks);
    }
  };
  return { model, young, own, pass, logged };
}

describe("the memory governor", () => {
  test("both caches shrink when the rest of the process grows, and grow again afterwards", () => {
    const { model, own, pass } = governed();
    pass(5000);
    expect(model.rows).toBe(116);
    model.others = 180;
    pass(5000);
    expect(own()).toBeLessThanOrEqual(320);
    expect(Math.min(model.rows, model.blocks)).toBeGreaterThan(40);
    model.others = 60;
    pass(5000);
    expect(model.rows + model.blocks).toBeGreaterThan(220);
  });

  test("the block cache takes what the hot rows do not use, and gives it back", () => {
    const { model, pass } = governed();
    model.wantedRows = 10;
    pass(5000);
    expect(model.blocks).toBeGreaterThan(200);
    model.wantedRows = 1e6;
    pass(5000);
    expect(model.rows).toBeGreaterThan(105);
  });

  test("free pages and garbage go, and do not cost the caches anything for long", () => {
    const { model, own, pass } = governed();
    pass(5000);
    model.free = 150;
    model.garbage = 150;
    pass(100);
    expect(own()).toBeLessThanOrEqual(320);
    pass(5000);
    expect(model.rows + model.blocks).toBeGreaterThan(220);
  });

  test("a process that cannot fit keeps small caches, and spends little time on collections", () => {
    const { model, young, pass } = governed();
    // While the caches fill, their growth could be garbage.
    pass(5000);
    model.others = 1000;
    pass(10_000);
    expect([model.rows, model.blocks]).toEqual([29, 29]);
    expect(model.collections).toBeLessThanOrEqual(11);
    expect(young.collections).toBe(0);
  });

  test("garbage that keeps coming is collected often, if the caches cannot make room for it", () => {
    const { model, own, pass } = governed({ memory: 128 });
    model.others = 130;
    let peak = 0;
    for (let reading = 0; reading < 200; reading++) {
      model.garbage += 5;
      if (reading > 20) peak = Math.max(peak, own());
      pass(50);
    }
    expect(peak).toBeLessThanOrEqual(128 + 64);
  });

  test("a collection that frees little, but enough, does not delay the next one", () => {
    const { model, own, pass } = governed({ memory: 128 });
    model.others = 146;
    let peak = 0;
    for (let reading = 0; reading < 200; reading++) {
      model.garbage += 3;
      peak = Math.max(peak, own());
      pass(50);
    }
    expect(peak).toBeLessThanOrEqual(128 + 64);
  });

  test("garbage that comes after a futile collection does not wait for the long pause", () => {
    const { model, pass } = governed({ memory: 128 });
    model.others = 160;
    pass(3000);
    let most = 0;
    for (let reading = 0; reading < 100; reading++) {
      model.garbage += 5;
      most = Math.max(most, model.garbage);
      pass(50);
    }
    expect(most).toBeLessThanOrEqual(24);
  });

  test("a flood of short-lived buffers does not pile up between two slow collections", () => {
    const { model, young, pass } = governed({ collectionMs: 80 });
    model.others = 230;
    pass(5000);
    young.perMs = 0.5;
    pass(5000);
    expect(young.peak).toBeLessThanOrEqual(256 + 72);
  });

  test("a process that stays over its budget says so once, and again only after it has fitted for a while", () => {
    const { model, pass, logged } = governed();
    const grow = (others: number, ms: number) => {
      model.others = others;
      pass(ms);
    };
    grow(230, 60_000);
    grow(1000, 3000);
    grow(60, 1000);
    expect(logged).toEqual([]);
    for (let swing = 0; swing < 5; swing++) {
      grow(1000, 10_000);
      grow(60, 10_000);
    }
    expect(logged).toEqual(["over"]);
    grow(60, 30_000);
    grow(1000, 10_000);
    expect(logged).toEqual(["over", "within", "over"]);
  });

  test("a cache whose size was set by an option keeps it", () => {
    const { model, pass } = governed({ isFixed: true });
    model.others = 200;
    pass(5000);
    expect([model.rows, model.blocks]).toEqual([116, 116]);
  });
});
