// Damaged files need real disks, so their cases run processes.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { AdminClient } from "../../../../../src/tools/admin-client/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { withCluster } from "../../../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../../../support/cluster/process-cluster";
import { flipByte, largestFile } from "../../../../support/processes/flipped-bytes";
import { forgetWrites, start } from "../../../../sim/recovery/forgotten-writes";
import { simulated } from "./advice-case";
import type { AdviceCase } from "./advice-case";

const WAIT_MS = 60_000;
const DAMAGE_AT = 0.3;

/** Waits until a problem with this advice is shown, or with "" until there is none. */
async function untilAdvised(cluster: ProcessCluster, advice: string): Promise<void> {
  const admin = new AdminClient({ secret: "", tls: undefined });
  await eventually(WAIT_MS, `health does not advise "${advice}"`, async () => {
    const { problems } = await admin.call(cluster.addressOf(1), "getHealth", {}, WAIT_MS);
    const isSo =
      advice === "" ? problems.length === 0 : problems.some(({ nextStep }) => nextStep.includes(advice));
    return isSo || undefined;
  }).finally(() => admin.close());
}

/** Node 3 finds damage while node 2 is down, so it cannot be repaired. */
async function damageThird(cluster: ProcessCluster): Promise<void> {
  const client = await cluster.connect(1);
  await Promise.all(
    Array.from({ length: 3000 }, (_, at) => client.send("SET", `key:${at}`, `value of ${at}`)),
  );
  await client.close();
  await cluster.caughtUp(3);
  const member = join(cluster.directoryOf(3), "member");
  await eventually(
    WAIT_MS,
    "node 3 has not noted the others",
    () => (existsSync(member) && !readFileSync(member, "utf8").includes("[]")) || undefined,
  );
  await cluster.stop(3);
  await cluster.kill(2);
  const file = largestFile(cluster.directoryOf(3), "a table of the data")!;
  flipByte(file, DAMAGE_AT);
  await cluster.start(3);
  await eventually(
    WAIT_MS,
    "node 3 finds no damage",
    () => cluster.logOf(3).includes(" damaged") || undefined,
  );
  // Otherwise each read of the block would restart the node.
  flipByte(file, DAMAGE_AT);
  await untilAdvised(cluster, "Start all other nodes");
}

function ofDamage(
  kind: string,
  advice: string,
  follow: (cluster: ProcessCluster) => Promise<void>,
): AdviceCase {
  const run = (): Promise<void> =>
    withCluster({ flags: ["--sweep-rate", "1"] }, async (cluster) => {
      await damageThird(cluster);
      await follow(cluster);
      await untilAdvised(cluster, "");
    });
  return { kind, advice, run };
}

export const DAMAGE_CASES = [
  simulated({
    kind: "twoHistories",
    problem: /nodes \d and \d have conflicting histories/,
    advice: "Two histories",
    async cause({ cluster }) {
      const { holder, away, restored } = await forgetWrites(cluster);
      await start(cluster, away, restored);
      await cluster.send(away, "INCR balance");
      await start(cluster, holder);
      await cluster.until("health is red on all nodes", () =>
        cluster.members.every((member) => cluster.problems(member)[0]?.text.includes("conflicting")),
      );
      return async () => {
        holder.end("kill");
        await cluster.remove(holder.nodeId);
        holder.join(away);
      };
    },
  }),
  ofDamage("unrepairable", "Start all other nodes", (cluster) => cluster.start(2)),
  ofDamage("repairing", "by itself", async (cluster) => {
    await Promise.all([
      cluster.start(2),
      untilAdvised(cluster, "It fetches the data from the other nodes by itself"),
    ]);
  }),
];
