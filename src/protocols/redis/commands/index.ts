// The list of all commands.
import type { CommandSpec } from "../table/context";
import { SEARCH_COMMANDS } from "./search/table";
import { ALL_TYPES } from "./types/value-types";
import { BITMAP_COMMANDS } from "./bits/table";
import { CLIENT_COMMANDS } from "./clients/table";
import { CLUSTER_COMMANDS } from "./cluster/table";
import { FEED_COMMANDS } from "./feeds/feed-commands";
import { GEO_COMMANDS } from "./geo/table";
import { HYPERLOGLOG_COMMANDS } from "./hyperloglogs/hyperloglogs";
import { KEY_COMMANDS } from "./keys/table";
import { KEYSPACE_COMMANDS } from "./keyspace/table";
import { SCRIPT_COMMANDS } from "./scripts/table";
import { SERIALIZATION_COMMANDS } from "./serialization/table";
import { SERVER_COMMANDS } from "./server/table";
import { SORT_COMMANDS } from "./sorting/sort";
import { TRANSACTION_COMMANDS } from "./transactions/transactions";

export const ALL_COMMANDS: readonly CommandSpec[] = [
  ...ALL_TYPES.flatMap((type) => type.commands),
  ...BITMAP_COMMANDS,
  ...HYPERLOGLOG_COMMANDS,
  ...GEO_COMMANDS,
  ...SORT_COMMANDS,
  ...KEY_COMMANDS,
  ...KEYSPACE_COMMANDS,
  ...SERIALIZATION_COMMANDS,
  ...CLIENT_COMMANDS,
  ...SERVER_COMMANDS,
  ...CLUSTER_COMMANDS,
  ...TRANSACTION_COMMANDS,
  ...SCRIPT_COMMANDS,
  ...SEARCH_COMMANDS,
  ...FEED_COMMANDS,
];
