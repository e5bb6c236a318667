// The parts of a process that exist before it knows its cluster: its life, its storage, and the threads of that storage.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import { NodeLevel } from "../../../../src/cluster/control/level/node-level";
import { SILENT } from "../../node-limits";
import { MemoryStorage } from "../../storage/memory-storage";
import type { Agenda } from "../agenda";
import type { ClusterNode } from "./cluster-node";
import { ProcessLife } from "./process-life";
import { StorageThreads } from "./storage-threads";

export interface BasisSurroundings {
  readonly agenda: Agenda;
  readonly limits: { readonly inMemory: number };
  readonly replication: { readonly snapshotFileBytes: number };
  readonly turnMs: number;
}

export class ProcessBasis {
  readonly life: ProcessLife;
  readonly storage: MemoryStorage;
  readonly level: NodeLevel;
  readonly threads: StorageThreads;
  /** Called after everything that the process does. */
  ran: () => void = () => undefined;

  constructor(
    node: Pick<ClusterNode, "nodeId" | "disk" | "clock" | "pace" | "timersLateMs"> & { release?: number },
    random: SeededRandom,
    { agenda, limits, replication, turnMs }: BasisSurroundings,
  ) {
    const { nodeId, disk, clock, pace, timersLateMs, release } = node;
    const memory = random.fork();
    this.storage = new MemoryStorage(disk, {
      nodeId,
      driver: {
        random: random.fork(),
        isInMemory: () => memory.chance(limits.inMemory),
        mayWriteInPlace: () => memory.chance(0.5),
        onPending: () => this.threads.arrange(),
      },
      snapshotFileBytes: replication.snapshotFileBytes,
    });
    this.level = new NodeLevel(this.storage, SILENT, release);
    this.life = new ProcessLife(agenda, clock, random.fork(), turnMs, timersLateMs, () => {
      this.threads.arrange();
      this.ran();
    });
    this.threads = new StorageThreads(this.storage, this.life, clock, pace, random.fork());
    this.storage.diskTimes = this.threads;
  }
}
