// `basalt feed`: creates, lists and deletes feeds of changes.
import { feedOptions, optionName } from "../../base/config/index";
import type { ValuesOf } from "../../base/config/index";
import { hasRecentGap } from "../../database/facade/index";
import type { FeedCondition, FeedReport } from "../../database/facade/index";
import { JSON_SWITCH, withCluster } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { epilogueOf, subcommand } from "../subcommand";
import type { Invocation, Outcome } from "../subcommand";
import { count, duration, size, tableText, timeText } from "../../tools/terminal/index";

type Call = Invocation<ValuesOf<typeof feedOptions>>;

const SETTINGS = ["match", "values", "keep", "maxSize"] as const;

const PROBLEMS: Readonly<Record<Exclude<FeedCondition, "current">, string>> = {
  behind: "is behind. Has every shard a leader? See: basalt status",
  overflowing: "drops changes, because too many wait. Has every shard a leader? See: basalt status",
  blocked: "cannot write its stream, because a client has replaced that key. Delete the key.",
  unknown: "may be behind, because a shard has not answered, or this is a standby. See: basalt status",
};

export const FEED = subcommand({
  description: `A feed makes every change of some Redis keys an entry of the stream basalt:feed:NAME. Any Redis client can consume that with
XREADGROUP, and go on where it has stopped.`,
  epilogue: epilogueOf(
    "clusterSecret",
    ", or if a listed feed is not current, or has had a gap in the last ten minutes",
  ),
  options: feedOptions,
  switches: JSON_SWITCH,
  actions: {
    "create NAME": {
      meaning: "report all changes of the keys of --match from now on",
      run(call, name) {
        const { match, values = 0, keep = 0, maxSize = 0 } = call.options;
        if (match === undefined) throw call.misuse("it needs --match, such as --match 'user:*'");
        return withCluster(call, async (cluster) => {
          await cluster.askLeader("createFeed", {
            name,
            match,
            valueBytes: values,
            keepMs: keep * 1000,
            maxBytes: maxSize,
          });
          const stream = `basalt:feed:${name}`;
          cluster.show({ name, stream }, `Changes of ${match} now become entries of the stream ${stream}.\n`);
        });
      },
    },
    list: {
      meaning: "show the feeds, and how far they are behind",
      run: (call) =>
        withoutSettings(call, async (cluster) => {
          const { feeds } = await cluster.ask("listFeeds", {});
          const problems = feeds.flatMap(problemsOf);
          cluster.show({ feeds }, listText(feeds) + problems.join(""));
          return problems.length === 0;
        }),
    },
    "delete NAME": {
      meaning: "delete a feed and its stream",
      run: (call, name) =>
        withoutSettings(call, async (cluster) => {
          await cluster.askLeader("deleteFeed", { name });
          cluster.show({ name }, `The feed ${name} and its stream are deleted.\n`);
        }),
    },
  },
});

function withoutSettings(call: Call, use: (cluster: ClusterClient) => Promise<Outcome>): Promise<Outcome> {
  const given = SETTINGS.find((key) => call.options[key] !== undefined);
  if (given !== undefined) throw call.misuse(`it does not take --${optionName(given)}`);
  return withCluster(call, use);
}

function listText(feeds: readonly FeedReport[]): string {
  if (feeds.length === 0)
    return "There is no feed. To create one, run: basalt feed create NAME --match GLOB\n";
  return tableText(
    ["name", "match", "values", "keep", "size", "entries", "gaps", "lag", "state"],
    feeds.map((feed) => [
      feed.name,
      feed.match,
      feed.valueBytes === 0 ? "no" : size(feed.valueBytes),
      duration(feed.keepMs / 1000),
      `${size(feed.bytes)} of ${size(feed.maxBytes)}`,
      count(feed.entries),
      feed.gaps,
      `${count(feed.lagMs)} ms`,
      feed.state,
    ]),
  );
}

function problemsOf(feed: FeedReport): string[] {
  const { name, state, lastGapMs } = feed;
  const problems = state === "current" ? [] : [PROBLEMS[state]];
  if (hasRecentGap(feed, Date.now()))
    problems.push(`had a gap at ${timeText(lastGapMs)}. Its consumers must read the keys again.`);
  return problems.map((problem) => `The feed ${name} ${problem}\n`);
}
