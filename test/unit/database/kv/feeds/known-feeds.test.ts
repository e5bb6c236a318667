// The list of feeds that a coordinator takes from its node's copy of group 1.
import { KnownFeeds } from "../../../../../src/database/facade/known-feeds";
import { FeedList } from "../../../../../src/database/kv/index";

const definition = {
  id: "feed-id1",
  restores: 0,
  name: "f",
  match: "*",
  valueBytes: 0,
  keepMs: 1,
  maxBytes: 1,
};

test("a follower reads the list after new entries, but not from a storage that may have failed", () => {
  const evaluator = { leads: false, group: 1, appliedIndex: 1 };
  const get = jest.fn(() => new FeedList("version1", [definition]).encode());
  const database = { isStopped: false };
  const scope = { evaluator, storage: { get } } as unknown as ConstructorParameters<typeof KnownFeeds>[0];
  const known = new KnownFeeds(scope, database);
  expect(known.list.definitions).toEqual([definition]);
  database.isStopped = true;
  evaluator.appliedIndex++;
  expect(known.list.definitions).toEqual([definition]);
  expect(get).toHaveBeenCalledTimes(1);
});
