// Feeds whose deliveries are late or impossible, and whose streams are flushed, moved, replaced and trimmed.
import { KeySet } from "../../../src/database/routing/index";
import { Space, spaceRange } from "../../../src/storage/engine/index";
import { FeedCluster, lineOf } from "./feed-cluster";

let cluster: FeedCluster;
/** Its stream lies in group 1. */
let feed: string;
let stream: string;
/** Keys of the groups 2 and 3. */
let b: string, c: string;
const KILOBYTES = "x".repeat(50_000);

async function start(options = "VALUES 65536"): Promise<void> {
  cluster = await FeedCluster.start();
  [feed, b, c] = [cluster.feedIn(1), cluster.keyIn(2), cluster.keyIn(3)];
  stream = `basalt:feed:${feed}`;
  await cluster.send(`FEED CREATE ${feed} MATCH * ${options}`);
  // The reply comes when all groups have prepared.
  await cluster.runFor(50);
}

function rowsOfFeeds(group: number): number {
  const { storage } = cluster.leader(group);
  const count = (space: number): number => {
    const page = storage.scan(group, { ...spaceRange(space), maxRows: 1000, maxBytes: 1 << 30 }, "anywhere");
    return typeof page === "symbol" ? NaN : page.keys.length;
  };
  return count(Space.outbox) + count(Space.feedState);
}

test("a key's changes keep their order when it moves before they are delivered, and its old group stays until they are", async () => {
  await start();
  const resume = cluster.stall(2);
  await cluster.send(`SET ${b} 1`);
  const { scripted } = cluster;
  const keys = KeySet.ofGroup(scripted.process(1).shards.routes.catalog, 2);
  await scripted.ended(await scripted.submit({ kind: "move", shard: 3, keys }));
  await cluster.send(`SET ${b} 2`);
  await cluster.runFor(200);
  expect(await cluster.entries(feed)).toEqual([]);
  const removal = await scripted.until(scripted.process(1).peers.administered.shards.remove(2));
  expect(removal).toMatchObject({
    refusal: { reason: expect.stringMatching(/a feed has not delivered/) as string },
  });
  resume();
  expect(await cluster.lines(feed)).toEqual([`set 0 ${b} string 1`, `set 0 ${b} string 2`]);
});

test("a flush waits for the earlier changes of every group, and the later ones wait for it", async () => {
  await start();
  const resume = cluster.stall(2);
  await cluster.send(`SET ${b} 1`, "FLUSHALL", `SET ${c} 2`);
  await cluster.runFor(8000);
  expect(await cluster.entries(feed)).toEqual([]);
  expect(await cluster.report(feed)).toMatchObject({ state: "behind", entries: 0 });
  expect(cluster.scripted.process(2).server.feeds.led).toMatchObject([{ state: "behind" }]);
  resume();
  await cluster.runFor(700);
  expect(await cluster.lines(feed)).toEqual([`set 0 ${b} string 1`, "flushall", `set 0 ${c} string 2`]);
});

test("a change that its leader has sealed, but never commits, does not appear", async () => {
  await start();
  const leader = cluster.leader(2);
  leader.batches.proposals.advance = () => undefined;
  cluster.begin(2, `SET ${b} lost`);
  await cluster.runFor(200);
  expect(leader.feeds.outboxes[0]!.bytes).toBeGreaterThan(0);
  cluster.scripted.world.nodes[1]!.crash("kill");
  await cluster.send(`SET ${b} kept`);
  expect(await cluster.lines(feed)).toEqual([`set 0 ${b} string kept`]);
});

test("records that are delivered again, because their deletion was lost, appear once", async () => {
  await start();
  const [outbox] = cluster.leader(2).feeds.outboxes;
  outbox!.release = () => undefined;
  await cluster.send(`INCR ${b}`, `INCR ${b}`);
  await cluster.runFor(100);
  expect(await cluster.entries(feed)).toHaveLength(2);
  cluster.scripted.world.nodes[1]!.crash("powerLoss");
  await cluster.send(`INCR ${b}`);
  expect(await cluster.lines(feed)).toEqual([1, 2, 3].map((count) => `incr 0 ${b} string ${count}`));
});

test("the stream and its groups survive flushes and swaps, and a waiting consumer gets them as entries", async () => {
  await start();
  await cluster.send(
    ...Array.from({ length: 30 }, () => `SET ${b} ${KILOBYTES}`),
    `XGROUP CREATE ${stream} g $`,
  );
  await cluster.news(feed);
  await cluster.send(`XGROUP SETID ${stream} g $`);
  for (const command of ["FLUSHALL", "SWAPDB 0 1", "FLUSHDB"]) {
    const consumer = cluster.begin(2, `XREADGROUP GROUP g one BLOCK 0 STREAMS ${stream} >`);
    await cluster.runFor(20);
    await cluster.send(command);
    expect(JSON.stringify(await consumer())).toContain(command.split(" ")[0]!.toLowerCase());
  }
  await cluster.runFor(2000);
  expect(await cluster.entries(feed)).toHaveLength(34);
  expect(await cluster.send(`XPENDING ${stream} g`)).toContain(3);
  expect(await cluster.send("SELECT 1", "DBSIZE")).toBe(0);
});

test("a new leader goes on bringing a stream back after a flush, and the sweeper leaves its rows alone", async () => {
  await start();
  await cluster.send(`SET ${b} ${KILOBYTES}`, `XGROUP CREATE ${stream} g 0`);
  await cluster.news(feed);
  cluster.leader(1).streamRescue.resume = () => undefined;
  await cluster.send("FLUSHALL");
  await cluster.runFor(3000);
  cluster.scripted.world.nodes[0]!.crash("kill");
  const [entries] = await cluster.begin(2, `XREADGROUP GROUP g one COUNT 1 STREAMS ${stream} >`)();
  expect(JSON.stringify(entries)).toContain(KILOBYTES);
});

test("while the stream is replaced, writes go on, the outbox keeps its limit, and gaps tell of it", async () => {
  await start("VALUES 65536 MAXSIZE 1048576");
  await cluster.send(`SET ${stream} mine`);
  for (let round = 0; round < 30; round++) await cluster.send(`SET ${b} ${KILOBYTES}`);
  await cluster.runFor(50);
  const report = await cluster.report(feed);
  expect(report.state).toBe("blocked");
  expect(report["backlog-bytes"]).toBeLessThan(1_200_000);
  expect(await cluster.send(`GETDEL ${stream}`)).toBe("mine");
  await cluster.runFor(1500);
  await cluster.send(`SET ${b} last`);
  expect((await cluster.lines(feed)).slice(-2)).toEqual(["gap overflow", `set 0 ${b} string last`]);
  expect(await cluster.report(feed)).toMatchObject({ state: "current", gaps: 2 });
});

test.each([
  ["one shard", 1],
  ["two shards", 2],
])(
  "feeds that find no memory for a transaction over %s get a gap, and the others everything",
  async (_, shards) => {
    await start("VALUES 0");
    const large = ["v1", "v2", "v3", "v4"];
    for (const name of large) await cluster.send(`FEED CREATE ${name} MATCH * VALUES 65536`);
    await cluster.runFor(50);
    // Each shard has room for the 12 values of one feed.
    const allowances = [2, 3].map((group) =>
      Object.assign(cluster.leader(group).options.memory.feeds, { maxBytes: 1 << 20 }),
    );
    const sets = [b, c].slice(0, shards).flatMap((key) => Array<string>(12).fill(`SET ${key} ${KILOBYTES}`));
    await cluster.send("MULTI", ...sets, "EXEC");
    await cluster.send(`SET ${b} last`);
    const events = async (name: string) => (await cluster.news(name)).map(({ event }) => event);
    for (const name of [feed, "v1"]) expect(await events(name)).toEqual(Array(sets.length + 1).fill("set"));
    for (const name of large.slice(1))
      expect((await events(name)).sort()).toEqual([...Array<string>(shards).fill("gap"), "set"]);
    expect(allowances.map(({ usedBytes }) => usedBytes)).toEqual([0, 0]);
  },
);

test("a pause of writes holds neither deliveries nor the commands of feeds", async () => {
  await start();
  const resume = cluster.stall(2);
  await cluster.send(`SET ${b} 1`, "CLIENT PAUSE 600000 WRITE");
  resume();
  expect(await cluster.lines(feed)).toEqual([`set 0 ${b} string 1`]);
  expect(await cluster.begin(2, `FEED DELETE ${feed}`)()).toEqual(["OK"]);
});

test("a deleted stream comes back with a gap, and its numbers go on", async () => {
  await start();
  await cluster.send(`SET ${b} 1`);
  await cluster.news(feed);
  await cluster.send(`DEL ${stream}`);
  await cluster.runFor(1200);
  expect((await cluster.entries(feed)).map((entry) => [lineOf(entry), entry.id.split("-")[1]])).toEqual([
    ["gap deleted", "3"],
  ]);
});

test("the oldest entries go beyond the size, and all after their time; a deleted feed leaves no row", async () => {
  await start("VALUES 65536 MAXSIZE 1048576 KEEP 3000");
  for (let round = 0; round < 30; round++) await cluster.send(`SET ${b} ${KILOBYTES}`);
  await cluster.runFor(100);
  const numbers = (await cluster.entries(feed)).map(({ id }) => Number(id.split("-")[1]));
  expect(numbers).toEqual(Array.from({ length: 20 }, (_, at) => 11 + at));
  await cluster.runFor(5500);
  expect(await cluster.send(`XLEN ${stream}`)).toBe(0);
  expect(await cluster.report(feed)).toMatchObject({ entries: 30, bytes: 0, gaps: 0 });
  cluster.stall(2);
  await cluster.send(`SET ${b} 1`, `FEED DELETE ${feed}`);
  await cluster.runFor(100);
  expect([await cluster.send(`EXISTS ${stream}`), ...[1, 2, 3].map(rowsOfFeeds)]).toEqual([0, 0, 0, 0]);
});

test("deletions are reported while the disks are short of space", async () => {
  await start();
  await cluster.send(`SET ${b} 1`);
  await cluster.news(feed);
  for (const { cluster: node } of cluster.scripted.world.processes)
    for (const name of ["refusesData", "isRefusedSomewhere"])
      Object.defineProperty(node.space, name, { get: () => true, set: () => undefined });
  await expect(cluster.send(`SET ${cluster.keyIn(1)} 2`)).rejects.toThrow(/^OOM/);
  await cluster.send(`DEL ${b}`);
  expect(await cluster.lines(feed)).toEqual([`del 0 ${b} none`]);
});

test("the documents that FT.DROPINDEX deletes are changes", async () => {
  await start();
  await cluster.send("FT.CREATE docs SCHEMA n NUMERIC", `HSET ${b} n 1`, `HSET ${c} n 2`);
  await cluster.news(feed);
  await cluster.send("FT.DROPINDEX docs DD");
  const deleted = (await cluster.news(feed)).map(({ key, type }) => `${key} ${type}`);
  expect(deleted.sort()).toEqual([`${b} none`, `${c} none`].sort());
});

test("streams take at most a quarter of maxmemory", async () => {
  await start();
  await cluster.send("CONFIG SET maxmemory 1000000");
  for (let round = 0; round < 8; round++) await cluster.send(`SET ${b} ${KILOBYTES}`);
  await cluster.runFor(100);
  expect(await cluster.send(`XLEN ${stream}`)).toBe(4);
});

test("evicted keys are changes, and the stream is not evicted", async () => {
  await start("VALUES 0");
  await cluster.send(...Array.from({ length: 40 }, (_, at) => `SET k${at} ${KILOBYTES}`));
  await cluster.send("CONFIG SET maxmemory-policy allkeys-random maxmemory 1");
  await cluster.runFor(5000);
  await cluster.send("CONFIG SET maxmemory 0");
  expect(await cluster.send("KEYS *")).toEqual([stream]);
  expect((await cluster.lines(feed)).filter((line) => /^evicted 0 k\d+ none$/.test(line))).toHaveLength(40);
});

test("an outbox drops a record with a later timestamp than the stream has taken it, although that batch is sealed late", async () => {
  await start();
  const { hlc, batches } = cluster.leader(1);
  const [follow, close] = [hlc.follow.bind(hlc), batches.close.bind(batches)];
  let sealedMs = Infinity;
  // Only the delivery brings a clock.
  hlc.follow = (time) => {
    follow(time);
    batches.close = () => {
      hlc.follow = follow;
      batches.close = close;
      sealedMs = hlc.read().ms + 900;
      hlc.observe(sealedMs, 0);
      close();
    };
  };
  await cluster.send(`SET ${b} 1`);
  await cluster.runFor(100);
  expect(await cluster.report(feed)).toMatchObject({ entries: 1, "backlog-bytes": 0 });
  expect(cluster.leader(2).hlc.ms).toBeGreaterThanOrEqual(sealedMs);
});

test.each([1, 2])("records stay in their outbox while the time of group %i is far ahead", async (group) => {
  await start();
  const { scripted } = cluster;
  const { hlc } = cluster.leader(group);
  hlc.observe(hlc.read().ms + 3_600_000, 0);
  await cluster.send(`SET ${b} 1`);
  await cluster.runFor(1000);
  expect(cluster.leader(2).feeds.outboxes[0]!.bytes).toBeGreaterThan(0);
  await scripted.until(scripted.process(1).cluster.management.resetTime());
  await cluster.runFor(2000);
  expect(await cluster.lines(feed)).toEqual([`set 0 ${b} string 1`]);
});
