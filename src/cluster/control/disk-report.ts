// The format in which nodes tell each other about their disks. They broadcast it like the messages of their Redis servers
// (`database/facade/bus/bus-message.ts`), from which it differs by its first byte. Numbers are big-endian.
import { Layout } from "../../base/primitives/index";
import type { LaidOut } from "../../base/primitives/index";

export const DISK_REPORT = Layout.of({})
  .andBits(Layout.u8, {
    /** Less than `min-free-disk` is free. */
    isShort: 1,
    /** The node leads and accepts commands that add data. */
    addsData: 2,
    /** The node leads and refuses them. */
    refusesData: 4,
  })
  .and({
    node: Layout.u64,
    /** It accepts them for these groups all the same. */
    exempt: Layout.u32.list(),
  })
  .format(2);
export type DiskReport = LaidOut<typeof DISK_REPORT>;
