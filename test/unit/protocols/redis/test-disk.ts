// A disk whose free space a test decides. This file is shared by tests and holds no test.
import type { DiskSpace } from "../../../../src/database/facade/disk-space";

export class TestDisk implements DiskSpace {
  isShort = false;
  /** Too few other nodes have space. */
  othersAreShort = false;
  /** Another node that leads groups and refuses data. */
  shortLeader = 0;
  freeBytes = 1 << 30;

  get refusesData(): boolean {
    return this.isShort || this.othersAreShort;
  }

  get isRefusedSomewhere(): boolean {
    return this.refusesData || this.shortLeader !== 0;
  }

  isRefusedBy(leader: number): boolean {
    return this.refusesData || this.shortLeader === leader;
  }
}
