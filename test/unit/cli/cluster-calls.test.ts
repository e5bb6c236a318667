import { ClusterCalls } from "../../../src/admin-client/index";
import type { EntranceClient } from "../../../src/admin-client/index";
import { BasaltError } from "../../../src/base/index";

/** Node "a" fails with this code. `leaders` are the answers to the questions for the leader. */
function addShard(code: string, leaders: string[]): Promise<unknown> {
  const call = (address: string) =>
    address === "a" ? Promise.reject(new BasaltError(code, "from a")) : Promise.resolve(address);
  const cluster = new ClusterCalls({ address: "a", call } as unknown as EntranceClient, 1000);
  Object.assign(cluster, { group: () => ({ leader: () => Promise.resolve(leaders.shift()) }) });
  return cluster.askLeader("addShard", {});
}

test("a request that meets a handover goes to the new leader", async () => {
  expect(await addShard("FAILED_PRECONDITION", ["a", "b"])).toBe("b");
});

test("the refusal of a leader that stays is final", async () => {
  await expect(addShard("FAILED_PRECONDITION", ["a", "a", "b"])).rejects.toThrow("from a");
});

test("a request that may have taken effect is not sent again", async () => {
  await expect(addShard("UNKNOWN", ["a", "b"])).rejects.toThrow("from a");
});
