// `basalt router` against fake nodes on loopback. Node n leads shard n, and both have both shards.
import { once } from "node:events";
import { createServer } from "node:http";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer as createNetServer } from "node:net";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Routes } from "../../../../src/protocols/http/index";
import { RouterProxy } from "../../../../src/protocols/http/proxy/proxy";
import type { ProxyOptions } from "../../../../src/protocols/http/proxy/proxy";
import { createLogger } from "../../../../src/base/observability/index";
import { RouterClient } from "../../../integration/protocols/http/router/router-client";

class FakeNode {
  readonly executed: IncomingMessage[] = [];
  routes = (): Routes => routesOf(1, ["1", "2"], this.id);
  answer = (response: ServerResponse): void => void response.end(JSON.stringify({ rows: [this.id] }));
  readonly server = createServer((request, response) => {
    if (request.method === "GET") return void response.end(JSON.stringify(this.routes()));
    this.executed.push(request.resume());
    this.answer(response);
  }).listen(0, "127.0.0.1");
  url = "";

  constructor(readonly id: string) {}

  stop(): void {
    this.server.close().closeAllConnections();
  }
}

let nodes: [FakeNode, FakeNode];
let stop: () => Promise<void>;

function routesOf(version: number, leaders: readonly (string | null)[], servedBy: string): Routes {
  const both = ["1", "2"];
  return {
    format: 1,
    cluster_id: "c",
    version,
    ordered_keys: [],
    served_by: servedBy,
    slots: both.map((id, at) => ({ first: at + 1, last: at + 1, shard_id: id })),
    shards: both.map((id, at) => ({ id, leader: leaders[at]!, replicas: both, current_replicas: both })),
    nodes: nodes.map(({ id, url }) => ({ id, zone: `zone${id}`, router_url: url })),
  };
}

/** The key of a command is the id of its shard. All callers seem to come from `remoteAddress`. */
async function start(options: Partial<ProxyOptions> = {}, remoteAddress = "127.0.0.1") {
  nodes = [new FakeNode("1"), new FakeNode("2")];
  await sleep(1);
  for (const node of nodes) node.url = `http://127.0.0.1:${(node.server.address() as AddressInfo).port}`;
  const proxy = new RouterProxy({
    seeds: [nodes[0].url],
    readMirror: undefined,
    authorization: undefined,
    zone: "",
    connections: 8,
    tls: {},
    logger: createLogger("silent"),
    factsOf: ([name, key]) => ({ slot: Number(key), isRead: name === "GET", mayBlock: name === "BLPOP" }),
    ...options,
  });
  const server = await proxy.newServer();
  const port = createNetServer((socket) =>
    server.serve(
      socket,
      proxy.newLogin(remoteAddress, () => undefined),
    ),
  ).listen(0, "127.0.0.1");
  await once(port, "listening");
  await proxy.routes.start();
  stop = async () => {
    port.close();
    await Promise.all([server.close(), proxy.stop()]);
    for (const node of nodes) node.stop();
  };
  return { proxy, client: new RouterClient((port.address() as AddressInfo).port, { connection: "close" }) };
}

afterEach(() => stop());

async function until(isSo: () => boolean, meanwhile = (): void => undefined): Promise<void> {
  for (; !isSo(); await sleep(5)) meanwhile();
}

test("a request goes to its shard's leader, and an eventual read to the own zone", async () => {
  const { client } = await start({ zone: "zone1" });
  expect([await client.rows("SET 1"), await client.rows("GET 2")]).toEqual([["1"], ["2"]]);
  expect((await client.execute("GET 2", [], { consistency: "eventual" })).rows).toEqual(["1"]);
  expect((await client.execute("SET 2", [], { consistency: "eventual" })).rows).toEqual(["2"]);
});

test("only a request that has certainly changed nothing goes to a second node", async () => {
  const { client, proxy } = await start();
  jest.spyOn(proxy.pools, "isDown").mockReturnValue(false);
  nodes[1].answer = (response) => void response.writeHead(503).end("{}");
  expect(await client.rows("SET 2")).toEqual(["1"]);
  nodes[1].answer = (response) => void response.destroy();
  expect(await client.rows("GET 2")).toEqual(["1"]);
  expect(await client.rows("SET 2")).toMatch(/^504 /);
  expect(nodes.map(({ executed }) => executed.length)).toEqual([2, 3]);
  nodes[1].stop();
  expect(await client.rows("SET 2")).toEqual(["1"]);
  nodes[0].stop();
  await sleep(20);
  expect(await client.rows("SET 2")).toMatch(/^503 No node can be reached/);
});

test("routes follow the cluster, and stay while no node knows better ones", async () => {
  const { client, proxy } = await start();
  const hurry = (): void => proxy.routes.hurry();
  nodes[0].routes = () => routesOf(3, ["2", "1"], "1");
  await until(() => proxy.routes.table?.routes.version === 3, hurry);
  let asked = 0;
  nodes[0].routes = () => (asked++, routesOf(4, [null, null], "1"));
  nodes[1].routes = () => (asked++, { ...routesOf(9, ["1", "2"], "2"), cluster_id: "other" });
  await until(() => asked > 4, hurry);
  expect([await client.rows("SET 1"), await client.rows("SET 2")]).toEqual([["2"], ["1"]]);
});

test("a shard's pool is limited, and delays neither other shards nor blocking commands", async () => {
  const { client } = await start({
    connections: 2,
    factsOf: ([name]) => ({ slot: name === "OTHER" ? 1 : 2, isRead: false, mayBlock: name === "BLPOP" }),
  });
  const held: ServerResponse[] = [];
  const { answer } = nodes[1];
  nodes[1].answer = (response) => void held.push(response);
  const writes = Array.from({ length: 5 }, () => client.rows("SET"));
  await until(() => held.length === 2);
  nodes[1].answer = answer;
  expect([await client.rows("OTHER"), await client.rows("BLPOP")]).toEqual([["1"], ["2"]]);
  expect(nodes[1].executed).toHaveLength(3);
  held.forEach(answer);
  expect(await Promise.all(writes)).toEqual(Array(5).fill(["2"]));
});

test("a node learns that a caller is on another machine, or in a web page", async () => {
  const { client } = await start({}, "192.0.2.7");
  await client.with({ "x-forwarded-for": "127.0.0.1" }).rows("GET 1");
  await client.with({ host: "page.example" }).rows("GET 1");
  expect(nodes[0].executed.map(({ headers }) => [headers["x-forwarded-for"], headers.origin])).toEqual([
    ["127.0.0.1, 192.0.2.7", undefined],
    ["192.0.2.7", "null"],
  ]);
});

test("a write that a node never answers has an unknown outcome, and is not repeated", async () => {
  const { client } = await start();
  nodes[1].answer = () => undefined;
  expect(await client.rows("SET 2", [], { timeout_ms: 1 })).toMatch(/^504 /);
  expect(nodes.map(({ executed }) => executed.length)).toEqual([0, 1]);
});

test("an idle pool is closed, but not one whose request still waits", async () => {
  const intervals = jest.spyOn(globalThis, "setInterval");
  const { client, proxy } = await start();
  const [prune] = intervals.mock.calls.find(([, ms]) => ms === 30_000)!;
  intervals.mockRestore();
  const idle = proxy.pools.of(nodes[0].url, "1");
  nodes[1].answer = (response) => {
    prune();
    prune();
    response.end('{"rows":["late"]}');
  };
  expect(await client.rows("SET 2")).toEqual(["late"]);
  expect(idle.dispatcher).toHaveProperty("destroyed", true);
  expect(await client.rows("SET 1")).toEqual(["1"]);
});

test("a router without seeds finds the nodes in its mirror, once that answers", async () => {
  const readMirror = jest.fn(() => Promise.resolve(JSON.stringify(routesOf(7, ["1", "2"], ""))));
  const { proxy } = await start({
    seeds: [],
    readMirror: readMirror.mockRejectedValueOnce(new Error("down")),
  });
  expect(proxy.routes.choose("2", false, [])).toBeUndefined();
  await proxy.routes.start();
  expect(proxy.routes.choose("2", false, [])).toBe(nodes[1].url);
});

test("the router is alive although no node answers", async () => {
  const { client } = await start();
  for (const node of nodes) node.stop();
  expect(await client.call("/health")).toMatchObject({ status: 200 });
});
