// The hunt itself: its choices, replays, failures and shrinking. seeds.test.ts runs the worlds.
import { readFileSync } from "node:fs";
import { SHARD_FEATURES } from "../shards/shard-features";
import { ShardWorld } from "../shards/shard-world";
import { Swarm } from "../swarm";
import { hunt } from "./hunt";
import { marksInSource } from "./marks";
import { inWorkers } from "./workers";
import type { Job } from "./workers";
import { WORLDS, worldNamed } from "./worlds";

const SEEDS = Array.from({ length: 2000 }, (_, at) => at + 1);
const featuresOf = (choice: Omit<Job, "world">): string[] => [
  ...new Swarm(choice, SHARD_FEATURES).parts.keys(),
];

test("seeds turn every feature on and off, and never one without what it needs", () => {
  const drawn = SEEDS.map((seed) => featuresOf({ seed }));
  for (const [name, feature] of Object.entries(SHARD_FEATURES)) {
    const runs = drawn.filter((features) => features.includes(name));
    expect([name, runs.length > 20 && runs.length < 1500]).toEqual([name, true]);
    for (const features of runs) {
      if ("needs" in feature) expect(features).toEqual(expect.arrayContaining(feature.needs));
      if ("excludes" in feature)
        expect(feature.excludes.filter((each) => features.includes(each))).toEqual([]);
    }
  }
});

test("a forced feature brings what it needs, and a dropped one takes only its dependants along", () => {
  for (const seed of SEEDS.slice(0, 50)) {
    const all = featuresOf({ seed, with: ["standby"] });
    expect(all).toEqual(expect.arrayContaining(["moves", "archive", "standby"]));
    const others = all.filter((name) => name !== "archive" && name !== "standby");
    expect(featuresOf({ seed, with: ["standby"], without: ["archive"] })).toEqual(others);
  }
});

test("marks and canaries have names of their own", () => {
  const names = [...marksInSource(), ...WORLDS.flatMap(({ canaries }) => canaries.map(({ name }) => name))];
  expect(names).toContain("a group refuses a prepare");
  expect(names.filter((name, at) => names.indexOf(name) !== at)).toEqual([]);
});

test("a seed replays exactly, whatever its worker has run before", () =>
  inWorkers(1, async (run) => {
    const figuresOf = async (world: string): Promise<unknown> => ({
      ...(await run({ world, seed: 1 })),
      cpuMs: 0,
    });
    const first = [];
    for (const { name } of WORLDS) first.push(await figuresOf(name));
    for (const { name } of WORLDS.toReversed()) expect(await figuresOf(name)).toEqual(first.pop());
  }));

test("a failure shrinks, and its command repeats it", async () => {
  const lines: string[] = [];
  const canary = "a reply is released one batch too early";
  const options = {
    worlds: [worldNamed("node")],
    workers: 1,
    shrinks: true,
    range: { first: 1, count: 500 },
  };
  await hunt({ ...options, canary, isOver: () => lines.length > 1, report: (line) => lines.push(line) });
  const [, seed, without, file] = /--seed (\d+) (?:--without (\S+) )?--canary [^]*History: (.*)/.exec(
    lines[1]!,
  )!;
  await inWorkers(1, async (run) => {
    const failureOf = async (dropped?: string[]) => {
      const outcome = await run({ world: "node", seed: Number(seed), canary, without: dropped });
      if ("failure" in outcome) return outcome.failure;
      throw new Error("the run passes");
    };
    const [whole, least] = [await failureOf(), await failureOf(without?.split(","))];
    expect(least.parts.length).toBeLessThanOrEqual(whole.parts.length - Number(without !== undefined));
    expect(readFileSync(file!, "utf8")).toContain(least.text);
    expect(least.text).toMatch(/\d+ c\d+ #\d+ db\d+ [A-Z]+ /);
  });
});

test("a seed that ends its worker is a failure, and the next one runs", () =>
  inWorkers(1, async (run) => {
    expect(await run({ world: "none", seed: 1 })).toMatchObject({ failure: { hasCrashed: true } });
    expect(await run({ world: "node", seed: 1 })).toHaveProperty("figures");
  }));

test("a picture has a lane for each node, their messages, and the notes", async () => {
  const world = new ShardWorld(Swarm.only(1, "one-shard"));
  await world.run();
  const elections = world.trace.events.filter(({ text }) => /^n\d: leads/.test(text));
  const pictures = elections.map(({ step }) => world.pictureAt(step, "elected")).join("");
  for (const part of [/>n3<\/text>/, /n\d: leads/, /marker-end/, /Vote t\d+/]) expect(pictures).toMatch(part);
});
