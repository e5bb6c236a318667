// Proves that the property test can fail. Here the core is wrong on purpose: a candidate asks for votes before its
// candidacy is durable, as etcd does when storage is asynchronous. The test must then find a leader that lacks a
// committed entry.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { Cluster } from "./cluster/cluster";

const STEPS = 20_000;
/** Earlier seeds do not meet the bug. */
const FIRST_SEED = 350;
const SEEDS = 1000;

test("a candidate that asks for votes before its candidacy is durable violates Raft's properties", () => {
  let problem: unknown = null;
  let seed = FIRST_SEED;
  while (problem === null && seed++ < FIRST_SEED + SEEDS) {
    const cluster = new Cluster(new SeededRandom(seed), { voteRequestsBeforeSync: true });
    try {
      for (let step = 0; step < STEPS; step++) cluster.step();
    } catch (error) {
      problem = error;
    }
  }
  console.log(`seed ${seed}: ${String(problem)}`);
  expect(String(problem)).toMatch(/leads term \d+ without entry|both lead term|another state/);
});
