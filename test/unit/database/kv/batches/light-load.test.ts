import { LightLoad } from "../../../../../src/database/kv/index";

interface Window {
  readonly reads?: number;
  readonly commits?: number;
  readonly commitMs?: number;
  readonly ms?: number;
}

/** The verdicts after each of these windows. */
function verdicts(...windows: Window[]): boolean[] {
  const load = new LightLoad();
  let nowMs = 0;
  let isLight = load.isLight(nowMs);
  return windows.map(({ reads = 400, commits = 90, commitMs = 0.3, ms = 100 }) => {
    load.reads += reads;
    for (let commit = 0; commit < commits; commit++) load.committed(commitMs, isLight);
    expect(load.isLight(nowMs + 99)).toBe(isLight);
    nowMs += ms;
    isLight = load.isLight(nowMs);
    return isLight;
  });
}

test("nothing is known about a node that has just started", () => {
  expect(new LightLoad().isLight(0)).toBe(false);
});

test("a pause changes no verdict", () => {
  expect(verdicts({ ms: 1000 }, {}, { ms: 1000 })).toEqual([false, true, true]);
});

test.each<[string, Window]>([
  ["many reads", { reads: 2000 }],
  ["a slow disk", { commits: 10, commitMs: 1 }],
  ["syncs that block the thread for most of the time", { commits: 250 }],
  ["a window without commits", { commits: 0 }],
])("a light load ends with %s, and returns afterwards", (_, window) => {
  expect(verdicts({}, window, {})).toEqual([true, false, true]);
});
