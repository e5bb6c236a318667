// The rules of `--dynamodb-port` on real servers: bad requests, web pages, TLS, metrics, and a taken default.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";
import { Agent } from "node:https";
import { createServer } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { tableRequest } from "../../../unit/protocols/dynamodb/table-cluster";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../support/processes/dynamodb-client";

const directory = temporaryDirectory("dynamodb-port");
const servers: BasaltProcess[] = [];
let server: BasaltProcess;

async function start(
  flags: readonly string[],
  environment: Record<string, string> = {},
): Promise<BasaltProcess> {
  const path = join(directory.path, String(Math.random()));
  const started = await BasaltProcess.start({ directory: path, flags, environment, metricsPort: "0" });
  servers.push(started);
  return started;
}

/** The status and the body. */
async function post(action: string, body: string, extra: OutgoingHttpHeaders = {}): Promise<string> {
  const headers = { "X-Amz-Target": `DynamoDB_20120810.${action}`, ...extra };
  const sent = httpRequest({
    host: "127.0.0.1",
    port: server.ports["dynamodb"],
    method: "POST",
    headers,
  }).end(body);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

beforeAll(async () => {
  server = await start(["--dynamodb-port", "0"]);
  expect(await post("CreateTable", JSON.stringify(tableRequest("things")))).toMatch(/^200/);
});

afterAll(async () => {
  for (const each of servers) await each.kill();
  directory.remove();
});

test("bad requests get their errors, and change nothing", async () => {
  const put = '{"TableName":"things","Item":{"pk":{"S":"a"}}}';
  const tooLarge = put.padEnd(16 * 1024 * 1024 + 1);
  for (const body of ["", put.slice(0, -1), "[]", `${put}x`])
    expect(await post("PutItem", body)).toMatch(/^400 .*SerializationException/);
  expect(await post("PutItem", tooLarge)).toMatch(/^413 /);
  expect(await post("PutItem", tooLarge, { "Transfer-Encoding": "chunked" })).toMatch(/^413 /);
  expect(await post("PutItem", "[".repeat(16_000_000))).toMatch(/^400 .*Nesting Levels/);
  expect(await post("PutItems", put)).toMatch(/^400 .*UnknownOperationException/);
  expect(await post("Scan", '{"TableName":"things"}'.padEnd(16 * 1024 * 1024))).toBe(
    '200 {"Items":[],"Count":0,"ScannedCount":0}',
  );
});

test("brackets inside strings do not count as nesting", async () => {
  const Key = { pk: { S: "brackets" } };
  const request = {
    TableName: "things",
    Key,
    ConditionExpression: "v <> :v",
    ExpressionAttributeValues: { ":v": { S: '\\"[{'.repeat(10_000) } },
  };
  expect(await post("DeleteItem", JSON.stringify(request))).toBe("200 {}");
});

test("without a password, a web page is refused", async () => {
  for (const headers of [{ Origin: "http://page.example" }, { Host: "page.example:8000" }])
    expect(await post("ListTables", "{}", headers)).toMatch(/^400 .*AccessDeniedException/);
  expect(await post("ListTables", "{}")).toBe('200 {"TableNames":["things"]}');
});

test("calls are counted by action and outcome", async () => {
  for (const TableName of ["things", "things", "absent"])
    await post("DescribeTable", JSON.stringify({ TableName }));
  const port = Object.entries(server.ports).find(([name]) => /metrics/i.test(name))![1];
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(metrics).toContain('basalt_api_calls_total{method="DescribeTable",outcome="OK"} 2');
  expect(metrics).toContain(
    'basalt_api_calls_total{method="DescribeTable",outcome="ResourceNotFoundException"} 1',
  );
});

test("the SDK speaks TLS, and the server stops cleanly although a connection is open", async () => {
  const file = (name: string): string => join(REPOSITORY, `test/support/certificates/${name}.pem`);
  const files = ["--redis-tls-cert", file("node"), "--redis-tls-key", file("node-key")];
  const secure = await start(["--dynamodb-port", "0", "--api-tls", "yes", ...files]);
  const port = secure.ports["dynamodb"]!;
  // The certificate names no host.
  const httpsAgent = new Agent({
    ca: readFileSync(file("authority")),
    keepAlive: true,
    checkServerIdentity: () => undefined,
  });
  const client = dynamoDbAt(port, { endpoint: `https://127.0.0.1:${port}`, requestHandler: { httpsAgent } });
  expect((await client.describeEndpoints({})).Endpoints).toMatchObject([{ Address: `127.0.0.1:${port}` }]);
  expect((await secure.stop()).code).toBe(0);
  client.destroy();
});

test("a default that is taken costs a warning", async () => {
  // If another program has the port, it is taken, too.
  const occupant = createServer().listen(8000, "127.0.0.1");
  await new Promise((resolve) => occupant.once("listening", resolve).once("error", resolve));
  try {
    const { output } = await start([], { BASALT_DYNAMODB_PORT: "" });
    expect(output).toMatch(/The dynamodb port stays closed.*8000.*--dynamodb-port/);
  } finally {
    occupant.close();
  }
});

test("replies have their checksum, and ARNs the region of the signature", async () => {
  const port = server.ports["dynamodb"]!;
  for (const action of ["ListTables", "DescribeTable", "None"]) {
    const headers = { "X-Amz-Target": `DynamoDB_20120810.${action}` };
    const reply = await fetch(`http://127.0.0.1:${port}/`, {
      method: "POST",
      headers,
      body: '{"TableName":"things"}',
    });
    const trailer = gzipSync(await reply.arrayBuffer()).subarray(-8);
    expect(reply.headers.get("x-amz-crc32")).toBe(String(trailer.readUInt32LE()));
  }
  const client = dynamoDbAt(port, { region: "eu-west-1" });
  const StreamSpecification = { StreamEnabled: true, StreamViewType: "KEYS_ONLY" } as const;
  const TableName = "arn:aws:dynamodb:local:000000000000:table/things";
  expect((await client.updateTable({ TableName, StreamSpecification })).TableDescription).toMatchObject({
    TableArn: "arn:aws:dynamodb:eu-west-1:000000000000:table/things",
    LatestStreamArn: expect.stringMatching(/^arn:aws:dynamodb:eu-west-1:/) as unknown,
  });
  client.destroy();
});

test("a health check needs no login, and only the named web pages may call", async () => {
  const [named, other] = ["https://app.example", "https://other.example"];
  const flags = [
    "--dynamodb-port",
    "0",
    "--dynamodb-origins",
    "http://localhost:3000,https://App.example:443/",
  ];
  for (const password of ["", "main"]) {
    const url = `http://127.0.0.1:${(await start([...flags, "--requirepass", password])).ports["dynamodb"]}/`;
    expect((await fetch(url)).status).toBe(200);
    const ask = async (method: string, origin: string): Promise<unknown[]> => {
      const asked = {
        origin,
        "access-control-request-headers": "x-amz-target",
        "x-amz-target": "DynamoDB_20120810.ListTables",
      };
      const { status, headers } = await fetch(url, {
        method,
        headers: asked,
        body: method === "POST" ? "{}" : null,
      });
      return [
        status,
        headers.get("access-control-allow-origin"),
        headers.get("access-control-allow-headers"),
      ];
    };
    expect(await ask("OPTIONS", named)).toEqual([204, named, "x-amz-target"]);
    expect(await ask("POST", named)).toEqual([password === "" ? 200 : 400, named, null]);
    expect(await ask("OPTIONS", other)).toEqual([403, null, null]);
    expect(await ask("POST", other)).toEqual([400, null, null]);
  }
});
