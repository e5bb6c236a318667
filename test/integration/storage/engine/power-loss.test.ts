// After a power loss the node must start, and no acknowledged write may be lost. The same test with --fsync never must
// find a lost write. Otherwise it would prove nothing. test/long/power-loss.test.ts runs more rounds.
import { powerRounds } from "../../../support/processes/power-rounds";

test("a power loss at a random moment loses no acknowledged write", async () => {
  const { broken, acknowledged } = await powerRounds(4, "always");
  expect(broken).toEqual([]);
  expect(acknowledged).toBeGreaterThan(100);
});

test("without syncs, the same test does find lost writes", async () => {
  // A round may lose nothing by luck, because the file system keeps a random part of the unsynced data.
  let loss: string | undefined;
  for (let round = 0; round < 8 && loss === undefined; round++)
    loss = (await powerRounds(1, "never")).broken.find((what) => what.endsWith("lost"));
  process.stdout.write(`--fsync never lost, for example: ${loss}\n`);
  expect(loss).toBeDefined();
});
