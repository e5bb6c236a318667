// Commands that are under way when the disk fails. The storage then refuses every call.
import { BasaltError } from "../../../../src/base/primitives/index";
import type { MemoryStorage } from "../../../sim/storage/memory-storage";
import { BareCluster } from "../../../sim/recovery/bare-cluster";

test.each([
  ["INFO", "another"],
  ["DEBUG DIGEST", "its own"],
])("%s is refused if the disk fails under a write of %s client", (command, whose) =>
  BareCluster.founded({ config: { shards: 1 } }, async (cluster) => {
    const leader = cluster.leaderOf(1)!;
    // A real port stays open for the last replies.
    jest.spyOn(leader.node!.redis.ports, "close").mockImplementation(() => cluster.sleep(100));
    const writer = leader.connect();
    const reader = whose === "another" ? leader.connect() : writer;
    for (const other of cluster.members) if (other !== leader) other.end("kill");
    void writer.send("SET", "a", "1");
    await cluster.sleep(5);
    const reply = reader.send(...command.split(" "));
    await cluster.sleep(5);
    const { storage } = leader.node!["options"].disk as unknown as { storage: MemoryStorage };
    leader.life!.post(0, () => {
      storage["fail"](new BasaltError("STORAGE_FAILED", "A compaction has failed."));
      storage.deliver();
    });
    expect(await reply).toHaveProperty("message", expect.stringMatching(/^TRYAGAIN/));
    await cluster.until("the node has stopped", () => leader.exit?.code === "STORAGE_FAILED");
  }),
);
