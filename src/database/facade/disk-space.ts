// The free space on the disk of the data directory, as the protocols see it. `server/assembly/disk-space-monitor.ts` measures it.
export interface DiskSpace {
  /** The disk has less free space than `min-free-disk`. */
  readonly isShort: boolean;
  /**
   * While this node leads, it refuses commands that add data. A node alone does so when its disk is short. In a cluster,
   * the disks of the others count, too.
   */
  readonly refusesData: boolean;
  /** This node or another leader refuses such commands. */
  readonly isRefusedSomewhere: boolean;
  /** Whether a leader refuses such commands, as far as this node knows. */
  isRefusedBy(leader: number): boolean;
  /** Whether a leader that refuses such commands accepts them for this group, whose own replicas have space. */
  exempts?(group: number, leader: number): boolean;
  /** As last measured; undefined if it never was. */
  readonly freeBytes: number | undefined;
}

/** For servers without a disk, as in tests. */
export const UNMEASURED_DISK: DiskSpace = {
  isShort: false,
  refusesData: false,
  isRefusedSomewhere: false,
  isRefusedBy: () => false,
  freeBytes: undefined,
};
