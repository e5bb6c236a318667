// Digests of replicas in a real Raft group over in-memory storage.
import { ReplicaDigests } from "../../../../../src/cluster/control/administration/replica-digests";
import type { ReplicaDigest } from "../../../../../src/cluster/control/administration/replica-digests";
import type { Answer } from "../../../../../src/cluster/peers/index";
import type { Storage } from "../../../../../src/storage/engine/index";
import { HostCluster, TICK_MS } from "../../../raft/host/host-cluster";

const GROUP = 1;

/** Lets a storage forget the first row of each page. */
function damage(storage: Storage): void {
  const load = storage.loadScan.bind(storage);
  storage.loadScan = (group, request, done) =>
    load(group, request, (page) => {
      done({ ...page, keys: page.keys.slice(1), values: page.values.slice(1) });
    });
}

class ComparedCluster extends HostCluster {
  readonly digests: readonly ReplicaDigests[];

  /** The node `damaged` has lost a row. */
  constructor(damaged = 0) {
    super();
    this.digests = this.voters.map((id) => {
      const { group, scheduler, storage } = this.node(id);
      if (id === damaged) damage(storage);
      return new ReplicaDigests({
        group: (of) => (of === GROUP ? group : undefined),
        storage,
        scheduler,
      });
    });
  }

  write(value: string): void {
    const { group } = this.elect();
    const node = this.node(group.leader);
    group.propose(node.payload(group.status.term, value.length), group.status.term);
    this.settle();
  }

  mark(index: number): unknown[] {
    return this.digests.map((digests) => digests.mark(GROUP, index));
  }

  /** The digests of all nodes. `meanwhile` runs at every tick until they are there. */
  async compare(index: number, meanwhile = (): void => undefined): Promise<Answer<ReplicaDigest>[]> {
    let answers: Answer<ReplicaDigest>[] | undefined;
    void Promise.all(this.digests.map((digests) => digests.digest(GROUP, index))).then((all) => {
      answers = all;
    });
    for (let ticks = 0; answers === undefined && ticks < 2000; ticks++) {
      for (let promises = 0; promises < 20; promises++) await Promise.resolve();
      meanwhile();
      this.pass(TICK_MS);
    }
    return answers ?? [];
  }
}

function hexOf(answer: Answer<ReplicaDigest> | undefined): string {
  if (answer === undefined || !("value" in answer)) throw new Error(`no digest: ${JSON.stringify(answer)}`);
  return Buffer.from(answer.value.digest).toString("hex");
}

test("all members have the same digest at the same index, although writes go on", async () => {
  const cluster = new ComparedCluster();
  cluster.write("one");
  const index = cluster.elect().group.status.lastIndex + 3;
  cluster.mark(index);
  const answers = await cluster.compare(index, () => cluster.write("longer and longer"));
  expect(answers).toHaveLength(3);
  expect(new Set(answers.map(hexOf)).size).toBe(1);

  const later = cluster.elect().group.status.lastIndex + 3;
  cluster.mark(later);
  expect(hexOf((await cluster.compare(later))[0])).not.toBe(hexOf(answers[0]));
});

test("a replica that lacks a row has another digest", async () => {
  const cluster = new ComparedCluster(2);
  cluster.write("one");
  const index = cluster.elect().group.status.lastIndex + 3;
  cluster.mark(index);
  const [one, two, three] = (await cluster.compare(index)).map(hexOf);
  expect(three).toBe(one);
  expect(two).not.toBe(one);
});

test("an index that a node has passed is refused, and so is a digest without a mark", async () => {
  const cluster = new ComparedCluster();
  const { lastIndex } = cluster.elect().group.status;
  const refused = { refusal: expect.objectContaining({ status: "OUT_OF_RANGE" }) as unknown };
  expect(cluster.mark(lastIndex)).toEqual([refused, refused, refused]);
  expect(await cluster.compare(lastIndex)).toContainEqual({
    refusal: { status: "NOT_FOUND", reason: expect.stringContaining("Mark it first") as unknown },
  });
});

test("a mark that nobody uses does not pin old rows forever", () => {
  const cluster = new ComparedCluster();
  cluster.mark(cluster.elect().group.status.lastIndex + 1);
  cluster.write("one");
  // Followers learn from a heartbeat that the entry is committed.
  cluster.pass(4 * TICK_MS);
  const pinned = () =>
    [...cluster.nodes.values()].map(({ storage }) => storage.statistics()["pinnedSnapshots"]);
  expect(pinned()).toEqual([1, 1, 1]);
  cluster.pass(60_000);
  expect(pinned()).toEqual([0, 0, 0]);
});

test("a member that cannot reach the index says so, and the others answer", async () => {
  const cluster = new ComparedCluster();
  cluster.lead(1);
  const index = cluster.node(1).group.status.lastIndex + 3;
  cluster.mark(index);
  cluster.isolate(3);
  const answers = await cluster.compare(index);
  expect(hexOf(answers[0])).toBe(hexOf(answers[1]));
  expect(answers[2]).toEqual({
    refusal: { status: "ABORTED", reason: expect.stringContaining("lags too far") as unknown },
  });
});
