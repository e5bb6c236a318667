// A leader says that a request has not run only if it can know that.
import { Receipts } from "../../../../../src/database/dispatch/receipts/receipts";
import { Space } from "../../../../../src/storage/engine/index";
import { KvNode } from "../../kv/kv-node";

const senderOf = (process: number) => ({ node: 2, process, connection: 0 });
const ticketOf = (id: number, term = 1) => ({ group: 1, term, id, since: id, resolved: 0 });
const receiptsOn = ({ evaluator, storage }: KvNode): Receipts => new Receipts(evaluator, 1, storage);

function write(receipts: Receipts, process: number, id: number): void {
  const { evaluator } = receipts;
  evaluator.beginLatest().put(String.fromCharCode(Space.element, 1), "value");
  receipts.add(receipts.heard(senderOf(process), ticketOf(id), 0), {
    id,
    position: 0,
    reply: "+OK\r\n",
    database: 0,
  });
  evaluator.finish();
}

test("an inquiry is refused if its term is later, or if the receipt is lost with the leadership", () => {
  const [node, done] = [new KvNode(), jest.fn()];
  const receipts = receiptsOn(node);
  receipts.inquire(senderOf(1), ticketOf(5, 2), done);
  write(receipts, 1, 5);
  receipts.inquire(senderOf(1), ticketOf(5), done);
  node.evaluator.leadership.following();
  node.endTurn();
  expect(done.mock.calls).toEqual([[{ kind: "notSent" }], [{ kind: "notSent" }]]);
});

test("the next leader knows for each process of a node which receipts were deleted", () => {
  const node = new KvNode();
  const receipts = receiptsOn(node);
  write(receipts, 1, 5);
  write(receipts, 2, 9);
  node.settle();
  node.clock.monotonic += 60_000;
  receipts.sweep();
  node.settle();
  const [next, kinds] = [receiptsOn(node), [] as string[]];
  for (const [process, id] of [
    [1, 5],
    [1, 6],
    [2, 9],
    [2, 10],
  ] as const)
    next.inquire(senderOf(process), ticketOf(id), ({ kind }) => kinds.push(kind));
  node.settle();
  expect(kinds).toEqual(["stateLost", "answered", "stateLost", "answered"]);
});
