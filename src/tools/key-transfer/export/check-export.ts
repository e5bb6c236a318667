// Compares Basalt with the target of an export: at its end, and for `basalt export redis://… --check`.
import type { ProgressLine } from "../../terminal/index";
import { compareLive } from "../check/check-live";
import type { ComparedSource } from "../check/check-live";
import type { Direction } from "../check/direction";
import { TargetSide } from "../check/target-side";
import { DATABASES } from "./export-source";
import type { ExportSource } from "./export-source";
import type { RedisTargetOptions } from "./export-target";
import { MARKER } from "./marker";
import type { Omissions } from "./omissions";

const EXPORTING: Direction = { source: "Basalt", target: "the target", marker: MARKER, defersTimes: false };

/** Returns whether no key differs, and whether the user has accepted all omissions. */
export async function checkExport(
  source: ExportSource,
  options: RedisTargetOptions,
  omissions: Omissions,
  progress: ProgressLine,
): Promise<boolean> {
  const masters = [{ address: source.connection.address, slots: [] }];
  const compared: ComparedSource = {
    // Every node of Basalt serves all keys.
    servers: { masters, masterOf: () => 0, checkSlotsRest: () => Promise.resolve() },
    databasesOf: () => Promise.resolve(DATABASES.map((database) => ({ database }))),
    isLeftOut: (database, name) => omissions.isLeftOut(database, name, undefined),
  };
  // This fails if the user may not read the libraries. The comparison would only warn.
  await source.libraries();
  await omissions.look(source.connection);
  progress.restart();
  const target = await TargetSide.open({ ...options, connections: 1 }, EXPORTING, progress);
  try {
    const isEqual = await compareLive(compared, target, progress);
    return omissions.finish() && isEqual;
  } finally {
    target.close();
  }
}
