// A node with a wrong clock leads after all if its group finds no other leader.
import { Candidacy } from "../../../../../src/raft/host/leadership/candidacy";

const ELECTION_TICKS = 10;

function candidacyOf(node: object, isOff: () => boolean, isSlow: boolean): Candidacy {
  const surroundings = {
    timing: { electionTicks: ELECTION_TICKS },
    time: { isKnown: true },
    clock: { monotonicMs: () => 0 },
    clocks: { isOff },
    slowDisks: { isSlow: () => isSlow, shouldNotLead: () => isSlow, electionStretch: 1 },
  };
  return new Candidacy(surroundings as never, node as never, { configuration: {} } as never, undefined);
}

/** Its clock is at the limit: the verdict changes with each measurement. Returns the first election timeout in which it may lead anyway. */
function lastResortIn(
  timeouts: number,
  whileFit: (candidacy: Candidacy, node: { isLeader: boolean }) => void,
) {
  let isOff = true;
  const node = { id: 1, isLeader: false, allowCampaigns: () => undefined };
  const candidacy = candidacyOf(node, () => isOff, false);
  for (let timeout = 1; timeout <= timeouts; timeout++) {
    isOff = timeout % 4 !== 0;
    if (!isOff) whileFit(candidacy, node);
    for (let tick = 0; tick < ELECTION_TICKS; tick++) candidacy.tick(false);
    node.isLeader = false;
    if (candidacy.isLastResort) return timeout;
  }
  return undefined;
}

test("moments in which it seems fit, and leads without serving, do not restart its wait", () => {
  expect(lastResortIn(40, (_, node) => Object.assign(node, { isLeader: true }))).toBeLessThan(10);
});

/** It leads and serves for some ticks. */
const serving = (ticks: number) => (candidacy: Candidacy, node: { isLeader: boolean }) => {
  node.isLeader = true;
  for (let tick = 0; tick < ticks; tick++) candidacy.tick(true);
};

test("nor do a few ticks of service", () => {
  expect(lastResortIn(40, serving(3))).toBeLessThan(10);
});

test("a longer service does", () => {
  expect(lastResortIn(40, serving(2 * ELECTION_TICKS))).toBeUndefined();
});

test("a leader rests only when its service has ended the wait", () => {
  const mayRest = (ticks: number) => {
    const verdicts: boolean[] = [];
    lastResortIn(4, (candidacy, node) => {
      serving(ticks)(candidacy, node);
      verdicts.push(candidacy.letsLeaderRest);
    });
    return verdicts;
  };
  expect([mayRest(3), mayRest(2 * ELECTION_TICKS)]).toEqual([[false], [true]]);
});

test("another leader restarts the wait, too", () => {
  expect(lastResortIn(40, (candidacy) => candidacy.heardLeader())).toBeUndefined();
});

// It may serve, and still lack the reads that its clients and a lagging follower need. A node with a wrong clock would do better.
test("a node with a slow disk that has had its turn waits longer than at first", () => {
  const node = { id: 1, isLeader: false, allowCampaigns: () => undefined };
  const candidacy = candidacyOf(node, () => false, true);
  const turn = (): number => {
    let waited = 0;
    for (; !candidacy.isLastResort; waited++) candidacy.tick(false);
    node.isLeader = true;
    while (candidacy.isLastResort) candidacy.tick(true);
    node.isLeader = false;
    return waited;
  };
  const [first, second] = [turn(), turn()];
  expect(second - first).toBeGreaterThan(2 * ELECTION_TICKS);
});
