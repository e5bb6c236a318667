// The administration of feeds. It sends the Redis commands that do the work, with all rights.
import type { FeedFailure, FeedReport, Feeds } from "../../database/index";
import type { Answer } from "../../peers/index";
import { refused } from "./refusals";

/** feeds.proto explains the fields. */
export interface CreateFeedRequest {
  readonly name: string;
  readonly match: string;
  readonly valueBytes: number;
  readonly keepMs: number;
  readonly maxBytes: number;
}

const NO_FEEDS = refused("FAILED_PRECONDITION", "This node has no Redis keys.");

export function createFeed(feeds: Feeds | undefined, request: CreateFeedRequest): Promise<Answer<undefined>> {
  const { name, match, valueBytes, keepMs, maxBytes } = request;
  const options = Object.entries({ VALUES: valueBytes, KEEP: keepMs, MAXSIZE: maxBytes });
  const given = options.flatMap(([word, value]) => (value === 0 ? [] : [word, String(value)]));
  return change(feeds, ["CREATE", name, "MATCH", match, ...given]);
}

export function deleteFeed(feeds: Feeds | undefined, name: string): Promise<Answer<undefined>> {
  return change(feeds, ["DELETE", name]);
}

export async function listFeeds(feeds: Feeds | undefined): Promise<Answer<{ feeds: readonly FeedReport[] }>> {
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
