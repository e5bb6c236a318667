// The interface of a fault, and the parts that it may use.
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { ContendedLoad } from "../../support/cluster/load/contended-load";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import type { Machines } from "../machines/machines";
import type { Obstacles } from "../machines/sandbox";

/** The three members in a random order, and the machine that is none. */
export interface Cast {
  /** The one that is struck. */
  readonly node: number;
  readonly peer: number;
  readonly third: number;
  readonly spare: number;
}

export interface Stage extends Cast {
  readonly cluster: ProcessCluster;
  readonly machines: Machines;
  readonly load: ContendedLoad;
  readonly random: SeededRandom;
  /** Lets the fault last. Rejects unless the cluster serves meanwhile. */
  readonly endure: () => Promise<void>;
  /** Resolves when half of the slots have moved to one shard. */
  readonly moveKeys: () => Promise<void>;
  /** While `work` runs, the node may exit because its disk has failed. */
  readonly mayExit: (work: () => Promise<void>) => Promise<void>;
  /** Adds a remark to the report. */
  readonly note: (text: string) => void;
}

export interface Fault {
  readonly text: (cast: Cast) => string;
  /** Whose clients may suffer. All other members must serve throughout. */
  readonly victims: "node" | "all" | "none";
  /** Resolves when the cause is gone. A node gets only the help of a service manager, which starts a process that has ended. */
  readonly inflict: (stage: Stage) => Promise<void>;
}

export interface FaultKind {
  readonly title: string;
  readonly layer: "process" | "disk" | "network" | "clock" | "cluster";
  readonly needs?: keyof Obstacles;
  readonly variants: readonly Fault[];
}

export function ofNode(text: string, inflict: Fault["inflict"]): Fault {
  return { text: ({ node }) => `node ${node} ${text}`, victims: "node", inflict };
}
