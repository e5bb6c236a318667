// The page /routes of the metrics port: which group owns which slots, as JSON.
import { KeySet, RouteState, presentGroups } from "../../routing/index";
import type { Catalog } from "../../routing/index";

const STATES = new Map(Object.entries(RouteState).map(([name, state]) => [state, name]));

export function routesPage(catalog: Catalog): object {
  const { version, routes } = catalog;
  return {
    version,
    groups: presentGroups(catalog).map((id) => ({ id, slots: KeySet.ofGroup(catalog, id).slotCount })),
    routes: routes.map(({ id, start, end, group, state }) => ({
      id,
      firstSlot: start,
      lastSlot: end - 1,
      group,
      state: STATES.get(state),
    })),
  };
}
