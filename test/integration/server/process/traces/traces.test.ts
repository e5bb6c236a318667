// The spans of one node with two shards. test/long/traces/ has a cluster and a real receiver.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { eventually } from "../../../../support/cluster/deadlines";
import { RouterClient } from "../../../protocols/http/router/router-client";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { KvClient } from "../../../../support/processes/kv-client";
import { RedisClient } from "../../../../support/processes/redis-client";
import { ReceivedSpans, traceIdOf, traceparentOf } from "./received-spans";

test("requests give spans without their data, and a receiver that fails disturbs nobody", async () => {
  const spans = new ReceivedSpans();
  let status = 200;
  const receiver = createServer((request, response) => {
    void text(request).then((json) => {
      if (request.url === "/v1/traces" && status === 200) spans.add(json);
      response.writeHead(status).end("{}");
    });
  }).listen(0, "127.0.0.1");
  await once(receiver, "listening");
  const endpoint = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  const directory = temporaryDirectory("traces");
  const flags = ["--otlp-endpoint", endpoint, "--trace-one-in", "1", "--shards", "2", "--router-port", "0"];
  flags.push("--kv-port", "0", "--dynamodb-port", "0");
  const server = await BasaltProcess.start({ directory: directory.path, flags });
  try {
    const redis = await RedisClient.connect(server.redisPort);
    const router = new RouterClient(server.ports["router"]!);
    const keys = Array.from({ length: 20 }, (_, at) => [`secret${at}`, "secret"]).flat();
    await redis.send("SET", "secret", "secret");
    await redis.send("MSET", ...keys);
    await redis.send("FLUSHDB");
    await router.with({ traceparent: traceparentOf(1) }).execute("SET secret 1");
    await router.with({ traceparent: traceparentOf(2, "00") }).execute("SET secret 2");
    await router.with({ traceparent: "nonsense" }).execute("NOSUCHCOMMAND");
    const headers = { traceparent: traceparentOf(3), "x-amz-target": "DynamoDB_20120810.ListTables" };
    await new RouterClient(server.ports["dynamodb"]!, headers).call("/", {});
    const kv = new KvClient(server.ports["kv"]!, { traceparent: traceparentOf(4) });
    await kv.call("RawKV/RawPut", { key: "secret", value: "secret" }).finally(() => kv.close());
    await spans.expect([
      "caller > ListTables",
      "caller > RawKV/RawPut > ordered.put > commit",
      "SET > commit",
      "MSET > commit",
      "FLUSHDB > transaction > prepare",
      "caller > POST /v1/execute > commit",
      "POST /v1/execute \\(status 400\\)",
    ]);
    expect(spans.paths(traceIdOf(2))).toEqual([]);
    expect(spans.text).not.toContain("secret");

    status = 500;
    expect(await redis.send("GET", "secret")).toBe("2");
    await eventually(10_000, "no warning", () => server.output.includes("spans cannot be sent") || undefined);
    status = 200;
    await redis.send("ECHO", "last");
    await redis.close();
    expect(await server.stop()).toMatchObject({ code: 0 });
    expect(spans.paths()).toContain("ECHO");
  } finally {
    await server.kill();
    receiver.close().closeAllConnections();
    directory.remove();
  }
});
