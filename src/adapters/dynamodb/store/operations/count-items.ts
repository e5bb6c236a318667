// Counts the items of a table and the entries of its indexes in one group, from storage's tallies.
import { jsonCodec } from "../../../../dispatch/index";
import type { Operation } from "../../../../dispatch/index";
import type { RowCount, TallyName } from "../../../../storage/index";
import { NO_VERSION } from "./routes-version";
import type { RoutesVersion } from "./routes-version";

export function countItems(
  routesVersion: RoutesVersion,
): Operation<
  { readonly group: number; readonly tallies: readonly TallyName[] },
  { readonly counts: readonly RowCount[]; readonly routesVersion: number }
> {
  return {
    name: "dynamodb.countItems",
    kind: "read",
    codec: jsonCodec(),
    targets: ({ group }) => [{ group }],
    *run(rows, { group, tallies }) {
      const { counts, ownedKeys } = yield* rows.count(tallies);
      const hasSameSlots = ownedKeys?.slots.join() === rows.ownedKeys?.slots.join();
      return { counts, routesVersion: hasSameSlots ? routesVersion(rows, group) : NO_VERSION };
    },
  };
}
