import { explore } from "../explore";
import { HANDOVER_RULES, handoverModel, withFailingCatalog } from "./handover";
import type { HandoverBounds, HandoverRules } from "./handover";

const oneMove: HandoverBounds = { moves: 1, attempts: 1, writes: 1, uncommitted: 1 };
const twoAttempts: HandoverBounds = { ...oneMove, attempts: 2, writes: 0 };
const twoMoves: HandoverBounds = { ...oneMove, moves: 2, writes: 0 };

test.each<HandoverBounds>([
  { moves: 1, attempts: 2, writes: 1, uncommitted: 2 },
  { moves: 2, attempts: 1, writes: 1, uncommitted: 2 },
  { moves: 3, attempts: 1, writes: 0, uncommitted: 1 },
])("one group at most serves the slot, it has every write, and all moves can end: %j", (bounds) => {
  const { failure, states } = explore(handoverModel(bounds, HANDOVER_RULES));
  expect(failure).toBeUndefined();
  expect(states).toBeGreaterThan(800);
});

test("a group can serve the slot again, whenever the catalog fails", () => {
  const model = handoverModel({ ...twoMoves, writes: 1 }, HANDOVER_RULES);
  expect(explore(withFailingCatalog(model)).failure).toBeUndefined();
});

const twoOwners = "two groups serve the slot";
const lost = "an acknowledged write is lost";
const stuck = "the work can never end";

const broken: Record<keyof HandoverRules, [string, HandoverBounds]> = {
  readsStopAtEvaluation: ["a read is stale", oneMove],
  beginAwaitsCommit: [lost, twoAttempts],
  ownAwaitsCommit: [twoOwners, oneMove],
  discardAwaitsCommit: [lost, oneMove],
  positionAwaitsCommit: [lost, oneMove],
  confirmationAwaitsCommit: [stuck, oneMove],
  sourceRemembersMove: [lost, oneMove],
  targetRemembersMove: [lost, oneMove],
  attemptsRise: [lost, oneMove],
  chunkNamesAttempt: [lost, oneMove],
  positionNamesAttempt: [lost, twoAttempts],
  ownNamesMove: [twoOwners, twoMoves],
  discardNamesMove: [lost, twoMoves],
  discardIsLogged: [stuck, oneMove],
  sourceDecidesCancel: [lost, oneMove],
  switchNamesMove: [stuck, twoMoves],
  endAwaitsTarget: [stuck, oneMove],
  catalogRemembersEnd: [stuck, twoMoves],
};

test.each(Object.entries(broken).map(([rule, [reason, bounds]]) => ({ rule, reason, bounds })))(
  "without the rule $rule, $reason",
  ({ rule, reason, bounds }) => {
    const { failure } = explore(handoverModel(bounds, { ...HANDOVER_RULES, [rule]: false }));
    expect(failure?.reason).toBe(reason);
  },
);

test("an unchecked chunk that arrives after Own overwrites a write of the new owner", () => {
  const model = handoverModel(oneMove, { ...HANDOVER_RULES, chunkNamesAttempt: false });
  const { failure } = explore({
    ...model,
    steps: (state) => model.steps(state).filter(({ name }) => name !== "group 0 writes"),
  });
  expect(failure?.reason).toBe(lost);
  expect(failure?.schedule.slice(-4)).toEqual([
    "group 1 writes",
    "group 1 commits",
    "group 1 stores a chunk with 0 writes",
    "group 1 commits",
  ]);
});
