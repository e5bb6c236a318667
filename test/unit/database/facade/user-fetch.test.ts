// The leader's side of the fetch of users by a node that starts.
import type { Receiver } from "../../../../src/database/dispatch/index";
import { RedisCluster } from "../../protocols/redis/redis-cluster";
import { ELECTION_MS } from "../../raft/host/host-cluster";

test.each([
  [
    "reaches the others",
    false,
    [expect.objectContaining({ users: expect.arrayContaining([["new", expect.any(String)]]) as unknown })],
  ],
  ["is cut off, and may have been replaced", true, [undefined]],
])("a leader without a lease that %s", (_, isCutOff, expected) => {
  const cluster = new RedisCluster();
  const { evaluator, server } = cluster.lead(1);
  cluster.connect(1).call("ACL", "SETUSER", "new");
  const offer = jest.fn();
  server.database.offerServices({ offer, services: new Map() } as unknown as Receiver);
  const [, serve] = offer.mock.calls[0] as [unknown, (input: null, answer: (users: unknown) => void) => void];
  jest.spyOn(evaluator, "isCurrent", "get").mockReturnValue(false);
  if (isCutOff) cluster.hosts.isolate(1);
  const answers: unknown[] = [];
  serve(null, (users) => answers.push(users));
  cluster.pass(3 * ELECTION_MS);
  expect(answers).toEqual(expected);
});
