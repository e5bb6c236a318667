// All nodes run on this machine, and one of them has a small disk (`small-disk.ts`).
import { withSmallDisk } from "../processes/small-disk";
import type { Places } from "./process-cluster";

export function placesWithSmallDisk(small: number): Places {
  return {
    hostOf: () => "127.0.0.1",
    launcherOf: (node, directory) => (node === small ? withSmallDisk(directory) : []),
  };
}
