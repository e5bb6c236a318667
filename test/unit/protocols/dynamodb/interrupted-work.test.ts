// Work in the background goes on after one of its operations was lost.
import { S, TableCluster, attributeDefinitions, indexRequest, tableRequest } from "./table-cluster";

const TableName = "table";
const ITEMS = Array.from({ length: 700 }, (_, at) => ({ pk: S(String(1000 + at)), g: S("x") }));

/** Node 1 never learns the outcome of its next operation. */
function loseOperation({ redis, runners }: TableCluster): void {
  const run = jest
    .spyOn(runners.get(1)!, "run")
    .mockImplementationOnce((_operation, _input, _options, done) => {
      const cancel = redis.node(1).host.scheduler.after(0, () => done({ kind: "unknown" } as never));
      return { cancel };
    });
  redis.pass(5000);
  expect(run).toHaveBeenCalled();
  run.mockRestore();
}

test("an index is filled and measured, although each is interrupted", () => {
  const cluster = new TableCluster({ rowsPerSecond: 200 });
  const described = () =>
    cluster.ok("DescribeTable", { TableName })["Table"] as {
      TableSizeBytes: number;
      GlobalSecondaryIndexes: object[];
    };
  cluster.ok("CreateTable", tableRequest(TableName));
  cluster.putAll(TableName, ITEMS);
  cluster.ok("UpdateTable", {
    TableName,
    AttributeDefinitions: attributeDefinitions("g:S"),
    GlobalSecondaryIndexUpdates: [{ Create: indexRequest("global", ["g:S", "KEYS_ONLY"]) }],
  });
  cluster.redis.pass(500);
  loseOperation(cluster);
  expect(cluster.all("Scan", { TableName, IndexName: "global" })).toHaveLength(ITEMS.length);
  described();
  loseOperation(cluster);
  described();
  cluster.redis.pass(2000);
  const { TableSizeBytes, GlobalSecondaryIndexes } = described();
  expect(GlobalSecondaryIndexes).toMatchObject([{ ItemCount: ITEMS.length, IndexSizeBytes: TableSizeBytes }]);
});
