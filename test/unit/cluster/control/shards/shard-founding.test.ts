import { ShardCatalog, foundShards } from "../../../../../src/cluster/control/index";
import { createLogger } from "../../../../../src/base/observability/index";
import { Space } from "../../../../../src/storage/engine/index";
import { GROUP, KvNode } from "../../../database/kv/kv-node";

test("--shards is refused for a directory that has only a transaction of a gRPC client", async () => {
  const node = new KvNode();
  const { storage, scheduler, evaluator } = node;
  evaluator.beginLatest().put(`${String.fromCharCode(Space.clientTransaction)}\x00\x07start_ts`, "\x01");
  evaluator.finish();
  node.settle();
  const catalog = new ShardCatalog({ storage, scheduler, evaluator, group: GROUP });
  const founding = foundShards(
    { shards: 3, dataDir: "data", nodeId: 1 },
    catalog,
    storage,
    createLogger("silent"),
  );
  await expect(founding).rejects.toThrow("has data in 1 shards");
});
