// Reads over several groups in one round. Key "a" is in group 1, key "b" in group 2.
import { OptimisticReads } from "../../../../src/database/transactions/coordinator/optimistic-reads";
import { Groups, attemptOf, keysOf, preparing, putting } from "./groups";

class Reading extends Groups {
  requests = 0;
  /** The result of the last read. */
  values: (string | null)[] | "needs a transaction" | undefined;
  private readonly optimisticReads = new OptimisticReads({
    send: (group, request, done) => {
      this.requests++;
      this.messages.push({ group, request, done });
    },
  });

  /** Both keys are 0, and the coordinator has marks. */
  constructor() {
    super(2);
    this.set(1, "a", "0");
    this.set(2, "b", "0");
    this.begin();
    this.deliver();
    this.requests = 0;
  }

  begin(): void {
    this.values = undefined;
    const parts = new Map([
      [1, Buffer.from("get a")],
      [2, Buffer.from("get b")],
    ]);
    const replies = new Map<number, Buffer>();
    this.optimisticReads.read({ needsOneTime: true, parts, replies }, (end) => {
      this.values =
        end === "read" ? [1, 2].map((group) => String(replies.get(group))) : "needs a transaction";
    });
  }

  deliverFirst(): void {
    const { group, request, done } = this.messages.shift()!;
    done(this.answerTo(group, request));
  }
}

test("unchanged keys need one round, also while other keys change", () => {
  const groups = new Reading();
  groups.set(1, "other", "1");
  groups.begin();
  groups.deliver();
  expect(groups).toMatchObject({ values: ["0", "0"], requests: 2 });
});

test.each<[string, (groups: Groups) => void]>([
  ["nothing else happens", () => undefined],
  ["the leader changes", (groups) => groups.replaceLeader(2)],
  ["the leader forgets its recent changes", (groups) => [1, 2, 3].forEach(() => groups.pass(1000))],
])("a late request does not join an old value with a newer one, if %s", (_name, meanwhile) => {
  const groups = new Reading();
  groups.begin();
  groups.deliverFirst();
  groups.set(1, "a", "1");
  groups.settle();
  groups.set(2, "b", "1");
  groups.settle();
  meanwhile(groups);
  groups.deliver();
  expect(groups.values).toBe("needs a transaction");
});

test("a key that changed before the read costs a second round", () => {
  const groups = new Reading();
  groups.set(1, "a", "1");
  groups.begin();
  groups.deliver();
  expect(groups).toMatchObject({ values: ["1", "0"], requests: 4 });
});

test("an optimistic read waits for a prepared transaction, whose client may have its reply", () => {
  const groups = new Reading();
  groups.answerTo(1, preparing(attemptOf(1), [1], [putting("a", "1")]));
  groups.begin();
  groups.deliver();
  expect(groups.values).toBeUndefined();
  groups.answerTo(1, { kind: "commit", attempt: attemptOf(1) });
  groups.deliver();
  expect(groups.values).toEqual(["1", "0"]);
});

test.each([1, 2])("a key that has expired by the clock of group %i needs a transaction", (group) => {
  const groups = new Reading();
  groups.set(1, "a", "1", groups.node(1).clock.wall + 100);
  groups.settle();
  groups.node(group).clock.wall += 200;
  groups.begin();
  groups.deliver();
  expect(groups.values).toBe("needs a transaction");
});

test("a coordinator of level 9 names keys instead of commands, and gets their headers", () => {
  const groups = new Reading();
  const { leadershipTerm: term, releasedSequence: sequence } = groups.node(1).evaluator;
  const request = { kind: "optimisticRead", keys: keysOf("a", "none"), since: { term, sequence } } as const;
  expect(groups.answerTo(1, request)).toMatchObject({ headers: [expect.stringMatching(/0$/), null] });
});
