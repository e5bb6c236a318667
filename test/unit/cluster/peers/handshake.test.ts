// Which nodes may connect, and the reasons that both sides log if one may not.
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import type { StatusObject } from "@grpc/grpc-js";
import { greetingOf, helloTo } from "../../../../src/cluster/peers/connecting/handshake";
import type { Identity } from "../../../../src/cluster/peers/connecting/handshake";
import { CONNECT_PATH, passBytes } from "../../../../src/cluster/peers/transport/peer-service";
import { FORMAT_VERSION, encodeHello } from "../../../../src/cluster/messages/index";
import type { Hello } from "../../../../src/cluster/messages/index";
import { FAST_CLOCK, connected, eventually, startNode, stopNodes } from "./linked-node";

afterEach(stopNodes);

const SELF: Identity = {
  nodeId: 1,
  clusterId: () => "c",
  secret: "s",
  place: () => ({
    incarnation: 100,
    address: "one:7379",
    redisAddress: "one:6379",
    lastIndex: 7,
    otherLogs: [],
  }),
  levels: () => ({ highestLevel: 2, clusterLevel: 1 }),
  greeted: () => undefined,
};
const HELLO = {
  formatVersion: FORMAT_VERSION,
  clusterId: "c",
  from: 2,
  to: 1,
  lane: "bulk",
  secret: "s",
  incarnation: 200,
  address: "two:7379",
  redisAddress: "two:6379",
  lastIndex: 8,
  otherLogs: [{ group: 2, lastIndex: 300, generation: 7 }],
  histories: [],
  highestLevel: 2,
  clusterLevel: 1,
} as const;

test.each([
  ["another cluster", { clusterId: "d" }, /different clusters: d and c/],
  [
    "another secret",
    { secret: "t", clusterId: "d" },
    /^The cluster secrets differ\. Give all nodes the same one\.$/,
  ],
  ["no secret", { secret: "" }, /secrets differ/],
  ["another version", { formatVersion: 1 }, /different versions: 1 and 3/],
  ["a wrong address", { to: 3 }, /Node 3 was expected, but this is node 1/],
  ["a second node 1", { from: 1 }, /Two nodes have the id 1/],
  ["an unknown lane", { lane: undefined }, /lane is unknown/],
  ["a node that has met nobody", { clusterId: "" }, /Node 2 is still waiting for the other first members/],
])("%s is refused with the reason", (_name, difference, reason) => {
  expect(greetingOf(encodeHello({ ...HELLO, ...difference }), SELF)).toMatch(reason);
});

test("the cluster decides who may connect, and hears the addresses of the other node", () => {
  const heard: Hello[] = [];
  const greeted = (hello: Hello): string => {
    heard.push(hello);
    return "Node 2 was removed.";
  };
  expect(greetingOf(encodeHello(HELLO), { ...SELF, greeted })).toBe("Node 2 was removed.");
  expect(heard).toEqual([HELLO]);
});

test("a proper hello is accepted, and anything else is no hello", () => {
  expect(greetingOf(helloTo(1, "bulk", { ...SELF, nodeId: 2 }), SELF)).toEqual({
    from: 2,
    lane: "bulk",
    highestLevel: 2,
    secret: "s",
  });
  for (const bytes of [Buffer.alloc(0), Buffer.from("GET / HTTP/1.1\r\n\r\n")]) {
    expect(greetingOf(bytes, SELF)).toMatch(/not a hello/);
  }
});

test.each([
  ["cluster id", { clusterId: () => "cluster-2" }, "different clusters"],
  ["secret", { secret: "guessed" }, "secrets differ"],
])("a node with a wrong %s never connects, and both sides log it once", async (_name, wrong, reason) => {
  const one = await startNode(1, {}, { clock: FAST_CLOCK, secret: "right" });
  const two = await startNode(2, { 1: one.address }, { clock: FAST_CLOCK, secret: "right", ...wrong });
  await eventually(() => one.arrivals.reasons.length > 0 && two.arrivals.reasons.length > 0);
  await sleep(300);
  for (const { arrivals } of [one, two]) {
    expect(arrivals.reasons).toEqual([expect.stringContaining(reason)]);
  }
  expect(one.links.isConnected(2) || two.links.isConnected(1)).toBe(false);
  expect(one.links.statistics.urgent.connections).toBe(0);
});

test("bytes that are not gRPC, and streams that begin with something else than a hello, do no harm", async () => {
  const one = await startNode(1);
  for (const bytes of ["GET / HTTP/1.1\r\n\r\n", "*1\r\n$4\r\nPING\r\n", "\0".repeat(100_000)]) {
    const socket = connect(one.links.port, "127.0.0.1");
    socket.on("error", () => undefined).end(bytes);
    await new Promise((resolve) => socket.on("close", resolve).resume());
  }
  const client = new Client(one.address, credentials.createInsecure());
  for (const [first, reason] of [
    [Buffer.from("PING"), "not a hello"],
    [Buffer.alloc(9 * 1024 * 1024), "longer than 8388608 bytes"],
  ] as const) {
    const stream = client.makeBidiStreamRequest(CONNECT_PATH, passBytes, passBytes);
    stream.on("error", () => undefined).write(first);
    const status = await new Promise<StatusObject>((resolve) => stream.on("status", resolve));
    expect(status.details).toContain(reason);
  }
  client.close();
  const two = await startNode(2, { 1: one.address });
  await connected(one, two);
});

test("a corrected address is used without a restart, and the log says that the node is connected", async () => {
  const one = await startNode(1);
  const three = await startNode(3);
  const two = await startNode(2, { 1: three.address }, { clock: FAST_CLOCK });
  await eventually(() => two.arrivals.reasons.length > 0);
  expect(two.arrivals.reasons).toEqual(["Node 1 was expected, but this is node 3. Check the addresses."]);
  two.links.setAddress(1, one.address);
  await connected(one, two);
  expect(two.arrivals.log.at(-1)).toMatchObject({ level: "info", node: 1, msg: "node is connected" });
});
