// The documentation of all commands by full name, such as "config|get".
import type { ByteString } from "../../../base/primitives/index";
import { FEED_DOCUMENTATION } from "../commands/feeds/documentation";
import { SEARCH_DOCUMENTATION } from "../commands/search/documentation";
import { ALL_TYPES } from "../commands/types/value-types";
import { CLUSTER_DOCUMENTATION } from "./cluster";
import { CONNECTION_DOCUMENTATION } from "./connection";
import { KEYS_DOCUMENTATION } from "./keys";
import { SCRIPTS_AND_CHANNELS_DOCUMENTATION } from "./scripts-and-channels";
import { SERVER_DOCUMENTATION } from "./server";
import { parseArguments } from "./argument-notation";
import type { DocumentedCommand } from "./documented-command";
import { BITS_AND_PLACES_DOCUMENTATION } from "./bits-and-places";

const ROWS = [
  ...ALL_TYPES.flatMap((type) => type.documentation),
  ...BITS_AND_PLACES_DOCUMENTATION,
  ...CLUSTER_DOCUMENTATION,
  ...CONNECTION_DOCUMENTATION,
  ...FEED_DOCUMENTATION,
  ...KEYS_DOCUMENTATION,
  ...SCRIPTS_AND_CHANNELS_DOCUMENTATION,
  ...SEARCH_DOCUMENTATION,
  ...SERVER_DOCUMENTATION,
];

/** Parses the tables. Call it once per server. */
export function documentation(): ReadonlyMap<ByteString, DocumentedCommand> {
  const documented = new Map<ByteString, DocumentedCommand>();
  for (const [name, since, complexity, summary, notation, deprecatedSince] of ROWS) {
    documented.set(name, {
      since,
      complexity,
      summary,
      arguments: parseArguments(notation),
      deprecatedSince,
    });
  }
  return documented;
}
