import { UnfinishedWork } from "../../../../src/server/standby/unfinished-work";
import { headRow, pieceKey } from "../../../../src/database/kv/rounds/round-rows";
import type { Storage } from "../../../../src/storage/engine/index";

test("a round over a hundred groups costs a few reads for each, not for each pair", () => {
  const groups = Array.from({ length: 100 }, (_, at) => at + 1);
  const leaderEpoch = { term: 1, sinceMs: 1 };
  const partners = groups.map((group) => ({ group, leaderEpoch, sequence: 7 }));
  const [key, value] = headRow(leaderEpoch, { sequence: 7, operationCount: 0, pieces: 1, partners, groups });
  const get = jest.fn((_group: number, wanted: string) => (wanted === key ? value : ""));
  const scan = (_group: number, { lower }: { lower: string }) =>
    key.startsWith(lower) ? { keys: [key], values: [value] } : { keys: [], values: [], done: true };
  const work = new UnfinishedWork({ get, scan } as unknown as Storage);
  work.follow(groups);
  work.ofRounds();
  expect(get.mock.calls.filter(([, wanted]) => wanted === pieceKey(0))).toHaveLength(100);
  expect(get.mock.calls.length).toBeLessThanOrEqual(300);
});
