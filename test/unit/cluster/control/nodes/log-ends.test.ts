// Tests how the cluster remembers which entries its members have acknowledged.
import { LOG_ENDS, LogEnds } from "../../../../../src/cluster/control/nodes/log-ends";
import type { LogEnd } from "../../../../../src/cluster/control/nodes/log-ends";
import { GROUP, KvNode } from "../../../database/kv/kv-node";

const ENDS: readonly LogEnd[] = [
  { node: 1, incarnation: 10, index: 258 },
  { node: 2, incarnation: 20, index: 3 },
];

function endsOf(node: KvNode, present: () => readonly LogEnd[]): LogEnds {
  const { storage, evaluator } = node;
  return new LogEnds({ storage, evaluator, group: GROUP, present });
}

/** A second passes. */
function pass(node: KvNode, ends: LogEnds): void {
  ends.write();
  node.settle();
}

function write(node: KvNode): void {
  node.evaluator.beginLatest().put("\x20x", "1");
  node.evaluator.finish();
  node.settle();
}

test("the row has a fixed format, and damage is found", () => {
  const row = LOG_ENDS.encode(ENDS);
  expect(Buffer.from(row, "latin1").toString("hex")).toBe(
    "010002" +
      "0000000000000001000000000000000a0000000000000102" +
      "000000000000000200000000000000140000000000000003",
  );
  expect(LOG_ENDS.decode(row)).toEqual(ENDS);
  for (const damaged of ["", row.slice(1), row.slice(0, -1)]) {
    expect(() => LOG_ENDS.decode(damaged)).toThrow(/positions of the cluster's members/);
  }
});

test("the leader writes the positions down, for the incarnation that had them", () => {
  const node = new KvNode();
  const ends = endsOf(node, () => ENDS);
  pass(node, ends);
  expect(ends.acknowledgedBy(1, 10)).toBe(258);
  expect(ends.acknowledgedBy(1, 11)).toBe(0);
  expect(ends.acknowledgedBy(3, 10)).toBe(0);
});

test("a new leader that has not heard from a member keeps the member's position", () => {
  const node = new KvNode();
  let ends = ENDS;
  const positions = endsOf(node, () => ends);
  pass(node, positions);
  node.evaluator.leadership.following();
  node.lead(2);
  ends = ENDS.map((end) => ({ ...end, index: end.node === 1 ? 0 : 300 }));
  write(node);
  pass(node, positions);
  expect(positions.acknowledgedBy(1, 10)).toBe(258);
  expect(positions.acknowledgedBy(2, 20)).toBe(300);
});

test("the positions cause no endless writes in an idle cluster", () => {
  const node = new KvNode();
  const ends = endsOf(node, () => ENDS);
  pass(node, ends);
  const { appliedIndex } = node;
  for (let second = 0; second < 5; second++) pass(node, ends);
  expect(node.appliedIndex).toBe(appliedIndex);
  write(node);
  pass(node, ends);
  expect(node.appliedIndex).toBe(appliedIndex + 2);
});

test("a node alone, and a node that does not lead, write nothing", () => {
  const node = new KvNode();
  const { appliedIndex } = node;
  pass(
    node,
    endsOf(node, () => ENDS.slice(0, 1)),
  );
  node.evaluator.leadership.following();
  pass(
    node,
    endsOf(node, () => ENDS),
  );
  expect(node.appliedIndex).toBe(appliedIndex);
});

test("a new leader keeps the position of a member that has not answered it", () => {
  const node = new KvNode();
  pass(
    node,
    endsOf(node, () => ENDS),
  );
  write(node);
  const ends = endsOf(node, () => [
    { node: 1, incarnation: 10, index: 0 },
    { node: 2, incarnation: 21, index: 1 },
  ]);
  pass(node, ends);
  expect(ends.acknowledgedBy(1, 10)).toBe(258);
  expect(ends.acknowledgedBy(2, 21)).toBe(1);
});
