// COMMAND DOCS for feeds.
import type { DocumentationRow } from "../../documentation/documented-command";

export const FEED_DOCUMENTATION: readonly DocumentationRow[] = [
  ["feed", "7.4.0", "Depends on the subcommand.", "Manages feeds of changes.", ""],
  [
    "feed|create",
    "7.4.0",
    "O(N), N: shards",
    "Makes every change of some keys an entry of a stream.",
    "<name> MATCH=<pattern:pattern> VALUES=<bytes:integer>? KEEP=<milliseconds:integer>? MAXSIZE=<size:integer>?",
  ],
  ["feed|delete", "7.4.0", "O(N), N: shards", "Deletes a feed and its stream.", "<name>"],
  ["feed|help", "7.4.0", "O(1)", "Lists the subcommands.", ""],
  ["feed|list", "7.4.0", "O(N), N: shards", "Shows the feeds, and how far they are behind.", ""],
  [
    "feed|mark",
    "7.4.0",
    "O(N), N: shards",
    "Adds an entry that follows all earlier changes.",
    "<name> <text>",
  ],
];
