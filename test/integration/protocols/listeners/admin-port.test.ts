// Administration of a node that was started without --grpc-port.
import { execFileSync } from "node:child_process";
import { runningBasaltOn } from "../../../../src/protocols/listeners/index";
import { EntranceClient } from "../../../../src/tools/admin-client/index";
import { clusterOptions, loadOptions } from "../../../../src/base/config/index";
import { freePort } from "../../../support/processes/free-ports";
import { BasaltProcess } from "../../../support/processes/basalt-process";
import { ran, runBasalt } from "../../../support/processes/command-line";
import type { Ran } from "../../../support/processes/command-line";
import { CoreServers, expectKeys, send, writeKeys } from "../../../support/processes/core-servers";

let servers: CoreServers;
beforeEach(() => {
  servers = new CoreServers();
});
afterEach(() => servers.remove());

const start = (name: string, cores: number, ...flags: string[]): Promise<BasaltProcess> =>
  servers.start(name, cores, "--admin-port", 0, "--dynamodb-port", 0, "--manager-port", 0, ...flags);
const addressOf = ({ ports }: BasaltProcess, port = "admin"): string => `127.0.0.1:${ports[port]}`;
const administer = (node: BasaltProcess, ...words: string[]): Promise<Ran> =>
  runBasalt(...words, "--address", addressOf(node));

function clientOf(defaults: string[]): EntranceClient {
  return new EntranceClient(
    loadOptions(clusterOptions, { flags: [], environment: {} }, () => undefined),
    defaults,
  );
}

test("every kind of command takes the same address, and says when it changes nothing", async () => {
  const node = await start("1", 1);
  expect(await administer(node, "status")).toEqual(ran(0, /is healthy\.[^]*\n1 +- .* up\n[^]*Archive: off/));
  const dump = servers.pathOf("dump.rdb");
  for (const [words, code, output] of [
    [["raft", "check"], 0, /All replicas are the same/],
    [["raft", "add", "2", "127.0.0.1:1"], 1, /Start it again with --grpc-port/],
    [["balancer", "off"], 0, /off already\. Nothing was changed/],
    [["nodes", "undrain", "1"], 0, /Nothing was changed/],
    [["replicas", "set", "3"], 0, /Nothing was changed/],
    [["upgrade", "finish"], 0, /finished already\. Nothing was changed/],
    [["tokens", "rotate"], 0, /signs all new tokens/],
    [["tokens", "revoke"], 0, /No node accepts an earlier one/],
    [["access-keys", "list"], 0, /no access keys/],
    [["export", dump], 0, /^\S+ has \d+ B/],
    [["import", dump], 0, /0 keys are stored/],
    [["export", dump, "--server", "127.0.0.1:1"], 1, /either --address or --server/],
  ] as const)
    expect(await administer(node, ...words)).toEqual(ran(code, output));
});

test("an export names the tables and indexes that it leaves out", async () => {
  const node = await start("1", 1, "--shards", "2");
  await send(node, "FT.CREATE", "books", "SCHEMA", "title", "TEXT");
  await fetch(`http://${addressOf(node, "dynamodb")}/`, {
    method: "POST",
    headers: { "x-amz-target": "DynamoDB_20120810.CreateTable" },
    body: JSON.stringify({
      TableName: "orders",
      BillingMode: "PAY_PER_REQUEST",
      KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
      AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    }),
  });
  const { output } = await administer(node, "export", servers.pathOf("dump.rdb"));
  expect(output.match(/(?<=leaves out )[^,]+/g)).toEqual(["the DynamoDB tables", "the search indexes"]);
  expect(output).not.toContain("has not said");
});

test("a backup of several cores goes through the one port, and so does its restore", async () => {
  const [source, target] = await Promise.all([start("source", 2), start("target", 1)]);
  await writeKeys(source);
  const folder = servers.pathOf("backup");
  expect(await administer(source, "backup", folder)).toEqual(ran(0, /^Wrote/));
  expect(await administer(target, "restore", folder)).toEqual(ran(0, /^Restored/));
  await expectKeys(target);

  const client = clientOf([addressOf(source)]);
  const stranger = client.call(addressOf(target), "getLevel", {}, 5000).finally(() => client.close());
  await expect(stranger).rejects.toThrow(/No member has the address/);
});

test("the port needs the password as soon as there is one, and checks roles", async () => {
  const node = await start("1", 1);
  await send(node, "CONFIG", "SET", "requirepass", "main");
  const headers = { authorization: `Basic ${btoa("default:main")}`, "content-type": "application/json" };
  const body = JSON.stringify({ username: "eve", password: "a long password", roles: ["viewer"] });
  expect(
    (await fetch(`http://${addressOf(node, "manager")}/api/v1/users`, { method: "POST", headers, body }))
      .status,
  ).toBe(201);
  const viewer = ["--user", "eve", "--password", "a long password"];
  const backup = ["backup", servers.pathOf("backup")];
  for (const [words, code, output] of [
    [["status"], 1, /needs a password\. Give --password-file/],
    [["status", "--password", "other"], 1, /password is wrong/],
    [["status", ...viewer], 0, /is healthy/],
    [["balancer", "on", ...viewer], 1, /the role admin/],
    [[...backup, ...viewer], 1, /the role admin/],
    [[...backup, "--password", "main"], 0, /^Wrote/],
    [["export", servers.pathOf("dump.rdb"), "--password", "main"], 0, /has \d+ B/],
  ] as const)
    expect(await administer(node, ...words)).toEqual(ran(code, output));
  const audit = await (await fetch(`http://${addressOf(node, "manager")}/api/v1/audit`, { headers })).text();
  expect(audit).toMatch(/"eve"[^}]*backup\.begin|backup\.begin[^}]*"eve"/);
});

test("a node with a secret asks for it, and errors name TLS only if the port has it", async () => {
  const [cert, key] = [servers.pathOf("cert.pem"), servers.pathOf("key.pem")];
  const request =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1";
  execFileSync("openssl", [...request.split(" "), "-keyout", key, "-out", cert], { stdio: "ignore" });
  const tls = ["--api-tls", "yes", "--redis-tls-cert", cert, "--redis-tls-key", key];
  const node = await start("1", 1, "--cluster-secret", "hush", ...tls);
  expect(await administer(node, "status")).toEqual(ran(1, /that port uses TLS/));
  expect(await administer(node, "status", "--tls-ca", cert)).toEqual(ran(1, /check --cluster-secret/));
  expect(await administer(node, "status", "--tls-ca", cert, "--cluster-secret", "hush")).toEqual(
    ran(0, /is healthy/),
  );
  const unnamed = ["--address", addressOf(node, "admin").replace("127.0.0.1", "[::ffff:127.0.0.1]")];
  expect(await runBasalt("status", ...unnamed, "--tls-ca", cert)).toEqual(
    ran(1, /does not match certificate/),
  );
  for (const address of [addressOf(node, "redis"), `127.0.0.1:${await freePort()}`])
    expect(await runBasalt("status", "--address", address)).toEqual(
      ran(1, /^(?!.*TLS)No node answers.*--grpc-port/),
    );
});

test("only one node alone gets the default port, and none takes the port of a cluster", async () => {
  const onOneHost = (name: string, ...flags: string[]): Promise<BasaltProcess> =>
    BasaltProcess.start({
      ...servers.options(name, 1, "--host", "127.0.0.78", ...flags),
      environment: { BASALT_ADMIN_PORT: "" },
    });
  expect((await onOneHost("closed", "--grpc-port", "off")).ports["admin"]).toBeUndefined();
  expect((await onOneHost("first")).ports["admin"]).toBe(7378);
  const [second, member] = await Promise.all([
    onOneHost("second"),
    onOneHost("member", "--grpc-port", "7379"),
  ]);
  expect(second.output).toContain("The admin port stays closed");
  expect(member.output).not.toContain("admin");
});

test("without --address, a closed first default leads to the second; taken ports name the running Basalt", async () => {
  const node = await start("1", 1);
  const client = clientOf([`127.0.0.1:${await freePort()}`, addressOf(node)]);
  const { nodes } = await client.call(client.address, "listNodes", {}, 5000).finally(() => client.close());
  expect(nodes).toMatchObject([{ node: 1, state: "up" }]);

  const running = new RegExp(
    `Basalt is already running on this machine \\(process ${node.pid}\\), and has the port ${node.redisPort}\\.`,
  );
  const second = await BasaltProcess.startRefused({
    ...servers.options("2", 1),
    redisPort: String(node.redisPort),
  });
  expect(second).toMatchObject(ran(1, running));
  const [grpc, metrics] = [await freePort(), await freePort()];
  const ports = ["--redis-port", node.redisPort, "--grpc-port", grpc, "--router-metrics-port", metrics];
  expect(await runBasalt("cluster", "--nodes", 1, "--data-dir", servers.pathOf("3"), ...ports)).toEqual(
    ran(1, running),
  );
});

test("a port that a core has opened is traced to Basalt, too", async () => {
  const { ports, redisPort } = await start("with cores", 2);
  const [low, high] = [ports["admin"]!, redisPort].sort((one, other) => one - other);
  expect(runningBasaltOn("127.0.0.1", [high, low])).toContain(`has the ports ${low}, ${high}.`);
});
