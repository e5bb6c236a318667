// Names the things beside keys and indexes that the restored moment has. `--keys` brings none of them back, and no flush deletes them.
import type { ByteString } from "../../../base/primitives/index";
import { STREAM_PREFIX } from "../../../database/kv/index";
import type { Reply } from "../../../formats/resp/index";
import type { ProgressLine } from "../../terminal/index";
import { shownName } from "../../terminal/index";
import type { RedisAddress } from "../../key-transfer/index";
import { RedisConnection, fieldOf, isFeedOfExport } from "../../key-transfer/index";
import type { PastData } from "./past-data";

/** Undefined if the user may not ask. */
export async function liveFeedNames(live: RedisConnection): Promise<ByteString[] | undefined> {
  const feeds = await live.call("FEED", "LIST");
  return Array.isArray(feeds) ? feeds.map((feed) => fieldOf(feed, "name") as string) : undefined;
}

/** Feeds and libraries that the live cluster still has need no mention. */
export async function sayLeftOut(
  past: PastData,
  address: RedisAddress,
  progress: ProgressLine,
): Promise<void> {
  const say = (subject: string, advice: string): void => progress.say(`Left out: ${subject}. ${advice}`);
  const [libraries, orderedKeys] = await (
    await RedisConnection.open(past.address)
  ).use(async (old) => [await librariesOf(old), await old.demand("REPLCONF", "ordered-keys", 1)] as const);
  const [liveLibraries, feeds] = await (
    await RedisConnection.open(address)
  ).use(async (live) => [await librariesOf(live), await liveFeedNames(live)] as const);
  for (const [name, code] of libraries) {
    if (liveLibraries.get(name) !== code)
      say(
        `the library of functions ${shownName(name)}, which may differ or be missing`,
        "A restore with --dir has it.",
      );
  }
  for (const { name, match } of past.feeds) {
    if (feeds?.includes(name) !== true && !isFeedOfExport(name))
      say(
        `the feed ${name} of ${shownName(match)}`,
        `\`basalt feed create\` begins it anew, and --keys ${STREAM_PREFIX}${name} brings its old entries back.`,
      );
  }
  if (past.tables.length > 0)
    say(`the DynamoDB tables (${past.tables.join(", ")})`, "--table brings one back.");
  if (orderedKeys === 1) say("the ordered keys of the gRPC port", "A restore with --dir has them.");
}

/** The code of each library, as far as the user may see it. */
async function librariesOf(connection: RedisConnection): Promise<Map<ByteString, Reply | undefined>> {
  const libraries = await connection.call("FUNCTION", "LIST", "WITHCODE");
  return new Map(
    (Array.isArray(libraries) ? libraries : []).map((library) => [
      fieldOf(library, "library_name") as string,
      fieldOf(library, "library_code"),
    ]),
  );
}
