// All commands on places. They are stored in sorted sets, so there is no type of their own.
import type { CommandSpec } from "../../table/context";
import { GEO_PLACES } from "./places";
import { GEO_SEARCHES } from "./search";

export const GEO_COMMANDS: readonly CommandSpec[] = [...GEO_PLACES, ...GEO_SEARCHES];
