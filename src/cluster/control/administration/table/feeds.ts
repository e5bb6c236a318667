// The operations behind `basalt feed`. They send the Redis commands that do the work, with all rights.
import type { FeedFailure, FeedReport, Feeds } from "../../../../database/facade/index";
import type { Answer } from "../../../peers/index";
import { route } from "../manager/route";
import { Message, NOTHING, field, repeated } from "../message";
import { operation, service } from "../operation";
import { refused } from "../refusals";

const NO_FEEDS = refused("FAILED_PRECONDITION", "This node has no Redis keys.");

const FEED = new Message("Feed", {
  name: field(1, "string"),
  match: field(2, "string"),
  stream: field(3, "string", "The Redis key of its stream."),
  valueBytes: field(4, "uint32", "Entries have values of up to this size. 0 for none."),
  keepMs: field(5, "uint64").inJson({ name: "keep_seconds", as: "seconds" }),
  maxBytes: field(6, "uint64"),
  state: field(7, "string", "current, behind, overflowing, blocked or unknown."),
  lagMs: field(8, "uint64", "The age of the oldest change that is not in the stream."),
  backlogBytes: field(9, "uint64", "The size of all such changes."),
  entries: field(10, "uint64", "The number of the last entry."),
  bytes: field(11, "uint64", "The size of the entries in the stream, or a little more."),
  gaps: field(12, "uint32"),
  lastGapMs: field(13, "uint64", "Since 1970. 0 without a gap.").inJson({ isOmitted: true }),
}).titled("Feed");

export const FEEDS = service("feeds.proto", "basalt.feeds.v1.Feeds", {
  /** Every change after the answer is in the feed. It shows keys, so no role may create it. The Redis command FEED checks a user's rights. */
  createFeed: operation({
    input: {
      name: field(1, "string"),
      match: field(2, "string", "A glob of Redis keys."),
      valueBytes: field(3, "uint32", "Entries have values of up to this size. 0 for none."),
      keepMs: field(4, "uint64", "0 for the default."),
      maxBytes: field(5, "uint64", "0 for the default."),
    },
    output: NOTHING,
    audit: ({ name }) => ["feed.create", name],
    run: ({ feeds }, { name, match, valueBytes, keepMs, maxBytes }) => {
      const options = Object.entries({ VALUES: valueBytes, KEEP: keepMs, MAXSIZE: maxBytes });
      const given = options.flatMap(([word, value]) => (value === 0 ? [] : [word, String(value)]));
      return change(feeds(), ["CREATE", name, "MATCH", match, ...given]);
    },
  }),
  /** It also deletes the feed's stream. */
  deleteFeed: operation({
    input: new Message("FeedName", { name: field(1, "string") }),
    output: NOTHING,
    audit: ({ name }) => ["feed.delete", name],
    run: ({ feeds }, { name }) => change(feeds(), ["DELETE", name]),
  }),
  listFeeds: operation({
    input: NOTHING,
    output: new Message("FeedList", { feeds: repeated(1, FEED) }),
    right: "view",
    runsOn: "anyNode",
    routes: [route("GET /feeds", "The feeds of changes, and how far they are behind", { only: "feeds" })],
    run: ({ feeds }) => list(feeds()),
  }),
});

async function list(feeds: Feeds | undefined): Promise<Answer<{ feeds: readonly FeedReport[] }>> {
  if (feeds === undefined) return NO_FEEDS;
  const reports = await new Promise<readonly FeedReport[] | undefined>((resolve) => feeds.list(resolve));
  if (reports === undefined)
    return refused("FAILED_PRECONDITION", "No shard has answered. Try again in a few seconds.", "NO_LEADER");
  return { value: { feeds: reports } };
}

async function change(feeds: Feeds | undefined, words: readonly string[]): Promise<Answer<undefined>> {
  if (feeds === undefined) return NO_FEEDS;
  const failure = await new Promise<FeedFailure | undefined>((resolve) => feeds.change(words, resolve));
  if (failure === undefined) return { value: undefined };
  return refused(failure.mayHaveRun ? "UNKNOWN" : "FAILED_PRECONDITION", failure.reason);
}
