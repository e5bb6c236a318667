// A client that watches keys of several groups, and takes its time. Its node checks the keys every 20 seconds.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { newShardedCluster } from "../redis-cluster";

const [A, B] = [1, 2].map((group) => {
  for (let i = 0; ; i++) if (slotOfString(`k${i}`) % 3 === group - 1) return `k${i}`;
}) as [string, string];

function beforeExec() {
  const cluster = newShardedCluster();
  const client = cluster.connect(3);
  for (const words of [["WATCH", A, B], ["MULTI"], ["INCR", A], ["INCR", B]]) client.call(...words);
  return { cluster, client };
}

test("the leaders remember the watch for more than a minute", () => {
  const { cluster, client } = beforeExec();
  cluster.pass(70_000);
  expect(client.call("EXEC")).toEqual([1, 1]);
});

test("a check that the prepares have overtaken does not deny an EXEC that takes effect", () => {
  const { cluster, client } = beforeExec();
  const { transactions } = cluster.node(3);
  const send = transactions.request.bind(transactions);
  const lateChecks: (() => void)[] = [];
  transactions.request = (node, group, request, done): void => {
    const pass = (): void => send(node, group, request, done);
    if (request.kind === "read" && request.isWatch) return void lateChecks.push(pass);
    // Aborts are lost, so the groups decide among themselves.
    if (request.kind !== "abort") pass();
    if (request.kind === "prepare") lateChecks.shift()?.();
  };
  cluster.pass(21_000);
  expect(lateChecks).toHaveLength(2);
  expect([client.call("EXEC"), cluster.connect(1).call("MGET", A, B)]).toEqual([
    [1, 1],
    ["1", "1"],
  ]);
});
