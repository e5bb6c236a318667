// While the clock of one shard is far ahead, a moment of the archive has a flush, swap or mark only in the other shards.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { ArchiveFiles, existingWindow } from "../../../../../src/storage/archive-files/index";
import { inRestored } from "../../../../sim/archives/lone-machine";
import type { LoneMachine } from "../../../../sim/archives/lone-machine";
import type { Agenda } from "../../../../sim/cluster/agenda";
import { FeedCluster, lineOf } from "../../../../sim/feeds/feed-cluster";
import { entriesOf } from "../../../../sim/feeds/feed-replay";
import { around } from "../../../../sim/hooks";
import { participantOf } from "../../../../sim/shards/transaction-notes";
import { LoneRegions } from "../../../../sim/standby/lone-regions";
import { MemoryObjects } from "../../../../sim/storage/memory-objects";

const STREAM = "basalt:feed:all";
const AHEAD_MS = 60_000;

/** The clock of shard 3 jumps just before it prepares the first command. Resolves with a time after the last one. */
async function tear(regions: LoneRegions, commands: readonly string[], aheadMs: number): Promise<number> {
  const { primary } = regions;
  await primary.send("FEED", "CREATE", "all", "MATCH", "*");
  await regions.pause(3000);
  const { hlc, locks } = primary.node!.shards.groups.of(3)!.evaluator;
  // A new era would end the difference at once.
  primary.node!.shards.times.stop();
  const jumpMs = hlc.read().ms + aheadMs;
  around(locks, "add", (add, lock) => {
    if (lock.request.locksAll === "writing") hlc.observe(jumpMs, 0);
    add(lock);
  });
  for (const command of commands) expect(await primary.send(...command.split(" "))).toBe("OK");
  const ms = Math.floor(primary.clock.wallMs()) + 10;
  await regions.pause(5000);
  return ms;
}

/** The mark makes shard 3 wait, too. Its changes after that need several pages. */
async function eventsOf(machine: LoneMachine, agenda: Agenda): Promise<string[]> {
  const { routes } = machine.node!.shards.catalog;
  const key = [..."abcdefgh"].find((each) => routes.groupOf(slotOfString(each)) === 3)!;
  await machine.send("FEED", "MARK", "all", "new");
  for (let left = 300; left > 0; left--) await machine.send("INCR", key);
  await agenda.sleep(10_000);
  const entries = entriesOf(await machine.send("XRANGE", STREAM, "-", "+"));
  expect(entries.splice(-300).filter(({ event }) => event === "incr")).toHaveLength(300);
  return entries.map(lineOf);
}

test.each([
  ["half a flush", ["FLUSHALL"], AHEAD_MS, ["gap restored"]],
  ["half a swap", ["SWAPDB 0 1"], AHEAD_MS, ["gap restored"]],
  ["half a mark", ["FEED MARK all old"], AHEAD_MS, ["gap restored"]],
  ["half of two barriers", ["FLUSHALL", "SWAPDB 0 1"], AHEAD_MS, ["gap restored", "gap restored"]],
  ["a whole flush", ["FLUSHALL"], 0, ["flushall"]],
])("a feed goes on after a promotion with %s", (_, commands, aheadMs, events) =>
  LoneRegions.run(3, async (regions) => {
    const standby = await regions.addStandby(30_000);
    const untilMs = await tear(regions, commands, aheadMs);
    expect(await regions.promote(standby, { untilMs, isForced: true })).toBe("promoted");
    expect(await eventsOf(standby.lone, regions.agenda)).toEqual([...events, "mark new"]);
  }),
);

test("a feed goes on after a restore with half a flush", async () => {
  let [ms, objects] = [0, new Map<string, Buffer>()];
  await LoneRegions.run(3, async (regions) => {
    [ms, objects] = [await tear(regions, ["FLUSHALL"], AHEAD_MS), regions.objects];
  });
  const files = new ArchiveFiles(new MemoryObjects(objects, () => Promise.resolve()), "/archive");
  const { window } = await existingWindow(files);
  const destination = { files, window, span: window.spans.at(-1)!, moment: { ms, counter: 0 } };
  expect(await inRestored(destination, 20_000, eventsOf)).toEqual(["gap restored", "mark new"]);
});

test("a barrier that is only late, after many pages of changes, gives no gap", async () => {
  const cluster = await FeedCluster.start();
  await cluster.send("FEED CREATE all MATCH *");
  await cluster.runFor(50);
  const resume = cluster.stall(2);
  for (let left = 300; left > 0; left--) await cluster.send(`INCR ${cluster.keyIn(2)}`);
  await cluster.send("FEED MARK all late");
  await cluster.runFor(5000);
  resume();
  await cluster.runFor(1000);
  expect((await cluster.lines("all")).slice(300)).toEqual(["mark late"]);
});

test("a barrier that a group has only prepared gives no gap", async () => {
  const cluster = await FeedCluster.start();
  const feed = cluster.feedIn(1);
  await cluster.send(`FEED CREATE ${feed} MATCH *`);
  await cluster.runFor(50);
  const { participant, recovery } = participantOf(cluster.scripted.process(3), 3);
  let isDeaf = true;
  around(participant, "finish", (finish, ...given) => (isDeaf ? undefined : finish(...given)));
  around(recovery, "askHome", (askHome, ...given) => (isDeaf ? undefined : askHome(...given)));
  const answered = cluster.begin(1, `FEED MARK ${feed} late`);
  await cluster.runFor(4000);
  isDeaf = false;
  expect([1, 3].map((group) => cluster.leader(group).feeds.outboxes[0]!.bytes > 0)).toEqual([true, false]);
  await answered();
  await cluster.runFor(3000);
  expect(await cluster.lines(feed)).toEqual(["mark late"]);
});
