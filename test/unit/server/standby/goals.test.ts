// How far a standby goes next, and when it must start again from a base.
import { ArchiveFiles } from "../../../../src/storage/archive-files/index";
import type { ArchiveWindow, Loss, Span } from "../../../../src/storage/archive-files/index";
import { fileName } from "../../../../src/storage/archive-files/file-names";
import { ERA_MS } from "../../../../src/base/primitives/index";
import { breakInStore, firstGoal, nextGoal } from "../../../../src/server/standby/goals";
import type { StandbyProgress } from "../../../../src/server/standby/goals";
import { MemoryObjects } from "../../../sim/storage/memory-objects";

function span(fromMs: number, toMs: number, history = 0): Span {
  return { fromMs, toMs, shards: { 1: { history, lastIndex: 100 } } };
}

function windowOf(spans: readonly Span[], losses: readonly Loss[] = []): ArchiveWindow {
  return { cluster: "c", level: 6, spans, losses };
}

function at(momentMs: number, index = 10, history = 0): StandbyProgress & { groups: number[] } {
  return {
    momentMs,
    groups: [1],
    positions: new Map([[1, { history, index, ms: momentMs, momentMs, closedMs: 0 }]]),
  };
}

/** The goal's time, or the reason for a new start. */
function next(
  window: ArchiveWindow,
  place: StandbyProgress,
  limitMs = Infinity,
  futureMs = 10_000,
): number | string | undefined {
  const goal = nextGoal(window, place, limitMs, futureMs);
  return goal !== undefined && "reason" in goal ? goal.reason : goal?.ms;
}

test("a standby goes to the newest moment that its delay allows, and never back", () => {
  const window = windowOf([span(100, 900)]);
  expect([Infinity, 700, 500, 300, 50].map((limitMs) => next(window, at(500), limitMs))).toEqual([
    900,
    700,
    undefined,
    undefined,
    undefined,
  ]);
  expect(next(window, at(900))).toBeUndefined();
  expect(next(windowOf([]), at(500))).toBeUndefined();
});

test("it begins with the oldest moment if the window is younger than the delay", () => {
  const window = windowOf([span(100, 900)]);
  expect([Infinity, 700, 50].map((limitMs) => firstGoal(window, limitMs).ms)).toEqual([900, 700, 100]);
});

test("it falls out of the window only if a moment lies between the two", () => {
  expect(next(windowOf([span(501, 900)]), at(500))).toBe(900);
  expect(next(windowOf([span(502, 900)]), at(500))).toMatch(/fallen out/);
});

test.each([
  [span(700, 900), /gap/],
  [span(601, 900, 7), /new history/],
])("it finishes its span before it starts again for %j", (later, reason) => {
  const window = windowOf([span(100, 600), later]);
  expect(next(window, at(500))).toBe(600);
  expect(next(window, at(600))).toMatch(reason);
  expect(next(window, at(600), 600)).toBeUndefined();
});

test("it starts again if no span has its history, also when that takes it back", () => {
  expect(next(windowOf([span(100, 400, 7)]), at(500))).toMatch(/new history/);
});

describe("a primary that was put back keeps its history if the store has lost all files", () => {
  const endingWith = (end: Span["shards"][string]) => windowOf([{ ...span(100, 900), shards: { 1: end } }]);
  const place = at(ERA_MS + 500, 50);

  test.each([
    { lastIndex: 60, lastMs: 800 },
    { lastIndex: 50, lastMs: 800 },
    { lastIndex: 40, lastMs: 700, idle: { index: 55, ms: 800 } },
  ])("the standby starts again when that log has reached its own entry at an earlier time: %j", (end) => {
    expect(next(endingWith(end), place)).toMatch(/new history/);
  });

  test.each([{ lastIndex: 49, lastMs: 800 }, { lastIndex: 60 }])("%j proves nothing", (end) => {
    expect(next(endingWith(end), place)).toBeUndefined();
  });
});

test("its log goes on into a new era, whose time may be earlier", () => {
  const window = windowOf([span(100, 600), span(ERA_MS + 200, ERA_MS + 300)]);
  expect([500, 600, ERA_MS + 300].map((momentMs) => next(window, at(momentMs)))).toEqual([
    600,
    ERA_MS + 300,
    undefined,
  ]);
});

test("a clock that is behind does not end the delay of earlier changes", () => {
  const window = windowOf([span(100, 600), span(ERA_MS + 20, ERA_MS + 30)]);
  expect(next(window, at(400), 450)).toBe(450);
  expect(next(window, at(450), 450)).toBeUndefined();
  expect(next(window, at(600), 650)).toBe(ERA_MS + 30);
});

test("nor does one that is behind for the second time", () => {
  const mended = { ...span(ERA_MS + 20, ERA_MS + 900), leaps: [{ fromMs: ERA_MS + 31, toMs: ERA_MS + 650 }] };
  const window = windowOf([span(100, 600), mended, span(2 * ERA_MS + 40, 2 * ERA_MS + 50)]);
  expect(next(window, at(ERA_MS + 700), 750)).toBe(ERA_MS + 750);
});

test("it does not start again from an older history when the window has dropped the wrong times that it is at", () => {
  const mended = { ...span(ERA_MS + 50, ERA_MS + 900), leaps: [{ fromMs: ERA_MS + 31, toMs: ERA_MS + 700 }] };
  const window = windowOf([{ ...span(100, 600), shards: { 1: { history: 7, lastIndex: 5 } } }, mended]);
  expect(next(window, at(ERA_MS + 30), 650)).toBeUndefined();
  expect(next(window, at(ERA_MS + 30), 750)).toMatch(/fallen out/);
});

test("it does not wait for the time of a clock that was ahead", () => {
  const ahead = { ...span(100, 90_000), leaps: [{ fromMs: 601, toMs: 89_000 }] };
  expect(next(windowOf([ahead, span(ERA_MS + 700, ERA_MS + 900)]), at(600), 800)).toBe(90_000);
});

test("nor if the next clock is behind", () => {
  const ahead = { ...span(100, 90_000), leaps: [{ fromMs: 601, toMs: 89_000 }] };
  const window = windowOf([ahead, span(ERA_MS + 20, ERA_MS + 900)]);
  expect([800, 90_000].map((momentMs) => next(window, at(momentMs), 800))).toEqual([90_000, ERA_MS + 800]);
});

test("lost files matter only if it has not read them, and a base follows them", () => {
  const loss = { shard: 1, history: 0, first: 20, last: 30, fromMs: 600 };
  const [open, healed] = [loss, { ...loss, toMs: 700 }].map((each) => windowOf([span(100, 900)], [each]));
  expect(next(open!, at(500))).toBe(599);
  expect(next(open!, at(599))).toBeUndefined();
  expect(next(healed!, at(500))).toMatch(/lost files of shard 1/);
  expect(next(healed!, at(500), 650)).toBe(599);
  expect(next(healed!, at(650, 30))).toBe(900);
});

test("it starts again for entries that the store lacks although the window names no loss", async () => {
  const names = [
    fileName(1, "bases", { history: 0, first: 1, last: 50, lastMs: ERA_MS + 650 }),
    fileName(1, "segments", { history: 0, first: 51, last: 100, lastMs: ERA_MS + 900 }),
  ];
  const files = new ArchiveFiles(new MemoryObjects(new Map(names.map((name) => [name, Buffer.of()]))), "/a");
  const later = span(ERA_MS + 700, ERA_MS + 900);
  const [window, goal] = [windowOf([span(100, 600), later]), { span: later, ms: later.toMs }];
  expect(nextGoal(window, at(600), Infinity, Infinity)).toEqual(goal);
  expect((await breakInStore(files, window, at(600), goal))?.reason).toMatch(/lost files of shard 1/);
  expect(await breakInStore(files, window, at(600, 50), goal)).toBeUndefined();
  const withNewShard = { ...at(600), positions: new Map() };
  expect((await breakInStore(files, window, withNewShard, goal))?.reason).toMatch(/lost files of shard 1/);
});

test("it starts again if a shard was removed between two eras, because its log has no known end", async () => {
  const files = new ArchiveFiles(new MemoryObjects(new Map()), "/a");
  const later = span(ERA_MS + 700, ERA_MS + 900);
  const [window, goal] = [windowOf([span(100, 600), later]), { span: later, ms: later.toMs }];
  const position = at(600, 100).positions.get(1)!;
  const place = { momentMs: 600, groups: [1, 2], positions: new Map([[1, position]]) };
  // A new shard may have no end yet.
  expect(await breakInStore(files, window, place, goal)).toBeUndefined();
  place.positions.set(2, position);
  expect((await breakInStore(files, window, place, goal))?.reason).toMatch(/has a gap/);
});

describe("the store has lost the first entries of a new era", () => {
  const loss = { shard: 1, history: 0, first: 101, last: 120, fromMs: 600 };
  const era = { ...span(ERA_MS + 700, ERA_MS + 800), shards: { 1: { history: 0, lastIndex: 130 } } };

  test("the standby starts again if that history was given up, because no base will follow", () => {
    const window = windowOf([span(100, 600), era, span(ERA_MS + 850, ERA_MS + 900, 7)], [loss]);
    expect(next(window, at(500))).toBe(600);
    expect(next(window, at(600, 100))).toMatch(/lost files of shard 1/);
  });

  test("or if a base follows them in a later era", () => {
    const latest = { ...era, fromMs: 2 * ERA_MS + 850, toMs: 2 * ERA_MS + 900 };
    const window = windowOf([span(100, 600), era, latest], [{ ...loss, toMs: 2 * ERA_MS + 860 }]);
    expect(next(window, at(600, 100))).toMatch(/lost files of shard 1/);
  });
});
