// All commands on streams.
import type { CommandSpec } from "../../table/context";
import { STREAM_ADDITIONS } from "./additions";
import { CONSUMER_GROUP_COMMANDS } from "./groups/index";
import { STREAM_RANGES } from "./ranges";
import { STREAM_READS } from "./reads";
import { STREAM_REMOVALS } from "./removals";

export const STREAM_COMMANDS: readonly CommandSpec[] = [
  ...STREAM_ADDITIONS,
  ...STREAM_RANGES,
  ...STREAM_REMOVALS,
  ...STREAM_READS,
  ...CONSUMER_GROUP_COMMANDS,
];
