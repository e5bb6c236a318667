import { ClusterCalls, RaftGroupClient } from "../../../src/tools/admin-client/index";
import type { EntranceClient } from "../../../src/tools/admin-client/index";
import { BasaltError } from "../../../src/base/primitives/index";
import { NO_LEADER_NOW } from "../../../src/cluster/control/index";

const REFUSAL = new BasaltError("FAILED_PRECONDITION", "from a");
const NOT_READY = new BasaltError("FAILED_PRECONDITION", NO_LEADER_NOW);

describe.each<[string, (cluster: ClusterCalls) => Promise<unknown>]>([
  ["shards add", (cluster) => cluster.askLeader("addShard", {})],
  ["raft promote", (cluster) => cluster.group().change("promoteLearner", { id: "4" })],
])("%s", (_name, request) => {
  /** The first calls fail with `errors`, and later ones answer with their address. The last of the `leaders` stays. */
  function run(errors: BasaltError[], leaders: string[]): Promise<unknown> {
    const call = async (address: string) => (errors.length > 0 ? Promise.reject(errors.shift()!) : address);
    jest
      .spyOn(RaftGroupClient.prototype, "leader")
      .mockImplementation(async () => (leaders.length > 1 ? leaders.shift()! : leaders[0]!));
    return request(new ClusterCalls({ address: "a", call } as unknown as EntranceClient, 1000));
  }

  test("a request that meets a handover goes to the new leader", async () => {
    expect(await run([REFUSAL], ["a", "b"])).toBe("b");
  });

  test("a leader that cannot act yet is asked again", async () => {
    expect(await run([NOT_READY, NOT_READY], ["a"])).toBe("a");
  });

  test("the refusal of a leader that stays is final", async () => {
    await expect(run([REFUSAL], ["a", "a", "b"])).rejects.toBe(REFUSAL);
  });

  test("a refusal is still reported if no leader is found afterwards", async () => {
    const outcome = run([REFUSAL], ["a"]);
    jest
      .spyOn(RaftGroupClient.prototype, "leader")
      .mockImplementation(() => Promise.reject(new Error("no leader")));
    await expect(outcome).rejects.toBe(REFUSAL);
  });

  test("a request that may have taken effect is not sent again", async () => {
    await expect(run([new BasaltError("UNKNOWN", "from a")], ["a", "b"])).rejects.toThrow("from a");
  });
});
