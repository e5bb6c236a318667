// The faults of a storm. Each strikes one node, and resolves when its cause is gone. The only help that a node gets is that of a supervisor,
// which starts a process that has ended.
import { existsSync } from "node:fs";
import type { SeededRandom } from "../../../src/base/index";
import { FILE_KINDS, flipByte, largestFile } from "../../integration/support/flipped-bytes";
import type { FileKind } from "../../integration/support/flipped-bytes";
import { eventually, pause } from "../deadlines";
import type { ProcessCluster } from "../process-cluster";
import type { Machines } from "./machines";

export interface Strike {
  readonly cluster: ProcessCluster;
  readonly machines: Machines;
  readonly node: number;
  readonly random: SeededRandom;
  /** Says what is about to happen. */
  readonly tell: (text: string) => void;
  /** Waits until the clients of all protocols have had some successes. */
  readonly loadsGoOn: () => Promise<void>;
}

const YEAR_MS = 365 * 24 * 3600_000;
const SHORT_MS = 1000;
const LONG_MS = [4000, 12_000] as const;
/** Longer than the pause of the background check. */
const FOUND_MS = 15_000;
const REPAIR_MS = 180_000;
const TABLES: readonly FileKind[] = ["a table of the data", "a table of the log"];

/** The cluster must serve its clients during the fault, too. */
async function endure({ random, loadsGoOn }: Strike): Promise<void> {
  await pause(random.between(...LONG_MS));
  await loadsGoOn();
}

async function kill(strike: Strike): Promise<void> {
  const { cluster, node, random, tell } = strike;
  const isLong = random.chance(0.5);
  tell(isLong ? "is killed, and stays down" : "is killed");
  await cluster.kill(node);
  if (isLong) await endure(strike);
  await cluster.start(node);
}

async function cut(strike: Strike): Promise<void> {
  const { cluster, machines, node, random, tell } = strike;
  const others = cluster.running.filter((other) => other !== node);
  const peers = random.chance(0.6) ? [random.pick(others)] : others;
  const way = random.pick(["from and to", "from and to", "from", "to"]);
  const verdict = random.pick(["drop", "drop", "reject"] as const);
  tell(`has its packets ${way} ${peers.join(" and ")} ${verdict === "drop" ? "swallowed" : "rejected"}`);
  for (const peer of peers) {
    if (way !== "to") machines.networks.cut(peer, node, verdict);
    if (way !== "from") machines.networks.cut(node, peer, verdict);
  }
  await endure(strike);
  machines.networks.heal();
}

async function clock(strike: Strike): Promise<void> {
  const { machines, node, random, tell } = strike;
  const [isAhead, isLong] = [random.chance(0.6), random.chance(0.5)];
  tell(`has its clock a year ${isAhead ? "ahead" : "back"} for ${isLong ? "long" : "a second"}`);
  machines.shiftClock(node, isAhead ? YEAR_MS : -YEAR_MS);
  await (isLong ? endure(strike) : pause(SHORT_MS));
  machines.shiftClock(node, 0);
}

async function fullDisk(strike: Strike): Promise<void> {
  const { cluster, machines, node, random, tell } = strike;
  const disk = machines.diskOf(node);
  const startsFull = random.chance(0.5);
  tell(startsFull ? "is killed, and starts on a full disk" : "has its disk filled");
  await eventually(FOUND_MS, "there is no reserve", () => existsSync(`${disk.path}/reserve`) || undefined);
  if (startsFull) await cluster.kill(node);
  disk.fill();
  if (startsFull) await cluster.start(node);
  await endure(strike);
  // A write that meets the full disk ends the process.
  const hasEnded = await cluster.excuseFailure(node);
  disk.free();
  if (hasEnded) tell("has ended, and is started again");
  if (hasEnded) await cluster.start(node);
}

async function flip({ cluster, machines, node, random, tell }: Strike): Promise<void> {
  const { path } = machines.diskOf(node);
  const present = (Object.keys(FILE_KINDS) as FileKind[]).filter(
    (kind) => largestFile(path, kind) !== undefined,
  );
  const kind = random.pick(present);
  // Only a start reads the other files.
  const restarts = !TABLES.includes(kind) || random.chance(0.3);
  tell(`has a byte flipped in ${kind}${restarts ? ", and restarts" : ""}`);
  const logged = cluster.logOf(node).length;
  const hasLogged = (text: string): true | undefined =>
    cluster.logOf(node).includes(text, logged) || undefined;
  if (restarts) await cluster.kill(node);
  const file = largestFile(path, kind);
  if (file !== undefined) flipByte(file, random.fraction());
  if (restarts) await cluster.start(node);
  // A compaction may drop the file unread, and a few bytes mean nothing.
  const isFound = await eventually(FOUND_MS, "", () => hasLogged("damaged")).catch(() => false);
  if (!isFound) return tell("has not needed that byte");
  await eventually(REPAIR_MS, `node ${node} is not repaired`, () => hasLogged("the repair is complete"));
}

export const FAULTS: Readonly<Record<string, (strike: Strike) => Promise<void>>> = {
  kill,
  cut,
  clock,
  full: fullDisk,
  flip,
};
