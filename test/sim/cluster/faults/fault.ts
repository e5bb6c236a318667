// A kind of fault of a cluster, and the things that it can reach.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { RaftGroup } from "../../../../src/raft/host/index";
import type { Swarm } from "../../swarm";
import type { Agenda } from "../agenda";
import type { ClusterClients } from "../clients/cluster-clients";
import type { Network } from "../network";
import type { ClusterNode } from "../nodes/cluster-node";
import type { ClusterProcess } from "../nodes/cluster-process";
import type { ProcessLife } from "../nodes/process-life";

export type Running = Pick<ClusterProcess, "life" | "assembled" | "pool">;

/** A machine that faults can strike. */
export interface Target extends Pick<
  ClusterNode,
  "nodeId" | "disk" | "clock" | "pace" | "isCutFromClients" | "crash" | "stop"
> {
  readonly process: Running | undefined;
}

export interface FaultSurroundings {
  readonly agenda: Agenda;
  readonly swarm: Swarm;
  readonly nodes: readonly Target[];
  readonly network: Network;
  readonly clients: Pick<ClusterClients, "hurry" | "disconnectOne">;
  readonly note: (text: string) => void;
  /** The average time between two faults. */
  readonly intervalMs: number;
  /** There are always three voters or more, so one clock is never a majority. */
  readonly outvotesOneClock: boolean;
  /** An operator begins new eras. That makes all earlier versions of ordered keys too old to be read. */
  readonly resetsTime?: boolean;
  /** The links are simulated TCP connections. */
  readonly hasPackets: boolean;
  /** Starts the next process of a node after a delay. */
  restartLater(node: Target, delayMs: number): void;
}

/** One strike. Its `note` names the victim. */
export interface Strike extends FaultSurroundings {
  readonly node: Target;
  /** The victim's process. It runs when the strike begins. */
  readonly life: ProcessLife;
  readonly others: readonly number[];
  readonly random: SeededRandom;
  /** The fault stays, so it must break only this machine. */
  readonly isLasting: boolean;
  /** Runs `task` later, unless all faults have ended by then, or this one stays. */
  readonly later: (delayMs: number, task: () => void) => void;
  /** Notes the fault, and calls `end` after this time, or when all faults end. Without a time, half of them outlast an election. */
  readonly spell: (text: string, end: () => void, ms?: number) => void;
}

/** Its weights at any moment, in an ambush, and as a fault that stays. `strike` returns false if it is not possible now. */
export type Fault = readonly [
  name: string,
  weights: readonly [usual: number, ambush: number, lasting: number],
  strike: (strike: Strike) => unknown,
  needs?: "hasPackets" | "outvotesOneClock" | "resetsTime",
];

export function ledGroups({ process }: Target): RaftGroup[] {
  const groups = process?.assembled.shards.groups.all ?? [];
  return groups.map(({ raft }) => raft).filter((raft) => raft["node"].isLeader);
}

/** Usually long enough for the others to elect another leader, so that two nodes believe that they lead. */
export function separationMs(random: SeededRandom): number {
  return random.chance(0.3) ? random.between(50, 700) : random.between(700, 2500);
}

/** Calls `task` as soon as a moment has come, or after 100 ms. */
export function atMoment(strike: Strike, hasCome: () => boolean, task: () => void, polls = 200): void {
  if (strike.life.isDead) return;
  if (polls === 0 || strike.isLasting || hasCome()) task();
  else strike.later(0.5, () => atMoment(strike, hasCome, task, polls - 1));
}
