// Fixed seeds of every world must pass. Together they must do enough of everything.
import { hunt } from "./hunt";
import { worldNamed } from "./worlds";

/** Any change of the code makes a seed another run. So up to this many more follow, while a wanted figure is 0. */
const MORE_SEEDS = 60;

const CASES: readonly (readonly [world: string, feature: string, seeds: number, wanted: string])[] = [
  [
    "node",
    "",
    100,
    "unknown, transactions after a WATCH, transactions given up, long writes, depose, failing disk",
  ],
  ["cluster", "", 15, "forwarded, changes of members, lost disks, snapshots, waits that got data, pause"],
  ["node", "documents", 20, "acknowledged"],
  [
    "transactions",
    "",
    30,
    "a group refuses a prepare, transactions, scripts, calls of functions, exports, rounds, added groups",
  ],
  ["transactions", "stragglers", 4, "stragglers"],
  [
    "moves",
    "",
    15,
    "cutovers, requests that come again before a cutover, finished jobs, waits that got data",
  ],
  ["shards", "", 20, "transfers, restored backups, restored moments"],
  ["shards", "balancer", 2, "jobs of the balancer"],
  ["shards", "replicas", 6, "replica moves"],
  ["shards", "new-nodes", 3, "new nodes, lost disks"],
  ["shards", "tables", 3, "transactions on items, snapshots of items, stream records, index entries"],
  ["shards", "searches", 3, "searches, writes of documents"],
  ["shards", "documents", 4, "acknowledged"],
  ["shards", "feed", 5, "entries of feeds, flushes and swaps in feeds, expiries in feeds, marks"],
  [
    "shards",
    "standby",
    5,
    "early rounds, early transactions, crashes of the standby, promotions, planned switches",
  ],
  ["standby", "", 2, "early owners, early changes of databases, promotions"],
  [
    "archives",
    "",
    14,
    "putBack, rival, wrongClock, lose, damage, hang, deny, joined files, reads of the standby",
  ],
  ["recovery", "", 16, "whole shards, rewound shards, empty shards, interrupted runs, runs at once, pause"],
  ["cluster", "rejoins", 3, "rejoins, losses beside a lagging node, second losses"],
  ["shards", "rejoins", 2, "rejoins"],
  ["cluster", "lulls", 2, "lulls with all nodes idle, an idle node is stirred"],
  ["shards", "lulls", 2, "lulls with all nodes idle, an idle node is stirred"],
];

test.each(CASES)(
  "seeds of %s %s pass",
  async (world, feature, seeds, wanted) => {
    const [tally] = await hunt({
      worlds: [worldNamed(world)],
      with: feature === "" ? [] : [feature],
      range: { first: 1, count: seeds + MORE_SEEDS },
      isOver: ([own]) => own!.begun >= seeds && wanted.split(", ").every((name) => own!.figures[name]! > 0),
      workers: 1,
      shrinks: false,
      report: console.log,
    });
    expect(tally!.failures).toEqual([]);
    expect(wanted.split(", ").filter((name) => !(tally!.figures[name]! > 0))).toEqual([]);
  },
  1_200_000,
);
