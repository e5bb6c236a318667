// The simulator of a sharded cluster with a search index, while keys or replicas move.
import { sumOfSeeds } from "../runner/seed-tests";
import { SEARCHES } from "../runner/simulators";
import { ShardWorld } from "./shard-world";

const SEEDS = 3;

test("ordinary seeds pass, and together they do enough of everything", async () => {
  const sum = await sumOfSeeds(SEARCHES, SEEDS);
  for (const name of ["searches", "writes of documents", "faults"])
    expect([name, sum[name]! > 2 * SEEDS]).toEqual([name, true]);
});

test("a run fails if an index misses entries of the log", async () => {
  const worldOf = (seed: number): ShardWorld =>
    new ShardWorld({
      seed,
      searches: true,
      sabotage: ({ server }) => {
        const { indexes } = server.search.loaded;
        const of = indexes.of.bind(indexes);
        indexes.of = (evaluator) => {
          const group = of(evaluator);
          for (const { backlog } of group.open.values()) backlog["keep"] = () => undefined;
          return group;
        };
      },
    });
  // A single seed may miss it, when a change of the code has shifted its course.
  const runSome = async (): Promise<void> => {
    for (let seed = 1; seed <= 5; seed++) await worldOf(seed).run();
  };
  await expect(runSome()).rejects.toThrow(/a search sees write|the index agrees/);
});
