// The simulator of a sharded cluster with a DynamoDB table.
import type { Rows } from "../../../src/dispatch/index";
import { Space } from "../../../src/storage/index";
import { sumOfSeeds } from "../runner/seed-tests";
import { TABLES } from "../runner/simulators";
import { ShardWorld } from "./shard-world";

const SEEDS = 3;

test("ordinary seeds pass, and together they do enough of everything", async () => {
  const sum = await sumOfSeeds(TABLES, SEEDS);
  for (const name of [
    "transactions on items",
    "snapshots of items",
    "stream records",
    "index entries",
    "faults",
  ])
    expect([name, sum[name]! > 4 * SEEDS]).toEqual([name, true]);
});

test.each([
  [
    "old entries of an index stay",
    "delete",
    Space.globalIndex,
    /every entry of an index has its item|each item once|agrees with its table/,
  ],
  ["stream records are lost", "put", Space.streamRecord, /image of the last one|replaying the stream/],
] as const)("a run fails if %s", async (_, method, space, message) => {
  let calls = 0;
  const worldOf = (seed: number): ShardWorld =>
    new ShardWorld({
      seed,
      hasTables: true,
      sabotage: ({ assembled }) => {
        const operation = assembled.tables.scope.operations.writeItems;
        const run = operation.run.bind(operation);
        operation.run = (rows, input) => {
          const change: Rows["put"] = rows[method].bind(rows);
          rows[method] = (key: string, value?: string | Uint8Array) =>
            void (key.charCodeAt(0) === space && ++calls % 5 !== 0 ? undefined : change(key, value ?? ""));
          return run(rows, input);
        };
      },
    });
  // A later write of the same item may mend the damage.
  const runAll = async (): Promise<void> => {
    for (let seed = 1; seed <= 6; seed++) await worldOf(seed).run();
  };
  await expect(runAll()).rejects.toThrow(message);
});
