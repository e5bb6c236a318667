// Tests that hosts without ticks keep their leases, their promises and the time of a failover.
import { Polls, SeededRandom } from "../../../../src/base/primitives/index";
import { HostCluster } from "./host-cluster";
import type { HostNode } from "./host-node";

const STEP_MS = 5;
const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);

/** Node 1 leads. The wall clocks differ a little, so the nodes wake at different moments. */
class IdleCluster extends HostCluster {
  readonly all = [...this.nodes.values()];
  readonly leader = this.lead(1);
  readonly followers = this.all.slice(1);
  readonly random: SeededRandom;

  constructor(seed: number) {
    super();
    this.random = new SeededRandom(seed);
    for (const { clock, scheduler } of this.all) {
      clock.wall += this.random.below(200);
      const polls = new Polls(clock, (delayMs, run) => scheduler.after(delayMs, run), 1000);
      const poll = (): void => void polls.add(poll, 200, 200);
      scheduler.polls = polls;
      poll();
    }
    this.until(() => this.isIdle);
    this.run(500 + this.random.below(200));
  }

  get isIdle(): boolean {
    return this.all.every(({ scheduler }) => scheduler.polls!.isIdle);
  }

  run(ms: number, check?: () => void): void {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      for (const node of this.all) node.pass(STEP_MS);
      this.settle();
      check?.();
    }
  }

  /** Returns the time that it took. */
  until(isDone: () => boolean): number {
    let ms = 0;
    for (; !isDone(); ms += STEP_MS) {
      expect(ms).toBeLessThan(10_000);
      this.run(STEP_MS);
    }
    return ms;
  }
}

function hasPromised({ group }: HostNode): boolean {
  const { promise } = group["work"].candidacy;
  return promise.isHeld || promise["heartbeatTicks"] > 0;
}

test("an idle leader sends five pulses a second, and has its lease at every moment", () => {
  const cluster = new IdleCluster(1);
  cluster.sent = [];
  cluster.run(2000, () => expect(cluster.isIdle && cluster.leader.group.hasLease).toBe(true));
  expect(cluster.sent.filter(({ to }) => to === 2)).toHaveLength(10);
});

test.each(SEEDS)("a promise ends 450 to 500 ms after the last pulse, as with ticks (seed %i)", (seed) => {
  const cluster = new IdleCluster(seed);
  const follower = cluster.node(2);
  cluster.isolate(1);
  cluster.isolate(3);
  const ageMs = follower.group.report().lastContactMs!;
  const stirMs = follower.clock.monotonic + cluster.random.below(600);
  const endMs =
    ageMs +
    cluster.until(() => {
      if (follower.clock.monotonic >= stirMs) follower.scheduler.polls!.stir();
      return !hasPromised(follower);
    });
  expect(endMs).toBeGreaterThanOrEqual(450);
  expect(endMs).toBeLessThanOrEqual(500 + STEP_MS);
  expect(cluster.leader.group.hasLease).toBe(false);
});

test("an idle leader that is cut off is replaced, and steps down", () => {
  const cluster = new IdleCluster(1);
  cluster.isolate(1);
  expect(cluster.until(() => cluster.followers.some(({ group }) => group.status.leading))).toBeLessThan(1000);
  expect(cluster.until(() => !cluster.leader.group.status.leading)).toBeLessThan(1000);
});

test.each(SEEDS)("a pause of all nodes ends the lease, but causes no election (seed %i)", (seed) => {
  const cluster = new IdleCluster(seed);
  for (const node of cluster.all) node.pass(3000);
  expect(cluster.leader.group.hasLease).toBe(false);
  cluster.run(1000, () => expect(cluster.followers.every(hasPromised)).toBe(true));
  expect(cluster.leader.group.hasLease).toBe(true);
});

test("a write commits at once, and the lease lasts while the ticks begin and end", () => {
  const cluster = new IdleCluster(1);
  const index = cluster.leader.propose();
  cluster.settle();
  expect([cluster.leader.group.status.commitIndex, cluster.isIdle]).toEqual([index, false]);
  cluster.run(3000, () => expect(cluster.leader.group.hasLease).toBe(true));
  expect(cluster.isIdle).toBe(true);
});

test("idle followers wait for a busy leader", () => {
  const cluster = new IdleCluster(1);
  cluster.isolate(1);
  for (let signs = 0; signs < 20; signs++) {
    cluster.run(100, () => expect(cluster.followers.every(hasPromised)).toBe(true));
    for (const { host } of cluster.followers) host.reportBusy(1);
  }
});

test("an idle leader whose wall clock jumps keeps its time, and hands over", () => {
  const cluster = new IdleCluster(1);
  const { clock, host, group } = cluster.leader;
  clock.wall += 3_600_000;
  expect(cluster.until(() => !group.status.leading)).toBeLessThan(500);
  expect(Math.abs(host.time.wallMs() - cluster.node(2).clock.wall)).toBeLessThan(500);
});
