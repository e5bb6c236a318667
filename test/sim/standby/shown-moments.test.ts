// A standby shows one moment, which keeps its delay and never goes back. These schedules are rare in the simulators.
import { ERA_MS, eraOf } from "../../../src/base/primitives/index";
import type { Route } from "../../../src/database/routing/index";
import { NodeSearch, completeAnswers } from "../../../src/database/search/cluster/node-search";
import type { Answer } from "../../../src/database/search/cluster/search-messages";
import { StandbyGroups } from "../../../src/server/standby/standby-groups";
import { around } from "../hooks";
import { LoneRegions, isPromoted, statusOf } from "./lone-regions";

const TIMEOUT_MS = 120_000;
const MONTH_MS = 30 * 86_400_000;

function scripted(name: string, script: (regions: LoneRegions) => Promise<void>): void {
  test(name, () => LoneRegions.run(3, script), TIMEOUT_MS);
}

afterEach(() => jest.restoreAllMocks());

scripted("a crash at the end of a promotion does not take the moment back", async (regions) => {
  const machine = await regions.addStandby();
  await regions.primary.send("SET", "key", "1");
  await regions.until(async () => (await machine.lone.send("EXISTS", "key")) === 1);
  const { standby } = machine.running!;
  const groups = standby!["groups"];
  around(groups, "takeOver", async (takeOver) => {
    await takeOver();
    machine.crash();
    return new Promise(() => undefined);
  });
  await machine.ask(() => standby!.promote({ staysPut: true, untilMs: 0, atLeastMs: 0, isForced: true }));
  await regions.until(() => machine.isDown);
  const starts = jest.spyOn(StandbyGroups.prototype, "start");
  machine.start();
  await regions.until(() => isPromoted(machine));
  expect((starts.mock.contexts as StandbyGroups[]).map(({ momentMs }) => momentMs)).toEqual([
    groups.momentMs,
  ]);
});

scripted(
  "a standby starts again if the store is emptied, and an old directory overtakes it",
  async (regions) => {
    const { primary } = regions;
    const write = async (prefix: string, count: number): Promise<void> => {
      for (let at = 0; at < count; at++) await primary.send("SET", `${prefix}${at}`, "1");
    };
    const { lone, link } = await regions.addStandby();
    const old = primary.disk.copy();
    await write("lost", 10);
    await regions.until(async () => (await lone.send("DBSIZE")) === 10);
    link.mood = "away";
    primary.losePower();
    primary.disk = old;
    regions.objects.clear();
    await regions.startPrimary();
    await write("new", 300);
    await regions.pause(60_000);
    link.mood = "well";
    await regions.until(async () => (await lone.send("DBSIZE")) === 300);
    expect(await lone.send("KEYS", "lost*")).toEqual([]);
  },
);

scripted("the last write before the primary's clock goes back keeps its delay", async (regions) => {
  const { primary } = regions;
  await regions.pause(70_000);
  const standby = await regions.addStandby(60_000);
  await regions.pause(5000);
  // The window ends long before the write.
  primary.losePower();
  await regions.pause(70_000);
  regions.link.mood = "away";
  await regions.startPrimary();
  await primary.send("SET", "mistake", "1");
  primary.losePower();
  [primary.clock.leapMs, regions.link.mood] = [-MONTH_MS, "well"];
  await regions.startPrimary();
  const waitedMs = await regions.until(async () => (await standby.lone.send("EXISTS", "mistake")) === 1);
  expect(waitedMs).toBeGreaterThan(55_000);
  expect(statusOf(standby).problem).toBe("");
});

describe.each([
  ["far ahead", MONTH_MS],
  ["in a new era", ERA_MS],
])("if the log of one shard ends %s", (_, aheadMs) =>
  scripted("all shards of the process are in the new era before its first write", async (regions) => {
    const { primary } = regions;
    const clocks = () => primary.node!.shards.groups.all.map(({ evaluator }) => evaluator.hlc);
    clocks()[1]!.observe(clocks()[1]!.read().ms + aheadMs, 0);
    for (let at = 0; at < 10; at++) await primary.send("SET", `key:${at}`, "1");
    primary.losePower();
    await regions.startPrimary();
    expect(clocks().map(({ ms }) => eraOf(ms))).toEqual([1, 1, 1]);
  }),
);

scripted("a search that asks for keys first gets their contents from the same step", async (regions) => {
  const { primary } = regions;
  await primary.send("FT.CREATE", "docs", "SCHEMA", "n", "NUMERIC");
  await primary.send("HSET", "a", "n", "1");
  const { lone, link } = await regions.addStandby();
  await regions.until(async () => (await lone.send("EXISTS", "a")) === 1);
  link.mood = "hang";
  await regions.pause(500);
  await primary.send("HSET", "b", "n", "2");
  await primary.send("HSET", "a", "n", "3");
  await regions.pause(3000);

  const gather = Reflect.get(NodeSearch.prototype, "gather");
  const questions = jest.spyOn(NodeSearch.prototype, "gather").mockImplementationOnce(function* (
    this: NodeSearch,
    ...question
  ) {
    const answers = yield* gather.apply(this, question);
    link.mood = "well";
    yield (resume) => void this.options.scheduler.after(1500, resume);
    return answers;
  });
  expect(await lone.send("FT.SEARCH", "docs", "*", "LIMIT", "0", "100", "TIMEOUT", "5000")).toEqual([
    1,
    "a",
    ["n", "1"],
  ]);
  expect(questions).toHaveBeenCalledTimes(2);
  expect(await regions.until(async () => (await lone.send("EXISTS", "b")) === 1)).toBeLessThan(200);
});

scripted("a key stays while the step that extends its life waits for a read", async (regions) => {
  const { primary } = regions;
  const { lone, link, running } = await regions.addStandby();
  await primary.send("SET", "session", "1", "EX", "10");
  await regions.until(async () => (await lone.send("EXISTS", "session")) === 1);
  link.mood = "hang";
  for (let count = 0; count < 3; count++) {
    await regions.pause(4000);
    await primary.send("EXPIRE", "session", "10");
  }
  await regions.pause(3000);
  const { state } = running!.standby!["groups"]["options"];
  state.enter().next();
  link.mood = "well";
  await regions.until(() => state["isClosed"]);
  expect(await lone.send("GET", "session")).toBe("1");
});

test("a search does without a new shard that lacks the index, unless it has slots", () => {
  const answers = [
    { head: { index: "id" }, strings: [] },
    { head: {}, strings: [] },
  ] as Answer[];
  const sites = [{ group: 1 }, { group: 2 }];
  const route = (group: number, start: number, end: number) => ({ group, start, end }) as Route;
  expect(completeAnswers(answers, sites, [route(1, 0, 16384)])).toEqual([answers[0]]);
  expect(completeAnswers(answers, sites, [route(1, 0, 10), route(2, 10, 16384)])).toBeUndefined();
});
