// A read of all groups must get each slot exactly once, although keys move. So each group names the version of the catalog that describes its
// slots, and the reader tries again until all name its own version.
//
// During a cutover, the catalog is behind the two groups. They answer `NO_VERSION` for those few milliseconds.
import type { Rows } from "../../../../dispatch/index";
import { KeySet } from "../../../../routing/index";
import type { Catalog } from "../../../../routing/index";

export const NO_VERSION = 0;

export type RoutesVersion = (rows: Rows, group: number | null) => number;

export function routesVersionBy(catalogOf: () => Catalog): RoutesVersion {
  const judged = new WeakMap<KeySet, { readonly catalog: Catalog; readonly agrees: boolean }>();
  return ({ ownedKeys }, group) => {
    const catalog = catalogOf();
    if (ownedKeys === undefined || group === null) return catalog.version;
    let verdict = judged.get(ownedKeys);
    if (verdict?.catalog !== catalog) {
      verdict = { catalog, agrees: KeySet.ofGroup(catalog, group).slots.join() === ownedKeys.slots.join() };
      judged.set(ownedKeys, verdict);
    }
    return verdict.agrees ? catalog.version : NO_VERSION;
  };
}
