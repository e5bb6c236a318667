// Requests of transactions between two nodes over real sockets. Each ends in exactly one outcome, which is never too good.
import type { NodeLinks } from "../../../../src/cluster/peers/index";
import type {
  TransactionAnswer,
  TransactionOutcome,
  TransactionRequest,
} from "../../../../src/database/transactions/index";
import { eventually, startNode, startPair, stopNodes } from "./linked-node";

afterEach(stopNodes);

const attempt = {
  started: { ms: 1, counter: 0 },
  node: 2,
  process: 3,
  number: 4,
  age: { ms: 1, counter: 0 },
};
const REQUEST: TransactionRequest = { kind: "commit", attempt };
const DONE: TransactionAnswer = { kind: "done", clock: { ms: 5, counter: 6 } };

function outcomeOf(links: NodeLinks, node: number, group: number): Promise<TransactionOutcome> {
  return new Promise((resolve) => links.requestTransaction(node, group, REQUEST, resolve));
}

test("a request reaches its group, and the answer returns", async () => {
  const [one, two] = await startPair();
  const groups: number[] = [];
  one.arrivals.transact = (group, request, done) => {
    groups.push(group);
    expect(request).toMatchObject(REQUEST);
    done(DONE);
  };
  expect(await outcomeOf(two.links, 1, 3)).toMatchObject(DONE);
  expect(groups).toEqual([3]);
});

test("without a connection, a request is not sent", async () => {
  const one = await startNode(1);
  expect(await outcomeOf(one.links, 2, 1)).toEqual({ kind: "notSent" });
});

test("a request that has left is unanswered when the connection breaks", async () => {
  const [one, two] = await startPair();
  let hasArrived = false;
  one.arrivals.transact = () => {
    hasArrived = true;
  };
  const outcome = outcomeOf(two.links, 1, 1);
  await eventually(() => hasArrived);
  await one.links.close();
  expect(await outcome).toEqual({ kind: "unanswered" });
});
