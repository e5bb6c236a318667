// DBSIZE and INFO within transactions and scripts, in a database of several pages.
import { ConnectionNode } from "../../../protocols/redis/connection-node";

const KEYS = 2500;

function filled(): ConnectionNode {
  const node = new ConnectionNode();
  node.ask(...Array.from({ length: KEYS }, (_, at) => `SET k${at} 1`), "SET over 1 PX 10");
  node.clock.wall += 10;
  return node;
}

test("a transaction counts its own changes and those that are not applied, from the tallies", () => {
  const node = filled();
  const countRows = jest.spyOn(node.storage, "countRows");
  const changes = ["DEL k1 k2 k3 absent", "SET k4 2 EX 100", "SET new 1", "SET over 2"];
  const reply = node.ask(
    "SET early 1",
    "MULTI",
    "DBSIZE",
    ...changes,
    "INFO keyspace",
    "FLUSHDB",
    "DBSIZE",
    "EXEC",
  );
  const info: unknown = expect.stringContaining(`db0:keys=${KEYS},expires=1,`);
  expect(reply.at(-1)).toEqual([KEYS + 1, 3, "OK", "OK", "OK", info, "OK", 0]);
  expect(countRows).toHaveBeenCalledTimes(3);
});

test.each([
  [["MULTI", "DBSIZE", "EXEC"]],
  [["EVAL return(redis.call([[DBSIZE]])) 0"]],
  [["EVAL_RO return(redis.call([[DBSIZE]])) 0"]],
])("%j counts from the tallies", (commands) => {
  const node = filled();
  const countRows = jest.spyOn(node.storage, "countRows");
  const client = node.client();
  client.send(...commands);
  // A read may wait for its view, its count, and the commit of its time.
  for (let turn = 0; turn < 5; turn++) {
    node.loadAll();
    node.settle();
    node.scheduler.pass(1);
  }
  expect(client.replies().flat().at(-1)).toBe(KEYS);
  expect(countRows).toHaveBeenCalledTimes(1);
});
