// Canaries of feeds: bugs that are put into every process on purpose. Each breaks one rule of src/database/kv/feeds/README.md.
import type { GroupFeeds } from "../../../src/database/kv/feeds/group-feeds";
import { inProcess } from "../canary";
import type { ProcessCanary } from "../canary";
import { around } from "../hooks";

function inFeeds(name: string, sabotage: (feeds: GroupFeeds) => void): ProcessCanary {
  return inProcess(name, (process) => process.eachReplica(({ evaluator }) => sabotage(evaluator.feeds)));
}

export const FEED_CANARIES: readonly ProcessCanary[] = [
  inFeeds("a flush enters a feed without waiting for the other groups", (feeds) => {
    around(feeds, "post", (post, changes, transaction) => {
      const isFirst = feeds["scope"].group === 1;
      const own = changes.filter(({ kind }) => isFirst || kind !== "barrier");
      post(own, transaction && { ...transaction, groups: [1] });
    });
  }),
  inFeeds("a new leader forgets the changes that were not delivered", (feeds) => {
    around(feeds, "leading", (leading) => {
      leading();
      for (const outbox of feeds.outboxes) outbox.start = outbox.end;
    });
  }),
];
