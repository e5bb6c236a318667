// All commands on consumer groups.
import type { CommandSpec } from "../../../table/context";
import { CLAIM_COMMANDS } from "./claims";
import { GROUP_READS } from "./deliveries";
import { GROUP_COMMANDS } from "./group-commands";
import { STREAM_INFORMATION } from "./information";
import { PENDING_COMMANDS } from "./pending-commands";

export const CONSUMER_GROUP_COMMANDS: readonly CommandSpec[] = [
  ...GROUP_COMMANDS,
  ...GROUP_READS,
  ...PENDING_COMMANDS,
  ...CLAIM_COMMANDS,
  ...STREAM_INFORMATION,
];
