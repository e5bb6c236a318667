import { OWNERSHIP_ROW, decodeOwnership, encodeOwnership } from "../../../../src/database/kv/index";
import { KeySet } from "../../../../src/database/routing/index";
import { CopiedRecords } from "../../../../src/database/transactions/index";
import { MetaField, metaKey } from "../../../../src/storage/engine/index";
import type { Writes } from "../../../../src/server/standby/unfinished-work";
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

describe("work that a step has cut", () => {
  afterEach(() => jest.restoreAllMocks());

  function twoGroups() {
    const rows = new Map<string, string>();
    const get = (group: number, key: string) => rows.get(group + key) ?? null;
    const work = new UnfinishedWork({
      get,
      scan: () => ({ keys: [], values: [], done: true }),
    } as unknown as Storage);
    work.follow([1, 2]);
    const apply = (writes: Writes): void => {
      for (const [group, all] of writes) {
        const session = {
          put: (key: string, value: string) => rows.set(group + key, value),
          delete: (key: string) => rows.delete(group + key),
        };
        for (const write of all) write(session as never);
      }
    };
    return { rows, get, work, apply };
  }

  test.each([
    ["released", 7, 10],
    ["released", 6, 0],
    ["sending", 7, 0],
  ] as const)(
    "if the source has %s the keys of move %i, the target of move 7 shows %i slots until a promotion",
    (phase, lastMove, slots) => {
      const { rows, get, work, apply } = twoGroups();
      const [none, move] = [
        { owned: KeySet.EMPTY, garbage: KeySet.EMPTY },
        { keys: KeySet.ofSlots(0, 10), attempt: 1 },
      ];
      rows.set(
        1 + OWNERSHIP_ROW,
        encodeOwnership({ ...none, lastMove, move: { ...move, phase, target: 2, targetKeys: KeySet.EMPTY } }),
      );
      rows.set(
        2 + OWNERSHIP_ROW,
        encodeOwnership({ ...none, lastMove: 7, move: { ...move, phase: "receiving", chunks: 1 } }),
      );
      const before = new Map(rows);
      apply(work.ofTransactionsAndMoves());
      expect(decodeOwnership(get(2, OWNERSHIP_ROW))!.owned.slotCount).toBe(slots);
      apply(work.undoneForRecovery());
      expect(rows).toEqual(before);
    },
  );

  test.each([null, "earlier"])(
    "a swap of databases is shown once, and a promotion brings back the row %p",
    (row) => {
      const { rows, get, work, apply } = twoGroups();
      const key = metaKey(MetaField.databases);
      if (row !== null) rows.set(2 + key, row);
      const before = new Map(rows);
      const write = jest.fn(() => void rows.set(2 + key, "swapped"));
      const happened = [{ group: 2, name: "swap", changesDatabases: true, write }];
      jest.spyOn(CopiedRecords.prototype, "unended").mockReturnValue({ happened, open: [] });
      apply(work.ofTransactionsAndMoves());
      // The group is forgotten, as after a restart.
      work.follow([1]);
      work.follow([1, 2]);
      apply(work.ofTransactionsAndMoves());
      expect([get(2, key), write.mock.calls.length]).toEqual(["swapped", 1]);
      apply(work.undoneForRecovery());
      expect(rows).toEqual(before);
    },
  );

  test("the earliest open transaction bounds the time, and one without a time does not", () => {
    const open = [{ ms: 9, counter: 0 }, undefined, { ms: 5, counter: 1 }];
    jest.spyOn(CopiedRecords.prototype, "unended").mockReturnValue({ happened: [], open });
    expect(twoGroups().work.firstOpenMs).toBe(5);
  });
});
