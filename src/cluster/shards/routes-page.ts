// The page /routes of the metrics port: which group owns which slots, as JSON.
import { RouteState } from "../../routing/index";
import type { Catalog } from "../../routing/index";

const STATES = new Map(Object.entries(RouteState).map(([name, state]) => [state, name]));

export function routesPage({ version, groups, routes }: Catalog): object {
  return {
    version,
    groups: groups
      .filter(({ isRemoved }) => !isRemoved)
      .map(({ id }) => ({
        id,
        slots: routes.reduce((sum, { group, start, end }) => sum + (group === id ? end - start : 0), 0),
      })),
    routes: routes.map(({ id, start, end, group, state }) => ({
      id,
      firstSlot: start,
      lastSlot: end - 1,
      group,
      state: STATES.get(state),
    })),
  };
}
