// Signatures, access keys and rights on a server with a password. AWS's SDK signs the requests.
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import type { DynamoDB, DynamoDBClientConfig } from "@aws-sdk/client-dynamodb";
import { accessKeyRow, decodeAccessKey, encodeAccessKey } from "../../../../src/database/access/index";
import type { AccessKey } from "../../../../src/database/access/index";
import { bytesOf } from "../../../../src/base/primitives/index";
import { ACCESS_KEYS } from "../../../../src/cli/apis/access-keys";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { dynamoDbAt } from "../../../support/processes/dynamodb-client";
import { RawConnection } from "../../../support/processes/raw-connection";
import { runnerOf } from "../../../unit/cli/runner";

const runAccessKeys = runnerOf("access-keys", ACCESS_KEYS);

const directory = temporaryDirectory("access-keys");
const userFile = join(directory.path, "users.acl");
const flags = ["--dynamodb-port", "0", "--requirepass", "sesame", "--aclfile", userFile];
const Key = { pk: { S: "zoë" } };
const clients: DynamoDB[] = [];
let server: BasaltProcess;
let admin: Credentials;

interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

const endpoint = (): string => `http://127.0.0.1:${server.ports["dynamodb"]}`;

async function accessKeys(...words: string[]): Promise<{ code: number; text: string }> {
  let text = "";
  const print = (more: string): void => {
    text += more;
  };
  const environment = { BASALT_PASSWORD: "sesame", BASALT_ENDPOINT: endpoint() };
  const code = await runAccessKeys(words, { environment, print, complain: print });
  return { code, text };
}

async function newKey(user: string): Promise<Credentials> {
  const { text } = await accessKeys("create", user);
  expect(text).toMatch(/^AWS_ACCESS_KEY_ID=\w{20}\nAWS_SECRET_ACCESS_KEY=\w{40}\n$/);
  const [, accessKeyId, , secretAccessKey] = text.split(/[=\n]/);
  return { accessKeyId: accessKeyId!, secretAccessKey: secretAccessKey! };
}

function clientOf(credentials: Credentials, config: DynamoDBClientConfig = {}): DynamoDB {
  const client = dynamoDbAt(server.ports["dynamodb"]!, {
    credentials: { ...credentials },
    maxAttempts: 1,
    ...config,
  });
  clients.push(client);
  return client;
}

function redis(command: string): Promise<string> {
  return RawConnection.exchange(server.redisPort, `AUTH sesame\r\n${command}\r\nPING\r\n`, "+PONG\r\n");
}

async function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "OK",
    (error: Error) => error.name,
  );
}

beforeAll(async () => {
  writeFileSync(userFile, "");
  server = await BasaltProcess.start({ directory: join(directory.path, "node"), flags });
  admin = await newKey("default");
  for (const TableName of ["orders", "prices", "wages"]) {
    await clientOf(admin).createTable({
      TableName,
      BillingMode: "PAY_PER_REQUEST",
      AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }],
      KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
    });
  }
});

afterAll(async () => {
  for (const client of clients) client.destroy();
  await server.kill();
  directory.remove();
});

test("a signature counts in any region, with any path, and for a large first request", async () => {
  const Item = { ...Key, text: { S: "x".repeat(300_000) } };
  await clientOf(admin).putItem({ TableName: "orders", Item });
  const other = clientOf(admin, { region: "eu-west-1", endpoint: `${endpoint()}/a%20b/c?z=1&a-b=x%2Fy&a=2` });
  expect((await other.getItem({ TableName: "orders", Key })).Item).toEqual(Item);
});

test("a wrong secret, an unknown key and a wrong clock get DynamoDB's errors, and failed logins are logged", async () => {
  const list = (credentials: Credentials, config = {}) =>
    outcomeOf(clientOf(credentials, config).listTables({}));
  expect(await list({ ...admin, secretAccessKey: "wrong" })).toBe("InvalidSignatureException");
  expect(await list({ ...admin, accessKeyId: "UNKNOWN" })).toBe("UnrecognizedClientException");
  expect(await list(admin, { systemClockOffset: -16 * 60_000 })).toBe("InvalidSignatureException");
  expect(await list(admin, { systemClockOffset: 16 * 60_000 })).toBe("InvalidSignatureException");
  expect(await list(admin, { systemClockOffset: 14 * 60_000 })).toBe("OK");
  expect(await redis("ACL LOG")).toContain("UNKNOWN");
});

interface SentRequest {
  body: string | Uint8Array;
  headers: Record<string, string>;
}

test.each<[string, (request: SentRequest) => unknown, string]>([
  [
    "body",
    (request) => {
      request.body = JSON.stringify({ TableName: "prices", Key });
    },
    "InvalidSignatureException",
  ],
  [
    "action",
    ({ headers }) => {
      headers["x-amz-target"] = "DynamoDB_20120810.DeleteItem";
    },
    "InvalidSignatureException",
  ],
  [
    "list of headers",
    ({ headers }) => {
      headers["authorization"] = headers["authorization"]!.replace(";x-amz-target", "");
    },
    "IncompleteSignatureException",
  ],
  [
    "scheme",
    ({ headers }) => {
      headers["authorization"] = "Bearer x";
    },
    "IncompleteSignatureException",
  ],
  [
    "whole signature",
    ({ headers }) => delete headers["authorization"],
    "MissingAuthenticationTokenException",
  ],
])("a request is refused if its %s has changed after it was signed", async (_, change, error) => {
  const client = clientOf(admin);
  client.middlewareStack.add(
    (next) => (call) => {
      change(call.request as SentRequest);
      return next(call);
    },
    { step: "deserialize" },
  );
  expect(await outcomeOf(client.getItem({ TableName: "orders", Key }))).toBe(error);
});

test("a key has the current rights of its user, table by table", async () => {
  await redis("ACL SETUSER shop on >pw +get +set ~dynamodb:orders %R~dynamodb:prices");
  const shop = clientOf(await newKey("shop"));
  const tries = async (TableName: string) => [
    await outcomeOf(shop.getItem({ TableName, Key })),
    await outcomeOf(shop.putItem({ TableName, Item: Key })),
  ];
  expect(await tries("orders")).toEqual(["OK", "OK"]);
  expect(await tries("prices")).toEqual(["OK", "AccessDeniedException"]);
  expect(await tries("wages")).toEqual(["AccessDeniedException", "AccessDeniedException"]);
  expect(await outcomeOf(shop.deleteTable({ TableName: "prices" }))).toBe("AccessDeniedException");
  for (const words of [["create", "default"], ["list"], ["delete", admin.accessKeyId]])
    expect((await accessKeys(...words, "--user", "shop", "--password", "pw")).text).toContain(
      "not authorized",
    );
  await redis("ACL SETUSER shop off");
  expect((await tries("orders"))[0]).toBe("UnrecognizedClientException");
  await redis("ACL DELUSER shop");
  expect((await tries("orders"))[0]).toBe("UnrecognizedClientException");
  expect((await accessKeys("list")).text).not.toContain("shop");
});

test.each([
  ["ACL DELUSER", "ACL DELUSER zoë\r\nCREATE"],
  ["ACL DELUSER in a transaction", "MULTI\r\nACL DELUSER zoë\r\nCREATE\r\nEXEC"],
  ["ACL LOAD", "ACL LOAD\r\nCREATE"],
])("after %s, a new user of the same name does not inherit the keys", async (_, commands) => {
  const create = "ACL SETUSER zoë on >pw +@all ~*";
  const send = (text: string) => redis(Buffer.from(text).toString("latin1"));
  await send(create);
  const key = await newKey("zoë");
  const client = clientOf(key);
  await send("ACL SETUSER zoë -flushall");
  expect(await outcomeOf(client.listTables({}))).toBe("OK");
  expect(await send(commands.replace("CREATE", create))).not.toContain("-ERR");
  expect(await outcomeOf(client.listTables({}))).toBe("UnrecognizedClientException");
  expect((await accessKeys("list")).text).not.toContain(key.accessKeyId);
  expect(await outcomeOf(clientOf(admin).listTables({}))).toBe("OK");
});

test("a new user does not inherit a key that has outlived its user", async () => {
  const other = temporaryDirectory("orphaned-key");
  const main = server;
  const startWith = async (users: string): Promise<void> => {
    writeFileSync(userFile, users);
    server = await BasaltProcess.start({ directory: other.path, flags });
  };
  try {
    await startWith("user gone on >pw +@all ~*\n");
    const key = await newKey("gone");
    await server.kill();
    await startWith("");
    expect(await redis("ACL USERS")).not.toContain("gone");
    await redis("ACL SETUSER gone on >pw +@all ~*");
    expect(await outcomeOf(clientOf(key).listTables({}))).toBe("UnrecognizedClientException");
  } finally {
    await server.kill();
    server = main;
    other.remove();
  }
});

test("the command explains its failures", async () => {
  expect(await accessKeys("create", "nobody")).toEqual({
    code: 1,
    text: expect.stringContaining("ACL SETUSER") as string,
  });
  expect((await accessKeys("delete", "BK00")).text).toContain("Access key: BK00");
  expect((await accessKeys("list", "--password", "wrong")).text).toContain("password is wrong");
  expect((await accessKeys("list", "--endpoint", "localhost")).text).toContain("Invalid --endpoint");
  expect((await accessKeys("create")).text).toContain("USER is missing");
});

test("a connection is closed after too many signatures that fail", async () => {
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const credential = `NONE/${time.slice(0, 8)}/local/dynamodb/aws4_request`;
  const request = [
    "POST / HTTP/1.1",
    "Host: localhost",
    "X-Amz-Target: DynamoDB_20120810.ListTables",
    `X-Amz-Date: ${time}`,
    `Authorization: AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=host;x-amz-target, Signature=${"0".repeat(64)}`,
    "Content-Length: 2",
    "",
    "{}",
  ].join("\r\n");
  const socket = connect(server.ports["dynamodb"]!, "127.0.0.1");
  let replies = "";
  socket
    .on("data", (bytes) => {
      replies += bytes.toString();
    })
    .on("error", () => socket.destroy());
  socket.write(request.repeat(400));
  await new Promise((resolve) => socket.on("close", resolve));
  expect(replies.split("HTTP/1.1").length).toBeLessThanOrEqual(256);
});

test("a deleted key fails at once, and the list shows no secret", async () => {
  const key = await newKey("default");
  const client = clientOf(key);
  await client.listTables({});
  const { text } = await accessKeys("list");
  expect(text).toContain(key.accessKeyId);
  expect(text).not.toContain(key.secretAccessKey);
  expect((await accessKeys("delete", key.accessKeyId)).code).toBe(0);
  expect(await outcomeOf(client.listTables({}))).toBe("UnrecognizedClientException");
});

test("keys survive a kill", async () => {
  await server.kill();
  server = await BasaltProcess.start({ directory: join(directory.path, "node"), flags });
  expect((await clientOf(admin, { maxAttempts: 5 }).listTables({})).TableNames).toHaveLength(3);
});

test("keys have the bytes of their vectors", () => {
  const path = join(REPOSITORY, "test", "vectors", "dynamodb-access-keys.json");
  const vectors = JSON.parse(readFileSync(path, "utf8")) as { key: AccessKey; row: string; value: string }[];
  for (const { key, row, value } of vectors) {
    expect([accessKeyRow(key.id), encodeAccessKey(key)].map((each) => bytesOf(each).toString("hex"))).toEqual(
      [row, value],
    );
    expect(decodeAccessKey(Buffer.from(value, "hex").toString("latin1"))).toEqual(key);
  }
});
