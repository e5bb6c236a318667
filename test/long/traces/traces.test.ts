// The spans of all protocols and of a job in a cluster, as the receiver of the OpenTelemetry Collector understands them. It needs Go.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { freePort } from "../../support/processes/free-ports";
import { withCluster } from "../../support/cluster/process-cluster";
import { RouterClient } from "../../integration/protocols/http/router/router-client";
import { dynamoDbAt } from "../../support/processes/dynamodb-client";
import { KvClient } from "../../support/processes/kv-client";
import {
  ReceivedSpans,
  traceIdOf,
  traceparentOf,
} from "../../integration/server/process/traces/received-spans";
import { checker } from "../installation/programs";

const KEYS = Array.from({ length: 12 }, (_, at) => `key${at}`);
const ELSEWHERE = "forward > @\\d serve";

test("a trace follows a request across nodes", async () => {
  const spans = new ReceivedSpans();
  const address = `127.0.0.1:${await freePort()}`;
  const receiver = spawn(checker("otlp-receiver"), [address], { stdio: ["ignore", "pipe", "inherit"] });
  const flags = `--otlp-endpoint http://${address} --trace-one-in 1 --router-port 0 --kv-port 0 --dynamodb-port 0`;
  try {
    await once(
      createInterface(receiver.stdout).on("line", (line) => spans.add(line)),
      "line",
    );
    await withCluster({ shards: 3, flags: flags.split(" ") }, async (cluster) => {
      await cluster.keepLeadersApart();
      const clients = await Promise.all(cluster.running.map((node) => cluster.connect(node)));
      await Promise.all(
        clients.map(async (client) => {
          for (let round = 0; round < 20; round++) {
            const transaction = client.send("MSET", ...KEYS.flatMap((key) => [key, "1"]));
            await Promise.all([transaction, ...KEYS.map((key) => client.send("INCR", key))]);
            for (const key of KEYS.slice(0, 4)) await client.send("INCR", key);
          }
        }),
      );
      await spans.expect([
        "INCR > commit",
        `INCR > ${ELSEWHERE} > commit`,
        "INCR > .*wait for lock",
        "MSET > transaction > prepare",
      ]);

      const table = { TableName: "traced" };
      await dynamoDbAt(cluster.processOf(1).ports["dynamodb"]!).createTable({
        ...table,
        KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
        AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
        BillingMode: "PAY_PER_REQUEST",
      });
      for (const node of cluster.running) {
        const { ports } = cluster.processOf(node);
        const router = new RouterClient(ports["router"]!, { traceparent: traceparentOf(1) });
        expect(await router.rows("SET key0 1")).toEqual(["OK"]);
        expect(await router.rows(`SELECT * FROM "traced" WHERE id = 'a'`)).toEqual([]);
        const kv = new KvClient(ports["kv"]!, { traceparent: traceparentOf(2) });
        expect(await kv.put("a", "1")).toMatchObject({ status: "OK" });
        kv.close();
        await dynamoDbAt(ports["dynamodb"]!).putItem({ ...table, Item: { id: { S: "b" } } });
      }
      await spans.expect(
        [
          `caller > POST /v1/execute > ${ELSEWHERE} > commit`,
          `caller > POST /v1/execute > \\S+ > ${ELSEWHERE}`,
        ],
        traceIdOf(1),
      );
      await spans.expect([`caller > RawKV/RawPut > \\S+ > ${ELSEWHERE} > commit`], traceIdOf(2));
      await spans.expect([
        "PutItem > \\S+ > commit",
        `PutItem > \\S+ > ${ELSEWHERE} > commit`,
        "CreateTable > \\S+ > transaction > prepare",
      ]);

      await cluster.administer("reshard", "split", "2");
      await spans.expect(["job split > add shard", "job split > precopy", "job split > switch routes"]);
      expect(spans.all.filter(({ name }) => name === "PutItem")).toHaveLength(3);
      await Promise.all(clients.map((client) => client.close()));
    });
  } finally {
    receiver.kill();
  }
});
