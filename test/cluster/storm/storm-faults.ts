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
const FOUND_MS = 20_000;
const REPAIR_MS = 180_000;
/** A node whose write has failed ends within this time. */
const EXIT_MS = 3000;

/** The cluster must serve its clients during the fault, too. */
async function endure({ random, loadsGoOn }: Strike): Promise<void> {
  await pause(random.between(...LONG_MS));
  await loadsGoOn();
}

async function kill(strike: Strike, isLong: boolean): Promise<void> {
  const { cluster, node, tell } = strike;
  tell(isLong ? "is killed, and stays down" : "is killed");
  await cluster.kill(node);
  if (isLong) await endure(strike);
  await cluster.start(node);
}

async function cut(strike: Strike, way: string, verdict: "drop" | "reject", isPair: boolean): Promise<void> {
  const { cluster, machines, node, random, tell } = strike;
  const others = cluster.running.filter((other) => other !== node);
  const peers = isPair ? [random.pick(others)] : others;
  tell(`has its packets ${way} ${peers.join(" and ")} ${verdict === "drop" ? "swallowed" : "rejected"}`);
  for (const peer of peers) {
    if (way !== "to") machines.networks.cut(peer, node, verdict);
    if (way !== "from") machines.networks.cut(node, peer, verdict);
  }
  await endure(strike);
  machines.networks.heal();
}

async function clock(strike: Strike, isAhead: boolean, isLong: boolean): Promise<void> {
  const { machines, node, tell } = strike;
  tell(`has its clock a year ${isAhead ? "ahead" : "back"} for ${isLong ? "long" : "a second"}`);
  machines.shiftClock(node, isAhead ? YEAR_MS : -YEAR_MS);
  await (isLong ? endure(strike) : pause(SHORT_MS));
  machines.shiftClock(node, 0);
}

async function fullDisk(strike: Strike, startsFull: boolean): Promise<void> {
  const { cluster, machines, node, tell } = strike;
  const disk = machines.diskOf(node);
  tell(startsFull ? "is killed, and starts on a full disk" : "has its disk filled");
  await eventually(FOUND_MS, "there is no reserve", () => existsSync(`${disk.path}/reserve`) || undefined);
  if (startsFull) await cluster.kill(node);
  disk.fill();
  if (startsFull) await cluster.start(node);
  await endure(strike);
  disk.free();
  // A write that meets the full disk ends the process, perhaps at the last moment.
  await pause(EXIT_MS);
  if (!(await cluster.excuseFailure(node))) return;
  tell("has ended, and is started again");
  await cluster.start(node);
}

/** Returns false if there is no such file. A running node may delete one at any moment. */
function flipIn({ machines, node, random }: Strike, kind: FileKind): boolean {
  try {
    const file = largestFile(machines.diskOf(node).path, kind);
    if (file !== undefined) flipByte(file, random.fraction());
    return file !== undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

async function flip(strike: Strike, kind: FileKind, restarts: boolean): Promise<void> {
  const { cluster, machines, node, tell } = strike;
  if (largestFile(machines.diskOf(node).path, kind) === undefined) {
    // A restart writes the memtables into tables.
    await cluster.stop(node);
    await cluster.start(node);
  }
  tell(`has a byte flipped in ${kind}${restarts ? ", and restarts" : ""}`);
  const logged = cluster.logOf(node).length;
  const hasLogged = (text: string): true | undefined =>
    cluster.logOf(node).includes(text, logged) || undefined;
  if (restarts) await cluster.kill(node);
  const isFlipped = flipIn(strike, kind);
  if (restarts) await cluster.start(node);
  if (!isFlipped) return tell("has no such file");
  // A compaction may drop the file unread, and a few bytes mean nothing.
  const isFound = await eventually(FOUND_MS, "", () => hasLogged("damaged")).catch(() => false);
  if (!isFound) return tell("has not needed that byte");
  await eventually(REPAIR_MS, `node ${node} is not repaired`, () => hasLogged("the repair is complete"));
}

export type Fault = (strike: Strike) => Promise<void>;

function bothWays(fault: (strike: Strike, choice: boolean) => Promise<void>): Fault[] {
  return [false, true].map((choice) => (strike) => fault(strike, choice));
}

/** All variants of each kind. */
export const FAULTS: Readonly<Record<string, readonly Fault[]>> = {
  kill: bothWays(kill),
  cut: ["from and to", "from", "to"].flatMap((way) =>
    (["drop", "reject"] as const).flatMap((verdict) =>
      bothWays((strike, isPair) => cut(strike, way, verdict, isPair)),
    ),
  ),
  clock: [false, true].flatMap((isAhead) => bothWays((strike, isLong) => clock(strike, isAhead, isLong))),
  full: bothWays(fullDisk),
  // The background check reads the tables. Only a start reads the other files.
  flip: (Object.keys(FILE_KINDS) as FileKind[]).flatMap((kind): Fault[] =>
    kind.startsWith("a table")
      ? bothWays((strike, restarts) => flip(strike, kind, restarts))
      : [(strike) => flip(strike, kind, true)],
  ),
};
