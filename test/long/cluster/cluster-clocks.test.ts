// The wall clock of one node is 30 seconds ahead. The leader's clock decides when keys expire, so another node must lead while
// all three are up. With only two nodes, nobody can say whose clock is right, so either may lead.
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { clientsGoOn, runWithFaults } from "../../support/cluster/fault-run";
import { withCluster } from "../../support/cluster/process-cluster";
import type { Places, ProcessCluster } from "../../support/cluster/process-cluster";

const WRONG = 1;
const ROUNDS = 3;

/** Debian keeps the library in a folder that is named after the kind of processor. */
const library = readdirSync("/usr/lib")
  .map((folder) => join("/usr/lib", folder, "faketime", "libfaketimeMT.so.1"))
  .find((file) => existsSync(file));
if (library === undefined)
  process.stdout.write("wrong clocks are not tested: Debian's package faketime is missing\n");
const testIfPossible = library === undefined ? test.skip : test;

const places: Places = {
  hostOf: () => "127.0.0.1",
  launcherOf: (node) =>
    node === WRONG ? ["env", `LD_PRELOAD=${library}`, "FAKETIME=+30s", "FAKETIME_DONT_FAKE_MONOTONIC=1"] : [],
};

const rightLeader = (cluster: ProcessCluster): Promise<number> =>
  cluster.leader(cluster.running.filter((node) => node !== WRONG));

testIfPossible(
  "a node whose clock is 30 s ahead gives the leadership away, and nothing is lost",
  async () => {
    await withCluster({ places }, async (cluster) => {
      const { broken } = await runWithFaults(cluster, async (load) => {
        for (let round = 0; round < ROUNDS; round++) {
          const leader = await rightLeader(cluster);
          await cluster.kill(leader);
          await clientsGoOn(load);
          await cluster.start(leader);
          await cluster.caughtUp(leader);
        }
        await rightLeader(cluster);
      });
      expect(broken).toEqual([]);
    });
  },
);
