import { GroupReads } from "../../../../../src/protocols/redis/keyspace/group-reads";
import type {
  GroupReadsOptions,
  ReadingClient,
} from "../../../../../src/protocols/redis/keyspace/group-reads";
import { NO_CLIENT, SinglePlacement, StandbyState } from "../../../../../src/database/kv/index";
import { pointsHere } from "../../../../../src/protocols/redis/keyspace/read-points";
import { ViewService } from "../../../../../src/protocols/redis/keyspace/view-service";
import { VIEW_EXPIRY_MS } from "../../../../../src/protocols/redis/keyspace/view-messages";
import { KvNode } from "../../../database/kv/kv-node";

test.each([
  [2000, true],
  [60_000, false],
])("a read of a slot whose cutover takes %i ms succeeds: %s", (cutoverMs, succeeds) => {
  let nowMs = 0;
  const options = { clock: { monotonicMs: () => nowMs }, placement: { siteOf: () => ({ group: 1 }) } };
  const reads = new GroupReads(options as unknown as GroupReadsOptions);
  const group = { owned: { hasSlot: () => nowMs >= cutoverMs }, reader: { view: { release() {} } } };
  Object.assign(reads["pins"], {
    *pin() {
      yield "pause";
      return [group];
    },
  });
  const steps = reads.run({} as ReadingClient, function* () {}, [7]);
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) nowMs += 50;
  expect(step.value).toBe(succeeds);
});

test("views that a standby's step has overtaken are released, and pinned again", () => {
  const [standby, released] = [new StandbyState(), [] as number[]];
  const options = { clock: { monotonicMs: () => 0 }, placement: { standby, siteOf: () => ({ group: 1 }) } };
  const reads = new GroupReads(options as unknown as GroupReadsOptions);
  let pins = 0;
  Object.assign(reads["pins"], {
    *pin() {
      const number = ++pins;
      yield "pause";
      if (number === 1) standby.overtakeReaders();
      return [{ owned: { hasSlot: () => true }, reader: { view: { release: () => released.push(number) } } }];
    },
  });
  expect([...reads.run({} as ReadingClient, function* () {}, [7])]).toEqual(["pause", "pause"]);
  expect(released).toEqual([1, 2]);
});

const siteOn = ({ evaluator }: KvNode) => ({ group: 1, leader: 1, term: 1, evaluator });

test("a leader that is deposed before it has logged the time gives no read point", () => {
  const [node, done] = [new KvNode(), jest.fn()];
  pointsHere(NO_CLIENT, [siteOn(node)], "locked", done);
  expect(done).not.toHaveBeenCalled();
  node.evaluator.leadership.following();
  node.endTurn();
  expect(done.mock.calls).toEqual([[[]]]);
});

test("a view for another node is refused if its entry is not applied in time", () => {
  const [node, done] = [new KvNode(), jest.fn()];
  const service = new ViewService(new SinglePlacement(siteOn(node)), node.scheduler);
  service.serve({ head: { kind: "open", view: 1, group: 1, time: "locked" }, strings: [] }, done, {
    node: 2,
    process: 1,
    connection: 0,
  });
  node.endTurn();
  node.commitAll();
  node.endTurn();
  expect(done).not.toHaveBeenCalled();
  node.scheduler.pass(VIEW_EXPIRY_MS);
  node.settle();
  expect([done.mock.calls, node.storage.statistics()["pinnedSnapshots"]]).toEqual([
    [[{ head: null, strings: [] }]],
    0,
  ]);
});
