// The Distribution service over a real connection, in front of a catalog in memory.
import { Client, credentials } from "@grpc/grpc-js";
import { CatalogStream } from "../../../../src/protocols/grpc/catalog-stream";
import { KeySpace } from "../../../../src/cluster/control/index";
import { AdminClient } from "../../../../src/tools/admin-client/index";
import { CLIENT_OPTIONS } from "../../../../src/cluster/peers/transport/peer-service";
import { definitionOf, readSchema } from "../../../../src/cluster/peers/admin/schema-file";
import { split } from "../../../../src/database/routing/index";
import { kvServer } from "../../../../src/protocols/grpc/index";
import { KvNode } from "../../database/kv/kv-node";
import { stopNodes } from "../../cluster/peers/linked-node";
import { FakeAdministration, FakeReplicas, distributionOf, startAdminNode } from "./admin-node";

const TIMEOUT_MS = 10_000;
const client = new AdminClient({ secret: "", tls: undefined });
const ends: (() => void)[] = [() => client.close()];
let node: KvNode;
let address: string;
let distribution: ReturnType<typeof distributionOf>;

const slot = (number: number): Buffer => Buffer.from([number >> 8, number & 0xff]);

beforeAll(async () => {
  node = new KvNode();
  distribution = distributionOf(node);
  ({ address } = await startAdminNode(new FakeAdministration(), "", {}, new FakeReplicas(), distribution));
  // Time passes for the node.
  const timer = setInterval(() => {
    node.settle();
    node.scheduler.pass(200);
    node.loadAll();
  }, 5);
  ends.push(() => clearInterval(timer));
});
afterAll(async () => {
  for (const end of ends) end();
  await stopNodes();
});

/** Splits a route without the service. */
function change(route: number, at: number): Promise<string> {
  const { writer, routes } = distribution.catalog;
  return writer.change(routes.catalog.version, (catalog, now) => {
    const outcome = split(catalog, route, at, now);
    return typeof outcome === "string" ? outcome : outcome.change;
  });
}

/** Collects the events of a watch until there are `count`, or its error. */
function watch(request: object, count: number): Promise<unknown[]> {
  const method = readSchema("distribution.proto")
    .methodsOf("Distribution")
    .find(({ name }) => name === "watchCatalog")!;
  const { path, requestSerialize, responseDeserialize } = definitionOf(method);
  const connection = new Client(address, credentials.createInsecure(), CLIENT_OPTIONS);
  const stream = connection.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
  return new Promise<unknown[]>((resolve, reject) => {
    const events: unknown[] = [];
    stream.on("data", (event) => {
      events.push(event);
      if (events.length === count) resolve(events);
    });
    stream.on("error", reject);
  }).finally(() => {
    stream.cancel();
    connection.close();
  });
}

test("a route is split where the catalog has the expected version", async () => {
  const first = await client.call(address, "listRoutes", {}, TIMEOUT_MS);
  expect(first.catalogVersion).toBe(1);
  const request = { expectedCatalogVersion: 1, routeId: 1, splitKey: slot(5000) };
  const outcome = await client.call(address, "splitRange", request, TIMEOUT_MS);
  expect(outcome).toMatchObject({
    catalogVersion: 2,
    left: { routeId: 2, start: slot(0), end: slot(5000), raftGroupId: 1, state: 1, parentRouteId: 1 },
    right: { routeId: 3, start: slot(5000), end: slot(16384) },
  });
  expect(Math.floor(Number(outcome.left.splitAtHlc) / 65536)).toBe(node.clock.wall);
  expect((await client.call(address, "listRoutes", {}, TIMEOUT_MS)).routes).toHaveLength(2);

  const attempt = (changes: object): Promise<unknown> =>
    client.call(address, "splitRange", { ...request, expectedCatalogVersion: 2, ...changes }, TIMEOUT_MS);
  await expect(attempt({ expectedCatalogVersion: 1 })).rejects.toMatchObject({ code: "ABORTED" });
  await expect(attempt({ routeId: 1 })).rejects.toMatchObject({ code: "NOT_FOUND" });
  for (const splitKey of [slot(5000), slot(0), Buffer.from("x"), Buffer.alloc(0)]) {
    await expect(attempt({ routeId: 3, splitKey })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  }
});

test("the route of a key is that of its hash slot", async () => {
  // The slot of "foo" is 12182.
  const route = await client.call(address, "getRoute", { key: Buffer.from("foo") }, TIMEOUT_MS);
  expect(route).toEqual({ start: slot(5000), end: slot(16384), raftGroupId: 1 });
});

test("timestamps rise", async () => {
  const first = await client.call(address, "getTimestamp", {}, TIMEOUT_MS);
  node.clock.wall += 10;
  const second = await client.call(address, "getTimestamp", {}, TIMEOUT_MS);
  expect(Number(second.timestamp)).toBeGreaterThan(Number(first.timestamp));
});

test("a watcher gets the changes that it lacks, and those to come", async () => {
  const capabilities = await client.call(address, "getCatalogCapabilities", {}, TIMEOUT_MS);
  expect(capabilities).toEqual({
    supportedProtocolVersions: [1],
    currentVersion: 2,
    oldestDeltaVersion: 1,
    maxBatchSize: 4096,
  });
  const events = watch({ protocolVersion: 1, afterVersion: 1 }, 2);
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(await change(2, 100)).toBe("changed");
  expect(await events).toMatchObject([
    { delta: { previousVersion: 1, version: 2, mutations: [{ op: 2, routeId: 1 }, { op: 1 }, { op: 1 }] } },
    { delta: { previousVersion: 2, version: 3, mutations: [{ op: 2, routeId: 2 }, { op: 1 }, { op: 1 }] } },
  ]);
});

test("a watcher without a version, or with a small limit, gets the whole catalog", async () => {
  const snapshot = { snapshot: { version: 3, routes: [{ routeId: 4 }, { routeId: 5 }, { routeId: 3 }] } };
  expect(await watch({}, 1)).toMatchObject([snapshot]);
  expect(await watch({ afterVersion: 1, maxBatchSize: 2 }, 1)).toMatchObject([snapshot]);
  expect(await watch({ afterVersion: 1, maxBatchSize: 3 }, 2)).toMatchObject([
    { delta: { version: 2 } },
    { delta: { version: 3 } },
  ]);
  expect(await watch({ afterVersion: 1 }, 1)).toMatchObject([{ delta: { previousVersion: 1, version: 3 } }]);
});

test("a watch that cannot begin is refused", async () => {
  await expect(watch({ protocolVersion: 2 }, 1)).rejects.toMatchObject({ code: 3 });
  await expect(watch({ afterVersion: 99 }, 1)).rejects.toMatchObject({ code: 11 });
});

describe("routes of ordered keys", () => {
  const ordered = { keySpace: 2 };
  const [none, m] = [Buffer.alloc(0), Buffer.from("m")];
  const request = { expectedCatalogVersion: 3, routeId: 2 ** 48, splitKey: m };

  test("one route has all keys", async () => {
    expect(await client.call(address, "listRoutes", ordered, TIMEOUT_MS)).toMatchObject({
      catalogVersion: 3,
      routes: [{ routeId: 2 ** 48, start: none, end: none, raftGroupId: 1, state: 1, keySpace: 2 }],
    });
  });

  test("a split changes them, and clients of the slots see only a new version", async () => {
    const slots = await client.call(address, "listRoutes", {}, TIMEOUT_MS);
    expect(await client.call(address, "splitRange", request, TIMEOUT_MS)).toMatchObject({
      catalogVersion: 4,
      left: { routeId: 6, start: none, end: m, parentRouteId: 2 ** 48, keySpace: 2 },
      right: { routeId: 7, start: m, end: none, raftGroupId: 1 },
    });
    const routeOf = (key: string) =>
      client.call(address, "getRoute", { ...ordered, key: Buffer.from(key) }, TIMEOUT_MS);
    expect(await routeOf("lzzz")).toEqual({ start: none, end: m, raftGroupId: 1 });
    expect(await routeOf("m")).toEqual({ start: m, end: none, raftGroupId: 1 });
    await expect(routeOf("k".repeat(65_537))).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(await client.call(address, "listRoutes", {}, TIMEOUT_MS)).toEqual({ ...slots, catalogVersion: 4 });
  });

  test("a watcher gets the mutations of its kind, and empty deltas for the other", async () => {
    expect(await watch({ afterVersion: 3 }, 1)).toMatchObject([
      { delta: { previousVersion: 3, version: 4, mutations: [] } },
    ]);
    const mutations = [{ op: 2, routeId: 2 ** 48 }, { route: { end: m } }, { route: { start: m } }];
    expect(await watch({ ...ordered, afterVersion: 1, maxBatchSize: 3 }, 1)).toMatchObject([
      { delta: { previousVersion: 1, version: 4, mutations } },
    ]);
    expect(await watch(ordered, 1)).toMatchObject([
      { snapshot: { version: 4, routes: [{ routeId: 6 }, { routeId: 7 }] } },
    ]);
  });

  test("a key on or beyond a border, and an unknown key space, are refused", async () => {
    const invalid = { code: "INVALID_ARGUMENT" };
    for (const splitKey of [none, m, Buffer.from("n"), Buffer.alloc(65_537, "a")]) {
      const wrong = { expectedCatalogVersion: 4, routeId: 6, splitKey };
      await expect(client.call(address, "splitRange", wrong, TIMEOUT_MS)).rejects.toMatchObject(invalid);
    }
    await expect(client.call(address, "listRoutes", { keySpace: 3 }, TIMEOUT_MS)).rejects.toMatchObject(
      invalid,
    );
    await expect(client.call(address, "getRoute", { keySpace: 3 }, TIMEOUT_MS)).rejects.toMatchObject(
      invalid,
    );
    await expect(watch({ keySpace: 3 }, 1)).rejects.toMatchObject({ code: 3 });
  });
});

test("a node that does not lead names the leader", async () => {
  node.evaluator.leadership.following();
  const request = { expectedCatalogVersion: 4, routeId: 3, splitKey: slot(6000) };
  const refusal = { code: "FAILED_PRECONDITION", message: "Node 2 leads the group." };
  await expect(client.call(address, "splitRange", request, TIMEOUT_MS)).rejects.toMatchObject(refusal);
  await expect(client.call(address, "getTimestamp", {}, TIMEOUT_MS)).rejects.toMatchObject(refusal);
  expect((await client.call(address, "listRoutes", {}, TIMEOUT_MS)).routes).toHaveLength(3);
});

test("a slow watcher gets the changes that it has missed in one delta", async () => {
  node = new KvNode();
  distribution = distributionOf(node);
  const { routes } = distribution.catalog;
  const { version } = routes.catalog;
  const send = jest.fn(() => false);
  const stream = new CatalogStream({
    routes,
    space: KeySpace.slots,
    afterVersion: version,
    maxBatchSize: 0,
    send,
  });
  for (let left = 3; left > 0; left--) {
    const { id, start } = routes.catalog.routes.find((route) => route.end - route.start > 1)!;
    await change(id, start + 1);
  }
  expect(send).toHaveBeenCalledTimes(1);
  stream.resume();
  stream.end();
  expect(send.mock.calls.slice(1)).toMatchObject([
    [{ delta: { previousVersion: version + 1, version: version + 3 } }],
  ]);
});

test("a watch on the port goes on when its full stream has drained", async () => {
  ({ address } = await startAdminNode(new FakeAdministration(), "", {}, new FakeReplicas(), distribution));
  const { routes } = distribution.catalog;
  const afterVersion = routes.catalog.version;
  for (let count = 0; count < 40; count++) {
    const { id, start } = routes.catalog.routes.find((each) => each.end - each.start > 100)!;
    await change(id, start + 1);
  }
  const resume = jest.spyOn(CatalogStream.prototype, "resume");
  const events = await watch({ afterVersion, maxBatchSize: 3 }, 40);
  expect(events.at(-1)).toMatchObject({ delta: { version: afterVersion + 40 } });
  expect(resume).toHaveBeenCalled();
});

test("a watch on the kv port sends the changes that it held back when its call has drained", async () => {
  const server = kvServer({ keys: {}, distribution, clock: node.clock } as never);
  const call = { send: jest.fn(() => false), whenDrained: jest.fn<void, [() => void]>(), owns: jest.fn() };
  server["methods"].get("/Distribution/WatchCatalog")!.serve(call as never, Buffer.alloc(0));
  const { id, start } = distribution.catalog.routes.catalog.routes.find((each) => each.end - each.start > 1)!;
  await change(id, start + 1);
  expect(call.send).toHaveBeenCalledTimes(1);
  call.whenDrained.mock.calls[0]![0]();
  expect(call.send).toHaveBeenCalledTimes(2);
  await server.close();
});
