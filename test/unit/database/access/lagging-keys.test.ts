// A node checks a token whose signing key it has not applied yet.
import { addSigningKey, readSigningKeys } from "../../../../src/database/access/tokens/signing-keys";
import { Tokens } from "../../../../src/database/access/tokens/tokens";
import { OperationCluster } from "../dispatch/operations/operation-cluster";
import { TICK_MS } from "../../raft/host/host-cluster";

test("it asks the leader, and does not call the token invalid while there is none", async () => {
  const { redis, runners } = new OperationCluster();
  const { users } = redis.node(1).server.database.access;
  const [issuer, lagging, cutOff] = [...runners].map(([node, runner]) => {
    runner.register(addSigningKey);
    runner.register(readSigningKeys);
    const nothingApplied = { storage: { get: () => null }, first: { appliedIndex: 0 } };
    const { clock } = redis.node(node).host;
    return new Tokens({
      ...nothingApplied,
      users,
      runner,
      clock,
      lifeSeconds: 1e6,
    });
  });
  const settled = async <T>(promise: Promise<T>): Promise<T> => {
    const hasSettled = promise.then(() => true);
    while ((await Promise.race([hasSettled, new Promise(setImmediate)])) !== true) redis.pass(10 * TICK_MS);
    return promise;
  };
  const { token } = (await settled(issuer!.issue(users.get("default")!))) as { token: string };
  const checks = await settled(Promise.all([lagging!.check(token), lagging!.check(token)]));
  expect(checks).toMatchObject([{ name: "default" }, { name: "default" }]);
  redis.hosts.arrives = () => false;
  redis.pass(3000);
  expect(await settled(cutOff!.check(token))).toBe("noKeys");
});
