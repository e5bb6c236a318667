// The coordinator of a transaction, with groups that answer as a test says.
import { notReady } from "../../../../src/database/kv/index";
import type { NotReady } from "../../../../src/database/kv/index";
import type { TransactionEnd, TransactionOutcome } from "../../../../src/database/transactions/index";
import { decodeEffects } from "../../../../src/database/transactions/effects";
import { elementPrefix } from "../../../../src/storage/engine/index";
import { ReadSet } from "../../../../src/database/transactions/coordinator/read-set";
import { A, B, CLOCK, Groups, STEP_MS, commandOf, set, setBoth, stored } from "./scripted-groups";

test("a transaction reads its keys, prepares all groups, and tells them of the commit", () => {
  const groups = new Groups();
  groups.run(setBoth);
  expect(groups.ended).toBe("committed");
  expect(groups.requests.map(({ group, request }) => `${request.kind} ${group}`)).toEqual([
    "read 1",
    "read 2",
    "prepare 1",
    "prepare 2",
    "commit 1",
    "commit 2",
  ]);
  const [one, two] = groups.of("prepare");
  expect(one).toMatchObject({ participants: [1, 2], hasRead: true, judgedMs: 5000 });
  expect(decodeEffects(one!.effects)).toHaveLength(1);
  // Versions are above the clocks of all groups, and this node's clock does not matter.
  expect(two!.clock.ms).toBe(5000);
});

describe("a transaction of very many keys leaves the node time for other work", () => {
  const keys = Array.from({ length: 20_000 }, (_, at) => `key${at}`);
  const setAll = commandOf(keys, (session) => {
    for (const key of keys) set(session, key, "1");
  });

  test("before it begins, reads and prepares", () => {
    const groups = new Groups();
    groups.coordinator.run(setAll, () => undefined);
    const kindsAfter = (ms: number): string[] => {
      groups.scheduler.pass(ms);
      return [...new Set(groups.requests.map(({ request }) => request.kind))];
    };
    const seen = Array.from({ length: 40 }, () => kindsAfter(1).join());
    expect([seen[15], seen[25], seen[39]]).toEqual(["", "read", "read,prepare,commit"]);
  });

  test.each([5, 15])("and asks no group if its client leaves after %i ms", (ms) => {
    const groups = new Groups();
    const ends: TransactionEnd[] = [];
    const transaction = groups.coordinator.run(setAll, (end) => ends.push(end));
    for (let passed = 0; passed < ms; passed++) groups.scheduler.pass(1);
    transaction.cancel();
    groups.scheduler.pass(STEP_MS);
    expect([ends, groups.requests]).toEqual([["leaderless"], []]);
  });
});

test("a group that was added later takes part in FLUSHALL", () => {
  const groups = new Groups();
  groups.sites.push({ group: 3, leader: 2, term: 1, evaluator: undefined });
  groups.run(commandOf([], (session) => void session.bulk.flushDatabases([0, 1])));
  expect(groups.ended).toBe("committed");
  expect(groups.of("prepare").map(({ group }) => group)).toEqual([1, 2, 3]);
  for (const { effects } of groups.of("prepare"))
    expect(decodeEffects(effects)).toEqual([{ kind: "flush", databases: [0, 1] }]);
});

describe("a group without slots may be removed during FLUSHALL, so only the home knows what its no means", () => {
  const flushAll = commandOf([], (session) => void session.bulk.flushDatabases([0]));
  const REFUSED: TransactionOutcome = { kind: "refused", floor: CLOCK };

  /** Group 3 has no slots. `refuser` answers its first prepare with `no`. */
  function run(refuser: number, no: TransactionOutcome, outcome: "committed" | "aborted"): Groups {
    const groups = new Groups();
    groups.sites.push({ group: 3, leader: 2, term: 1, evaluator: undefined });
    let refusals = 1;
    groups.answer = ({ kind }, group) => {
      if (kind === "outcome") return { kind, outcome };
      return kind === "prepare" && group === refuser && refusals-- > 0 ? no : undefined;
    };
    groups.run(flushAll);
    expect(groups.ended).toBe("committed");
    return groups;
  }

  test.each<TransactionOutcome>([REFUSED, { kind: "notLeader" }, { kind: "notSent" }])(
    "after $kind, nothing is aborted or repeated if the home commits",
    (no) => {
      const groups = run(3, no, "committed");
      expect(groups.of("outcome").map(({ group }) => group)).toEqual([1]);
      expect(groups.of("abort")).toEqual([]);
      expect(groups.of("prepare")).toHaveLength(3);
    },
  );

  test("there is another attempt if the home aborts", () => {
    expect(run(3, REFUSED, "aborted").of("prepare")).toHaveLength(6);
  });

  test("the no of a group with slots needs no question", () => {
    const groups = run(2, REFUSED, "committed");
    expect(groups.of("outcome")).toEqual([]);
    expect(groups.of("abort").map(({ group }) => group)).toEqual([1, 3]);
  });
});

test("after a refusal, the others are told, and the next attempt starts above the floor", () => {
  const groups = new Groups();
  const floor = { ms: groups.clock.wall + 1e6, counter: 3 };
  let refusals = 3;
  groups.answer = ({ kind }, group) =>
    kind === "prepare" && group === 2 && refusals-- > 0 ? { kind: "refused", floor } : undefined;
  groups.run(setBoth);
  expect(groups.ended).toBe("committed");
  expect(groups.of("abort").map(({ group }) => group)).toEqual([1, 1, 1]);
  const prepares = groups.of("prepare").filter(({ group }) => group === 1);
  const starts = prepares.map(({ attempt }) => attempt.started);
  expect(starts[0]!.ms).toBeLessThan(floor.ms);
  expect(starts.slice(1)).toEqual([4, 5, 6].map((counter) => ({ ms: floor.ms, counter })));
  expect(new Set(prepares.map(({ attempt }) => attempt.age))).toEqual(new Set([starts[0]]));
  // A command that was refused twice locks its keys first.
  expect(groups.of("read").map(({ locks }) => locks)).toEqual([
    false,
    false,
    false,
    false,
    true,
    true,
    true,
    true,
  ]);
});

describe("when the answer to a prepare is lost, only the home knows the outcome", () => {
  const run = (...outcomes: readonly ("committed" | "aborted" | "undecided" | "unknown")[]): Groups => {
    const groups = new Groups();
    const left = [...outcomes];
    let isLost = false;
    groups.answer = ({ kind }, group) => {
      if (kind === "outcome") return { kind, outcome: left.shift() ?? "unknown" };
      if (kind !== "prepare" || group !== 2 || isLost) return undefined;
      isLost = true;
      return { kind: "unanswered" };
    };
    groups.run(setBoth);
    expect(groups.of("outcome").map(({ group }) => group)).toEqual(outcomes.map(() => 1));
    return groups;
  };

  test("it was committed", () => {
    const groups = run("undecided", "undecided", "committed");
    expect(groups.ended).toBe("committed");
    expect(groups.of("prepare")).toHaveLength(2);
  });

  test("it was aborted, so there is another attempt", () => {
    const groups = run("aborted");
    expect(groups.ended).toBe("committed");
    expect(groups.of("prepare")).toHaveLength(4);
  });

  test("the home has forgotten it, so nobody can tell", () => {
    const groups = run("unknown");
    expect(groups.ended).toBe("unknown");
    // An abort could undo a part of a committed transaction.
    expect(groups.of("abort")).toEqual([]);
  });
});

describe("the home remembers the outcome", () => {
  /** The answer of group 2 to its prepare is lost. The home cannot decide for `undecidedMs`. */
  function run(undecidedMs: number, leader: number): Groups {
    const groups = new Groups();
    groups.sites[1] = { ...groups.sites[1]!, leader };
    groups.answer = ({ kind }, group) => {
      if (kind === "outcome")
        return { kind, outcome: groups.clock.monotonic < undecidedMs ? "undecided" : "committed" };
      return kind === "prepare" && group === 2 ? { kind: "unanswered" } : undefined;
    };
    groups.run(setBoth);
    return groups;
  }

  test("the coordinator waits for the decision as long as all groups have leaders, and confirms it", () => {
    const groups = run(20_000, 1);
    expect(groups.ended).toBe("committed");
    expect(
      [...groups.of("prepare"), ...groups.of("outcome")].every(({ isRemembered }) => isRemembered === true),
    ).toBe(true);
    expect(groups.of("commit").map(({ group }) => group)).toEqual([1, 2]);
  });

  test("the outcome is unknown after ten seconds without a leader", () => {
    expect([run(9000, 0).ended, run(11_000, 0).ended]).toEqual(["committed", "unknown"]);
  });

  test("a commit that fails is sent again, but only to the home", () => {
    const groups = new Groups();
    groups.answer = ({ kind }) =>
      kind === "commit" && groups.of("commit").length < 4 ? { kind: "notLeader" } : undefined;
    groups.run(setBoth);
    for (let turns = 0; turns < 20; turns++) groups.scheduler.pass(STEP_MS);
    expect(groups.of("commit").map(({ group }) => group)).toEqual([1, 2, 1, 1]);
  });
});

test("a transaction without effects asks all groups whether its keys are untouched", () => {
  const groups = new Groups();
  groups.values.set(B, stored("x"));
  const found: unknown[] = [];
  const command = commandOf([A, B], (session) => {
    const headers = [A, B].map((key) => session.header(0, key));
    if (headers.includes(notReady)) return notReady;
    found.push(headers.map((header) => (header === null || header === notReady ? null : header.rest)));
    return undefined;
  });
  groups.run(command);
  expect(groups.ended).toBe("committed");
  expect(found).toEqual([[null, "x"]]);
  expect(groups.of("confirm").map(({ group }) => group)).toEqual([1, 2]);
  expect(groups.of("prepare")).toEqual([]);
});

test("a key that has expired by the clock of another group is gone, and all groups log that time", () => {
  const groups = new Groups();
  groups.values.set(A, stored("x", 4000));
  let found: unknown;
  groups.run(
    commandOf([A, B], (session) => {
      found = session.header(0, A);
    }),
  );
  expect(found).toBeNull();
  expect(groups.ended).toBe("committed");
  expect(groups.of("confirm")).toEqual([]);
  expect(groups.of("prepare").map(({ clock, effects }) => [clock.ms, effects.length])).toEqual([
    [5000, 0],
    [5000, 0],
  ]);
});

test("a key that the command has not named is read before it gets a version", () => {
  const groups = new Groups();
  groups.run(commandOf([A], (session) => set(session, B, "1")));
  expect(groups.ended).toBe("committed");
  expect(groups.of("read").map(({ group }) => group)).toEqual([1, 2]);
  expect(groups.of("prepare")[1]!.clock.ms).toBe(5000);
});

test("a command that reads too much is refused, and its memory is free again", () => {
  const groups = new Groups();
  const large = stored("x".repeat(40 * 1024 * 1024));
  for (const key of [A, B]) groups.values.set(key, large);
  groups.run(setBoth);
  expect(groups.ended).toBe("tooLarge");
  expect(groups.of("prepare")).toEqual([]);
  expect(groups.coordinator["attemptScope"].memory.readBytes).toBe(0);
});

test("while a group has no leader, a command waits, but not for ever", () => {
  const groups = new Groups();
  let hasLeader = false;
  groups.answer = (_request, group) => (group === 2 && !hasLeader ? { kind: "notSent" } : undefined);
  groups.run(setBoth);
  expect(groups.ended).toBe("leaderless");
  expect(groups.of("prepare")).toEqual([]);
  // Commands that follow immediately are refused at once.
  groups.clock.monotonic += 200;
  groups.scheduler.after(1000, () => {
    hasLeader = true;
  });
  groups.run(setBoth);
  expect(groups.ended).toBe("committed");
});

test("a command gives up although each of its attempts takes long to miss the leader", () => {
  const groups = new Groups();
  let attempts = 0;
  groups.answer = (request, group) => {
    if (group !== 2 || request.kind !== "read" || ++attempts > 500) return undefined;
    groups.clock.monotonic += 200;
    return { kind: "notLeader" };
  };
  groups.run(setBoth);
  expect(groups.ended).toBe("leaderless");
});

test("a command judges expiry at one time, also if later answers bring a later clock", () => {
  const groups = new Groups();
  groups.values.set(A, stored("alive", 6000));
  groups.answer = (request) =>
    request.kind === "read" && request.rows.length > 0
      ? { kind: "rows", clock: { ms: 7000, counter: 0 }, headers: [], rows: [null], ranges: [] }
      : undefined;
  const seen: unknown[] = [];
  groups.run(
    commandOf([A, B], (session): NotReady | void => {
      if (session.get(elementPrefix(0, B, "12345678")) === notReady) return notReady;
      seen.push(session.nowMs, session.header(0, A) !== null);
      set(session, B, "1");
    }),
  );
  expect(seen).toEqual([5000, true]);
  expect(groups.of("prepare").map(({ judgedMs }) => judgedMs)).toEqual([5000, 5000]);
});

test("a command whose client leaves between two attempts does not run any more", () => {
  const groups = new Groups();
  groups.answer = () => ({ kind: "notSent" });
  const transaction = groups.coordinator.run(setBoth, (end) => {
    groups.ended = end;
  });
  groups.scheduler.pass(1);
  transaction.cancel();
  groups.answer = () => undefined;
  groups.scheduler.pass(STEP_MS);
  expect([groups.ended, groups.of("prepare")]).toEqual(["leaderless", []]);
});

test("a command outlasts two short changes of leaders, however long it waits for other things between them", () => {
  const groups = new Groups();
  let changes = 2;
  groups.answer = (_request, group) => {
    if (group !== 2 || changes === 0) return undefined;
    changes--;
    groups.clock.monotonic += 5000;
    return { kind: "notLeader" };
  };
  groups.run(setBoth);
  expect(groups.ended).toBe("committed");
});

describe("keys that a command has not named", () => {
  const far = Array.from({ length: 20 }, (_, at) => `far${at}`);

  test("are read together, although each leads to the next", () => {
    const groups = new Groups();
    groups.values.set(far[7]!, stored("x"));
    const found: string[] = [];
    const command = commandOf([A], (session) => {
      found.length = 0;
      for (const key of far) {
        const header = session.header(0, key);
        if (header === notReady) return notReady;
        if (header !== null) found.push(key);
      }
      set(session, A, "1");
      return undefined;
    });
    groups.run(command);
    expect(groups.ended).toBe("committed");
    expect(found).toEqual([far[7]]);
    expect(groups.of("read").map(({ group }) => group)).toEqual([1, 1, 2]);
  });

  test("are read even if the command waits for ever because it has taken them for absent", () => {
    const groups = new Groups();
    groups.values.set(B, stored("x"));
    const usual = commandOf([A], (session) => set(session, A, "1"));
    groups.run({
      ...usual,
      run(evaluator, replied) {
        const header = evaluator.beginLatest().header(0, B);
        evaluator.abandon();
        if (header !== null) usual.run(evaluator, replied);
      },
    });
    expect(groups.ended).toBe("committed");
  });
});

test("an attempt whose rows are outdated after every run is given up, and only the last run takes effect", () => {
  const groups = new Groups();
  jest.spyOn(ReadSet.prototype, "isOutdated", "get").mockImplementation(() => runs <= 30);
  let runs = 0;
  groups.run(
    commandOf([A, B], (session) => {
      runs++;
      for (const key of [A, B]) set(session, key, `run ${runs}`);
    }),
  );
  jest.restoreAllMocks();
  const attempts = new Set(groups.of("read").map(({ attempt }) => attempt.number));
  expect(attempts.size).toBeGreaterThan(3);
  expect([groups.ended, groups.of("prepare").map(({ effects }) => effects.includes("run 31"))]).toEqual([
    "committed",
    [true, true],
  ]);
});
