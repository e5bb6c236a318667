// All commands on sorted sets.
import type { CommandSpec } from "../../table/context";
import { SORTED_SET_ADDITIONS } from "./additions";
import { BLOCKING_SORTED_SET_COMMANDS } from "./blocking-sorted-sets";
import { SORTED_SET_COMBINATIONS } from "./combinations";
import { SORTED_SET_LOOKUPS } from "./lookups";
import { SORTED_SET_POPS } from "./pops";
import { SORTED_SET_RANDOM } from "./random-members";
import { SORTED_SET_RANGES } from "./ranges";
import { SORTED_SET_SCAN } from "./sorted-set-scan";

export const SORTED_SET_COMMANDS: readonly CommandSpec[] = [
  ...SORTED_SET_ADDITIONS,
  ...SORTED_SET_LOOKUPS,
  ...SORTED_SET_RANGES,
  ...SORTED_SET_POPS,
  ...BLOCKING_SORTED_SET_COMMANDS,
  ...SORTED_SET_COMBINATIONS,
  ...SORTED_SET_RANDOM,
  ...SORTED_SET_SCAN,
];
